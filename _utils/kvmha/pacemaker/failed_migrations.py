"""Live migrations that have failed. Pacemaker then stops the VM, and starts it again."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

HINT = "journalctl -u pacemaker on that node shows the cause"


def between(before: Mapping[str, Any], after: Mapping[str, Any]) -> list[str]:
    """Return a sentence for each that is new in ``after``; both are from ``crm_mon.parse``."""
    known = {_identity(failure) for failure in before["failures"]}
    return [
        f"{failure['resource'].removeprefix('vm-')} was restarted, because its live migration "
        f"failed on {failure['node']}: {failure['exitreason'] or failure['exitstatus']}"
        for failure in after["failures"]
        if failure["op_key"].endswith(("_migrate_to_0", "_migrate_from_0"))
        and _identity(failure) not in known
    ]


def _identity(failure: Mapping[str, Any]) -> tuple[Any, ...]:
    return tuple(map(failure.get, ("op_key", "node", "call", "last-rc-change")))

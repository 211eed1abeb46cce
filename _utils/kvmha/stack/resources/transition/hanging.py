"""The refusal to stop or move anything whose disks hang: Pacemaker would fence its host.

Storage that returns errors holds no stop back, which leaves a way out when an array is gone.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Any

from kvmha.core.errors import CommandFailed, Refused
from kvmha.core.names import vm_name_of
from kvmha.core.runner import Runner
from kvmha.stack.agents.state import STORAGE_REPORT
from kvmha.stack.pacemaker import format_tools
from kvmha.stack.pacemaker.format_crm_simulate import Action
from kvmha.stack.resources.storage_watch import WATCH
from kvmha.stack.resources.transition.consequences import Consequence

_ENDS = ("stop", "restart", "move", "migrate")
_HANGS = re.compile(r",hangs:([^,]+)")
_NEEDS = "string(configuration//primitive[@id=$id]/*/nvpair[@name='storage']/@value)"
_HINT = (
    "repeat the command when the storage responds; if it never will, see "
    "docs/explanation/storage-failures.md#stops-during-a-stall"
)


def refuse_stops(
    runner: Runner, cib: Any, expected: Iterable[Consequence], places: Mapping[str, Sequence[str]]
) -> None:
    """Raise Refused if a change ends a VM or a mount whose storage hangs.

    ``places`` are the hosts of each resource. Without the reports of storage-watch, nothing is
    refused: a VM must still stop when much else is broken.
    """
    ending = [it.action for it in expected if not it.anyway and it.action.verb in _ENDS]
    if not ending or not places.get(WATCH) or not (hanging := _hanging(runner)):
        return
    reasons = dict.fromkeys(line for it in ending for line in _reasons(it, cib, hanging, places))
    if reasons:
        raise Refused("\n".join(reasons), hint=_HINT)


def _reasons(
    action: Action,
    cib: Any,
    hanging: Mapping[str, Sequence[str]],
    places: Mapping[str, Sequence[str]],
) -> Iterator[str]:
    """A filesystem has its resource's name. It hangs everywhere if it does where it is mounted."""
    for storage in (action.resource, *cib.xpath(_NEEDS, id=action.resource).split()):
        users = (action.source, *places.get(storage, ()))
        if hosts := [host for host in hanging.get(storage, ()) if host in users]:
            yield (
                f"{vm_name_of(action.resource)} cannot stop or move while storage {storage} stalls "
                f"on {', '.join(hosts)}: {action.source} would be fenced, with all its VMs"
            )


def _hanging(runner: Runner) -> dict[str, list[str]]:
    """Return the hosts on which a read waits, by storage."""
    query = ["attrd_updater", f"--name={STORAGE_REPORT}", "--query", "--all"]
    try:
        reports = format_tools.reports(runner.run(query, timeout=10).stdout)
    except CommandFailed:
        return {}
    hosts: dict[str, list[str]] = {}
    for host, report in sorted(reports.items()):
        for storage in _HANGS.findall(report):
            hosts.setdefault(storage, []).append(host)
    return hosts

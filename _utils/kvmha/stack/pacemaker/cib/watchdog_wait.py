"""How long the cluster waits for a lost node's watchdog: ``stonith-watchdog-timeout``.

It has to outlast the watchdog of every node. Pacemaker does not start where it is positive and
not longer than ``SBD_WATCHDOG_TIMEOUT``, and ends on a node where it becomes so; a node that
is taken for dead too early still writes to the shared disks. Source: Pacemaker Explained.
"""

from __future__ import annotations

from kvmha.core.typed_values import duration_of
from kvmha.core.values import SECOND, ZERO
from kvmha.stack.pacemaker.cib.document import parse

NAME = "stonith-watchdog-timeout"
NAMES = (NAME, "fencing-watchdog-timeout")  # the second since Pacemaker 3.0.2


def seconds(text: str) -> int:
    """Return the time that the CIB in ``text`` says; 0 where it says none, or leaves it open."""
    pairs = parse(text).iterfind("configuration/crm_config/cluster_property_set/nvpair")
    values = [pair.get("value") for pair in pairs if pair.get("name") in NAMES]
    return max((duration_of(value) or ZERO for value in values), default=ZERO) // SECOND


def is_cut(name: str, old: str | None, new: str) -> bool:
    """Tell whether a property goes from one such time to a shorter one."""
    return name in NAMES and ZERO < (duration_of(new) or ZERO) < (duration_of(old) or ZERO)

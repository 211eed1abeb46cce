"""Reads ``stonith-watchdog-timeout`` from a CIB, and detects changes that lower it.

This property is how long the cluster waits for a lost node's watchdog to reset that node. It must
exceed every node's watchdog timeout, because a node that is considered dead too early still writes
to the shared disks. Pacemaker refuses to start, or exits, on a node where the property is positive
and not longer than ``SBD_WATCHDOG_TIMEOUT``. Source: Pacemaker Explained.

The two values cannot change at one moment, so the property is raised first and lowered last. Only a
caller who knows that all nodes have restarted may lower it, by ``shorten_wait``. The value -1 would
not do: each node would derive it from its own watchdog, and while those differ, one node could
recover the VMs of another that still runs.
"""

from __future__ import annotations

from kvmha.core.typed_values import duration_of
from kvmha.core.values import SECOND, ZERO
from kvmha.stack.pacemaker.cib.document import parse

NAME = "stonith-watchdog-timeout"
NAMES = (NAME, "fencing-watchdog-timeout")  # the second since Pacemaker 3.0.2


def seconds(text: str) -> int:
    """Return the CIB's ``stonith-watchdog-timeout`` in seconds; 0 if unset or automatic."""
    pairs = parse(text).iterfind("configuration/crm_config/cluster_property_set/nvpair")
    values = [pair.get("value") for pair in pairs if pair.get("name") in NAMES]
    return max((duration_of(value) or ZERO for value in values), default=ZERO) // SECOND


def is_cut(name: str, old: str | None, new: str) -> bool:
    """Return True if ``name`` is ``stonith-watchdog-timeout`` and drops to a positive value."""
    return name in NAMES and ZERO < (duration_of(new) or ZERO) < (duration_of(old) or ZERO)

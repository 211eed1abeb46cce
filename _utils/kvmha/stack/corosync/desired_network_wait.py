"""How long corosync waits out a loss of the whole network, and where it cannot. See ADR 88."""

from __future__ import annotations

from datetime import timedelta
from typing import TYPE_CHECKING

from kvmha.core.values import MINUTE, SECOND, duration

if TYPE_CHECKING:  # the service does without the pillar's model
    from kvmha.model.cluster import ClusterSpec
    from kvmha.model.timeouts import Timeouts

OUTAGE, ANNOUNCED_OUTAGE = 3 * MINUTE, 5 * MINUTE
# The consensus timeouts leave the links a minute to come up again.
WAIT, ANNOUNCED_WAIT = OUTAGE + MINUTE, ANNOUNCED_OUTAGE + MINUTE
_LEAST_TOKEN = 4 * SECOND  # the decision takes two seconds, and an idle token rests for one


def short_consensus(times: Timeouts) -> timedelta:
    """Return the consensus timeout for a host that counts as dead: a second, if that is safe.

    The host may only be cut off. It then loses quorum after its normal timeouts, and its watchdog
    has to fire before SBD's ``msgwait`` ends on the others. sbd may need two seconds to notice, and
    the others' token timeout may end a second early.
    """
    reset = times.token + times.consensus + times.sync_timeout + 2 * SECOND + times.watchdog
    needed = reset - (times.token - SECOND + times.msgwait)
    return min(max(needed, SECOND), times.consensus)


def danger(spec: ClusterSpec) -> str:
    """Return why hosts reset themselves during an outage although corosync waits, or ""."""
    if spec.fencing.diskless:
        return "fencing.sbd has no disks, so an outage may reset the hosts"
    if spec.storage.ocfs2_stack == "o2cb":
        return "storage.ocfs2.stack is o2cb, which resets hosts by its own timeout"
    return ""


def haste(spec: ClusterSpec) -> str:
    """Return why corosync may give up before the service has decided, or ""."""
    if spec.corosync.token < _LEAST_TOKEN:
        return f"corosync.token is below {duration(_LEAST_TOKEN)}, which leaves no time to decide"
    return ""


def obstacle(spec: ClusterSpec) -> str:
    """Return why an outage that nobody has announced is not waited out, or ""."""
    if not spec.fencing.sbd:
        return "without SBD disks, the hosts cannot distinguish it from a dead host"
    if "services" in spec.as_found:
        return danger(spec) or "as_found has services, so the hosts lack kvmha-network-wait"
    return danger(spec) or haste(spec)

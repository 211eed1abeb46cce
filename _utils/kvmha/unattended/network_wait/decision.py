"""Whether a host waits for the members that no longer answer its pings."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from datetime import timedelta

from kvmha.core.immutable import immutable
from kvmha.core.values import ZERO
from kvmha.stack.corosync.desired_network_wait import ANNOUNCED_WAIT, WAIT


@immutable
class Report:
    """A host's view of the network, which it writes to the SBD disks while a member is silent.

    ``hears_majority``: with those that answer its pings, it is more than half of the members.
    ``reaches_witness``: only with two hosts, the qdevice's server or the gateway answers.
    ``is_unsettled``: it has just seen an outage, so links may still come and go.
    ``is_announced``: network work is announced on it.
    """

    hears_majority: bool = False
    reaches_witness: bool = False
    is_unsettled: bool = False
    is_announced: bool = False


@immutable
class Decision:
    """The consensus timeout for the silent members, or zero for the normal one, and the reason.

    ``is_outage`` is True if the whole network is lost, and not just one host's connection.
    """

    wait: timedelta
    reason: str
    is_outage: bool = False


def decide(own: Report, silent: Collection[str], reports: Mapping[str, Report] | None) -> Decision:
    """Decide by the reports on the SBD disks.

    ``reports`` has the members whose report keeps changing on the disks. It is None if this host
    cannot use the disks itself: it would be reset while it waits.
    """
    names = ", ".join(sorted(silent))
    if reports is None:
        return Decision(ZERO, f"no response from {names}, and none from the SBD disks")
    if dead := ", ".join(sorted(set(silent) - set(reports))):
        return Decision(ZERO, f"no sign of life from {dead}, also on the SBD disks")
    views = [own, *reports.values()]
    is_announced = any(view.is_announced for view in views)
    wait = ANNOUNCED_WAIT if is_announced else WAIT
    has_better_side = len({view.reaches_witness for view in views}) > 1
    if not has_better_side and not any(view.hears_majority for view in views):
        return Decision(wait, "the network is lost, but all members live", is_outage=True)
    if is_announced:
        return Decision(wait, f"no response from {names} during announced work")
    if any(view.is_unsettled for view in views):
        return Decision(wait, f"no response from {names} while the network returns")
    return Decision(ZERO, f"no response from {names}, but one side still has its network")

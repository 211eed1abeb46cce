"""Whether the VMs would start on other hosts if a host failed now, judged by the status."""

from __future__ import annotations

from kvmha.core.immutable import immutable
from kvmha.observing.facts.aspects import Membership
from kvmha.observing.problems.status import Status
from kvmha.observing.views.page.overview import BAD, ODD

# Status codes. With one of the first kind, no VM would start elsewhere.
_PREVENTING = frozenset({"FENCING_OFF", "ALL_STOPPED", "ALL_UNMANAGED", "CLUSTER_MAINTENANCE"})
_ENDANGERING = frozenset(
    {"NODE_SILENT", "UNOBSERVED", "PARTITIONED", "MEMBERSHIP_FORMING", "NO_QUORUM", "NO_DC"}
    | {"QDEVICE_SILENT", "PACEMAKER_STOPPED", "NODE_OFFLINE", "NODE_UNCLEAN", "SETTING_UNSAFE"}
    | {"FENCING_DEVICE_DOWN", "FENCING_FAILED", "SBD_STOPPED", "SBD_DISKS_LOST", "SBD_SLOT_MISSING"}
    | {"DISK_MISSING", "VOLUME_INACTIVE", "NOT_MOUNTED", "STORAGE_DOWN", "STORAGE_UNREACHABLE"}
    | {"FILESYSTEM_DAMAGED", "LOCKS_MISSING", "HOST_SICK", "UPLINK_DOWN", "UNMANAGED"}
    | {"MAINTENANCE", "VM_STRANDED", "VM_DISKS_DIFFER", "VM_PINNED", "NO_FAILOVER_ROOM"}
    | {"MEMORY_UNRECORDED"}
)
_UNTESTED = frozenset({"FENCING_UNPROVEN", "FAILOVER_UNPROVEN"})


@immutable
class Outlook:
    """The answer as a ``text``, which is BAD, ODD or neither, and the ``reasons`` for it."""

    text: str
    kind: str = ""
    reasons: tuple[str, ...] = ()


def outlook(status: Status) -> Outlook:
    """Return whether a failover would work now."""
    codes, texts = (*status.problem_codes, *status.note_codes), (*status.problems, *status.notes)

    def lines(kind: frozenset[str]) -> tuple[str, ...]:
        return tuple(text for code, text in zip(codes, texts, strict=True) if code in kind)

    if not status.snapshot.quorate_view:
        return Outlook("No host has confirmed quorum", BAD, lines(_ENDANGERING))
    if reasons := (*_lacking_hosts(status), *lines(_PREVENTING)):
        return Outlook("A failover would not work now", BAD, reasons)
    if reasons := lines(_ENDANGERING):
        return Outlook("A failover may not start every VM", ODD, reasons)
    return Outlook("A failover would work now", "", lines(_UNTESTED))


def _lacking_hosts(status: Status) -> list[str]:
    """Return why the cluster cannot spare a host: for its VMs, or for its vote."""
    snapshot = status.snapshot
    members = [node.name for node in snapshot.nodes if snapshot.is_member(node.name)]
    if len([name for name in members if not snapshot.is_parked(name)]) < 2:
        return ["no second host is in service"]
    quorate = (it for it in snapshot.each(Membership).values() if it.quorate)
    if any(it.votes <= it.needed for it in quorate):
        return ["after the loss of one more host, the others would have no quorum"]
    return []

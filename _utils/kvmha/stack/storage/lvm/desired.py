"""What shared volume groups need, on a node and on the disks, and what is missing of it."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import field

from kvmha.core import consent, values
from kvmha.core.consent import Signature, Stamp
from kvmha.core.errors import KvmhaError, Refused
from kvmha.core.immutable import immutable
from kvmha.core.plan import DEPLOY, Action, Change, Disruption, Plan
from kvmha.core.secrets import fingerprint
from kvmha.model.cluster import ClusterSpec
from kvmha.model.storage.lvm import CLVMD, LVMLOCKD, LogicalVolume, VolumeGroup
from kvmha.model.volumes import path
from kvmha.stack.storage.lvm.desired_conf import CONFIG
from kvmha.stack.storage.lvm.format_report import NEW, Group, Volume

LOCKS = {LVMLOCKD: "dlm", CLVMD: "clvmd"}


@immutable
class ObservedDisk:
    """What was observed of a disk; ``known`` is the name that LVM has for it, if it is a PV.

    ``group`` is the volume group it is in; empty for a PV that is in none. Such a one is ``empty``
    when nothing is behind its label. ``stamp`` is what consent is bound to.
    """

    signatures: tuple[Signature, ...] = ()
    in_use: str = ""
    known: str = ""
    group: str = ""
    empty: bool = True
    stamp: Stamp = field(default=consent.unstamped, repr=False, compare=False)


def plan_group(
    spec: ClusterSpec, group: VolumeGroup, existing: Group | None, disks: Mapping[str, ObservedDisk]
) -> Plan:
    """Return what is needed for ``group`` to be on its disks; raise Refused without consent.

    Nothing when it is there with all its disks, whatever else is in it. A disk it lacks is
    added; one that the pillar does not name stays, and is told. ``disks`` are those of the
    pillar, by their names there. A group of that name on other disks, without this locking, or
    with disks missing is an error that says what to do.
    """
    base = fingerprint((existing, sorted(disks.items())))
    lacking = to_add(group, disks)
    if existing is not None:
        _refuse_another(spec, group, existing, disks)
    if not lacking:
        return Plan((), base, _beside(group, existing, disks))
    taken = {name: _taken(disks[name]) for name in lacking}
    _refuse_in_use(taken, disks)
    consent.refuse(
        consent.foreign(name, signatures, spec.consent.overwrite, disks[name].stamp)
        for name, signatures in taken.items()
    )
    cost = max(consent.cost(signatures) for signatures in taken.values())
    content = "; ".join(
        f"{name} contains {consent.described(signatures)}"
        for name, signatures in taken.items()
        if signatures
    )
    names = ", ".join(lacking)
    if existing is None:
        lock = LOCKS[spec.storage.lvm.backend]
        change = Change(
            Action.CREATE, f"vg:{group.name}", content or None, f"{names} (lock: {lock})", cost
        )
    else:
        change = Change(Action.UPDATE, f"vg:{group.name}:devices", content or None, names, cost)
    return Plan((change,), base, _beside(group, existing, disks))


def of_lvm(disks: Mapping[str, ObservedDisk]) -> str:
    """Return those of ``disks`` that LVM has marked as its own."""
    return ", ".join(
        name
        for name, disk in disks.items()
        if any(signature.type == "LVM2_member" for signature in disk.signatures)
    )


def to_empty(group: VolumeGroup, disks: Mapping[str, ObservedDisk]) -> list[str]:
    """Return the disks that vgcreate or vgextend must find empty; an idle PV is that already."""
    listed = to_add(group, disks)
    return [name for name in listed if not disks[name].known or _taken(disks[name])]


def to_add(group: VolumeGroup, disks: Mapping[str, ObservedDisk]) -> list[str]:
    """Return the disks that ``group`` lacks."""
    return [name for name in group.devices if disks[name].group != group.name]


def commands(spec: ClusterSpec, group: VolumeGroup, *, exists: bool, add: list[str]) -> list[str]:
    """Return the command that makes ``group`` of the disks ``add``, or extends it by them.

    Never ``--force`` or ``--yes``: what is on the disks by then is nobody's, or LVM refuses.
    """
    if exists:
        return ["vgextend", group.name, *add]
    kind = ["--clustered", "y"] if spec.storage.lvm.backend == CLVMD else ["--shared"]
    return ["vgcreate", *kind, group.name, *add]


def grows(desired: LogicalVolume, group: Group | None) -> bool:
    """Tell whether a volume is there, and smaller than it should be."""
    volume = group.volume(desired.volume.name) if group else None
    return group is not None and volume is not None and volume.size < _rounded(desired, group)


def is_idle(desired: LogicalVolume, group: Group | None) -> bool:
    """Tell whether a volume is one that another node may have for itself."""
    volume = group.volume(desired.volume.name) if group else None
    return not desired.shared and volume is not None and not volume.active


def plan_volume(
    desired: LogicalVolume, group: Group | None, elsewhere: str = "", *, has_existed: bool = False
) -> Plan:
    """Return what is needed for a volume to be there in its size. Never makes it smaller.

    ``group`` is None where it is not there yet. ``elsewhere`` names a node that has the
    exclusive volume active: only that one can change it, so there is nothing to do here but to
    tell. Replacing a volume that ``has_existed`` may overwrite data that could be recovered.
    """
    address = f"lv:{desired.name}"
    volume = group.volume(desired.volume.name) if group else None
    size = _rounded(desired, group)
    base = fingerprint((group and (group.uuid, group.extent), volume))
    if volume is None:
        _refuse_above_free(desired, group, size)
        access = "shared" if desired.shared else "exclusive"
        text, cost = f"{values.size(size)}, {access}", Disruption.NONE
        if has_existed:
            restore = f"salt-run kvmha.restore DATE only=lvm/{desired.group.name} test=True"
            text = f"{text}, empty: it has gone missing; to recover its data instead: {restore}"
            cost = Disruption.DATA_LOSS
        return Plan((Change(Action.CREATE, address, None, text, cost),), base)
    if volume.is_new:
        return Plan((Change(Action.RUN, f"{address}:empty", None, "wipe the new volume"),), base)
    if volume.size > size:
        current = values.size(volume.size)
        remark = (
            f"{desired.name} is {current}, larger than the desired {values.size(size)}; volumes "
            "are never shrunk"
        )
        return Plan((), base, (remark,))
    if volume.size == size:
        return Plan((), base)
    if elsewhere:
        remark = f"{desired.name} is active on {elsewhere}, which extends it to {values.size(size)}"
        return Plan((), base, (remark,))
    _refuse_above_free(desired, group, size - volume.size)
    change = Change(Action.UPDATE, f"{address}:size", values.size(volume.size), values.size(size))
    return Plan((change,), base)


def lvcreate(desired: LogicalVolume) -> list[str]:
    """Return the command that makes a volume and leaves it active in its own mode.

    Its tag says that it is yet to be emptied: its extents may hold what others left there.
    """
    mode = "sy" if desired.shared else "ey"
    wiped = ["--wipesignatures", "y", "--zero", "y", "--yes"]
    named = ["--addtag", NEW, "--name", desired.volume.name, desired.group.name]
    return ["lvcreate", "--activate", mode, "--size", _size_option(desired), *wiped, *named]


def emptied(desired: LogicalVolume) -> list[str]:
    """Return the command that takes the tag of a new volume away."""
    return ["lvchange", "--deltag", NEW, desired.name]


def lvextend(desired: LogicalVolume) -> list[str]:
    """Return the command that lets a volume grow to its size.

    A shared one is locked by every node that has it active, so nobody could have its exclusive
    lock: ``shupdate`` does without. The others have to refresh it: see ``plan_held``.
    """
    together = ["--lockopt", "shupdate"] if desired.shared else []
    return ["lvextend", *together, "--size", _size_option(desired), desired.name]


def refresh(desired: LogicalVolume) -> list[str]:
    """Return the command that shows this node's kernel the size that a volume has by now."""
    return ["lvchange", "--refresh", desired.name]


def plan_held(desired: LogicalVolume, group: Group | None, kernel: Callable[[str], int]) -> Plan:
    """Return what a node that has a volume active must do for it to have its size there.

    Only the node that has an exclusive volume can let it grow, and a shared one that was let
    grow by another node has to be refreshed: LVM tells the others only where it was built with
    the DLM's control library, which Debian's is not. ``kernel`` returns the size that the
    kernel has for a device.
    """
    volume = group.volume(desired.volume.name) if group else None
    if group is None or volume is None or not volume.active:
        return Plan()
    if grows(desired, group) and not desired.shared:
        return plan_volume(desired, group)
    known = kernel(path(desired.name))
    if known >= volume.size:
        return Plan()
    change = Change(
        Action.RUN,
        f"lv:{desired.name}:refresh",
        values.size(known),
        f"refresh to {values.size(volume.size)}",
    )
    return Plan((change,), fingerprint((volume, known)))


def plan_removal(
    spec: ClusterSpec, desired: LogicalVolume, volume: Volume | None, *, managed: bool = False
) -> Plan:
    """Return what it takes for a volume to be gone; raise Refused without consent or while used.

    Consent names its path, ``/dev/vg/lv``, and is bound to its UUID and size: most of the time its
    content cannot be read here. ``managed``: a resource of ours has it active, and will be taken
    out before.
    """
    base = fingerprint(volume)
    if volume is None:
        return Plan((), base)
    device = path(desired.name)
    if volume.open or (volume.active and not managed):
        used = "in use" if volume.open else "active"
        raise Refused(
            f"refused: {device} is {used} on this node",
            hint="stop everything that uses the volume; if no resource manages it, deactivate it "
            "with lvchange --activate n",
        )
    signatures = (Signature(f"a logical volume of {values.size(volume.size)}"),)
    consent.refuse([consent.foreign(device, signatures, spec.consent.overwrite, volume.stamp)])
    change = Change(
        Action.DELETE, f"lv:{desired.name}", values.size(volume.size), None, Disruption.DATA_LOSS
    )
    return Plan((change,), base)


def _refuse_another(
    spec: ClusterSpec, group: VolumeGroup, existing: Group, disks: Mapping[str, ObservedDisk]
) -> None:
    name = group.name
    if not any(disk.group == name for disk in disks.values()):
        raise KvmhaError(
            f"volume group {name} already exists on other disks: {', '.join(existing.devices)}",
            hint="list those disks under devices, or choose another name for the group",
        )
    lock = LOCKS[spec.storage.lvm.backend]
    if existing.lock != lock:
        raise KvmhaError(
            f"volume group {name} exists, but its lock type is {existing.lock or 'none'}, not "
            f"{lock}",
            hint=f"deactivate its volumes on all nodes, then: vgchange --lock-type {lock} {name}",
        )
    if existing.missing:
        raise KvmhaError(
            f"volume group {name} is missing {existing.missing} of its disks on this node",
            hint="list them with pvs -o+missing; check the SAN connection and the filters in "
            f"{CONFIG}",
        )


def _taken(disk: ObservedDisk) -> tuple[Signature, ...]:
    """Return what on a disk is not ours to destroy.

    A PV that is in no group may hold volumes all the same: of a group that was removed, or of one
    whose other disks, with all that LVM knows of it, are not seen on this node.
    """
    if disk.known and not disk.group:
        return () if disk.empty else (Signature("a physical volume with data but no volume group"),)
    if disk.group:
        return (Signature(f"a physical volume of volume group {disk.group}"),)
    return disk.signatures


def _refuse_in_use(taken: Mapping[str, object], disks: Mapping[str, ObservedDisk]) -> None:
    reasons = [f"{name} is {disks[name].in_use}" for name in taken if disks[name].in_use]
    if reasons:
        raise Refused(
            f"refused: {'; '.join(reasons)}",
            hint="stop everything that uses the disk, or specify another disk",
        )


def _refuse_above_free(desired: LogicalVolume, group: Group | None, more: int) -> None:
    if group is not None and more > group.free:
        raise KvmhaError(
            f"{desired.name} needs {values.size(more)} more, but {group.name} has only "
            f"{values.size(group.free)} free",
            hint=f"add a disk to the group, specify a smaller size, or enlarge a LUN and {DEPLOY}",
        )


def _beside(
    group: VolumeGroup, existing: Group | None, disks: Mapping[str, ObservedDisk]
) -> tuple[str, ...]:
    """Tell what else the group stands on: taking a disk out is left to a person."""
    named = {disk.known for disk in disks.values()}
    other = [name for name in (existing.devices if existing else ()) if name not in named]
    if not other:
        return ()
    return (f"{group.name} has disks that are not in the pillar: {', '.join(other)} (kept)",)


def _rounded(desired: LogicalVolume, group: Group | None) -> int:
    """Return a volume's size in whole extents."""
    extent = group.extent if group else 1
    return -(-desired.volume.size // extent) * extent


def _size_option(desired: LogicalVolume) -> str:
    """LVM takes only whole sectors."""
    return f"{values.rounded_up(desired.volume.size)}b"

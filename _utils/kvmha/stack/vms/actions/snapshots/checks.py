"""The preconditions for creating, deleting and reverting to a snapshot. Changes nothing."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator
from itertools import pairwise
from pathlib import Path

from kvmha.core.errors import Refused
from kvmha.core.plan import DEPLOY, restart_command
from kvmha.core.values import MIB
from kvmha.model.rule_helpers import known
from kvmha.stack.host import room
from kvmha.stack.vms.actions import moves
from kvmha.stack.vms.actions.snapshots.machine import Machine
from kvmha.stack.vms.domain import overlays
from kvmha.stack.vms.domain.format import Element
from kvmha.stack.vms.files.format_catalogue import Begun, Saved
from kvmha.stack.vms.files.guard import chains
from kvmha.stack.vms.files.layers import Layer

_NEW_OVERLAY = 2 * MIB  # with the records beside it; OCFS2 allocates up to 1 MiB at a time
_NAME = re.compile(r"[A-Za-z][A-Za-z0-9_.-]{0,63}")
_WRITABLE = "devices/disk[source/@*][not(readonly or @device='cdrom')]"
_UNFIT = {
    "source/@dev": "is a volume or a LUN, which has no room for an overlay, and LVM's snapshots "
    "cannot be active on two hosts",
    "not(source/@file)": "is not a file",
    "shareable": "is shared with other VMs, which would not see its overlay",
    ".//encryption": "is encrypted, and its overlay would not be",
    "transient or driver/@type[. != 'raw' and . != 'qcow2']": "is not a plain raw or qcow2 file",
}


def require_name(name: str) -> None:
    """Raise Refused unless ``name`` is valid for a snapshot."""
    if not _NAME.fullmatch(name):
        hint = "begin with a letter, and use at most 64 letters, digits, '.', '_' and '-'"
        raise Refused(f"{name!r} is not a valid name for a snapshot", hint=hint)


def before_create(machine: Machine, name: str) -> Element | None:
    """Raise Refused if the snapshot ``name`` cannot be taken; return the live XML, None if off."""
    require_name(name)
    vm, root = machine.vm.name, machine.stored()
    if reasons := list(_unsupported_disks(root)):
        hint = "use the snapshots of the storage array, or a backup"
        raise Refused(f"{vm} cannot have snapshots: {'; '.join(reasons)}", hint=hint)
    if not (disks := overlays.disks(root)):
        raise Refused(f"{vm} has no disk to take a snapshot of")
    running = _require_idle(machine)
    if running is not None and not disks.keys() & overlays.disks(running).keys():
        raise Refused(f"{vm} runs with other disks than its XML has", hint=restart_command(vm))
    room.require([(path, _NEW_OVERLAY) for path in disks], f"the snapshot of {vm}")
    return running


def before_delete(machine: Machine, saved: Saved) -> None:
    """Raise KvmhaError unless the snapshot ``saved`` can be merged.

    That includes enough free space, because a full filesystem pauses all its VMs.
    """
    if _require_idle(machine) is None:
        _refuse_foreign_files(machine)
    room.require(growth(machine, saved.layer), f"merging {saved.name} of {machine.vm.name}")


def growth(machine: Machine, layer: int) -> Iterator[tuple[str, int]]:
    """Yield (file, bytes) for each file that may grow when overlay number ``layer`` is merged."""
    for disk in overlays.disks(machine.stored()).values():
        if pair := _pair(machine, disk, layer):
            overlay, below = pair
            if (needed := min(overlay.used, overlay.size - below.used)) > 0:
                yield below.path, needed


def still_deleting(machine: Machine, begun: Begun) -> Refused:
    """Return the error that refuses other commands while a snapshot deletion is unfinished."""
    hint = begun.command_line(machine.vm.name)
    return Refused(f"the deletion of {begun.name} has begun", hint=hint)


def before_revert(machine: Machine, name: str) -> tuple[Element, list[tuple[Element, Layer]]]:
    """Check a revert to the snapshot ``name``; return its XML, and (disk, frozen image) pairs.

    Raises KvmhaError if the revert is not possible.
    """
    catalogue, vm = machine.catalogue(), machine.vm.name
    if not (saved := catalogue.find(name)):
        names = [it.name for it in catalogue.snapshots]
        raise Refused(f"{vm} has no snapshot {name!r}", hint=known(name, names))
    _refuse_moving(machine)
    root, current = machine.saved_xml(name), {}
    for base, disk in overlays.disks(machine.stored()).items():
        if pair := _pair(machine, disk, saved.layer):
            current[base] = pair[1]
        elif overlays.layer_of(overlays.file_of(disk)):
            later = ", ".join(it.name for it in catalogue.after(saved))
            text = f"{base} is newer than {name}, and has snapshots of its own"
            raise Refused(text, hint=f"first delete the later snapshots: {later}")
    below = []
    for base, disk in overlays.disks(root).items():
        below.append((disk, current.pop(present_place(machine, name, base, current))))
    required = "source[@file][not(@startupPolicy='optional')]"
    for medium in root.xpath(f"devices/disk[readonly or @device='cdrom'][{required}]"):
        if not Path(overlays.file_of(medium)).exists():  # such as a seed that has left the pillar
            medium.getparent().remove(medium)
    needs = [(layer.path, _NEW_OVERLAY) for _, layer in below]
    room.require(needs, f"reverting {vm}", frees=True)
    return root, below


def present_place(machine: Machine, name: str, base: str, current: Collection[str]) -> str:
    """Return the present path of the disk that had the path ``base`` in the snapshot ``name``.

    ``current`` lists the present paths of the VM's disks. A disk with snapshots can move to another
    filesystem, but keeps its file name. Raises Refused if no path matches.
    """
    moved = (path for path in current if Path(path).name == Path(base).name)
    if place := base if base in current else next(moved, ""):
        return place
    raise Refused(f"the snapshot {name} is damaged: {machine.vm.name} no longer has {base}")


def _unsupported_disks(root: Element) -> Iterator[str]:
    for disk in root.xpath(_WRITABLE):
        place = disk.xpath("string(source/@file | source/@dev)") or overlays.target_of(disk)
        reasons = [reason for path, reason in _UNFIT.items() if disk.xpath(path)]
        yield from (f"{place} {reason}" for reason in reasons[:1])


def _require_idle(machine: Machine) -> Element | None:
    """Return the live XML, None if the VM is off; raise Refused if other work is under way."""
    _refuse_moving(machine)
    vm, running = machine.vm.name, machine.running()
    if running is None:
        return None
    if machine.guest.is_suspended():
        raise Refused(f"{vm} is paused", hint=f"virsh resume {vm}")
    used = {base: overlays.file_of(disk) for base, disk in overlays.disks(running).items()}
    for base, disk in overlays.disks(machine.stored()).items():
        if used.get(base, named := overlays.file_of(disk)) != named:
            text = f"{vm} writes to {used[base]}, but its XML names {named}"
            raise Refused(text, hint=f"correct {machine.folder}/{vm}.xml")
    return running


def _refuse_foreign_files(machine: Machine) -> None:
    """Raise Refused if a backing chain leads out of the storage for VMs.

    Merging the disks of a stopped VM opens the whole chain, including files below its base.
    """
    root = machine.stored()
    for path, format in sorted(overlays.in_use(root)):
        chains.image(path, format, chains.places(machine.cluster, root))


def _refuse_moving(machine: Machine) -> None:
    if moves.begun(machine.cluster, machine.vm):
        raise Refused(f"a disk move of {machine.vm.name} has not finished", hint=DEPLOY)


def _pair(machine: Machine, disk: Element, layer: int) -> tuple[Layer, Layer] | None:
    """Return overlay number ``layer`` of ``disk`` and its backing file; None if there is none."""
    pairs = pairwise(machine.chain(disk))
    return next((pair for pair in pairs if overlays.layer_of(pair[0].path) == layer), None)

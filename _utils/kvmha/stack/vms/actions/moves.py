"""Moves a disk file of a running VM to another filesystem, or converts its format.

After a host failure a VM starts from the file that its stored XML names, so that file must be
current at every moment. The guest is therefore paused while QEMU switches to the new file, and
stays paused until the XML is written. If the move is interrupted, a record in the VM's folder lets
the next run choose between the two files.
"""

from __future__ import annotations

import time
from collections.abc import Iterator
from contextlib import suppress
from functools import partial
from pathlib import Path

from kvmha.core import files, records, values
from kvmha.core.allowance import GROW
from kvmha.core.errors import KvmhaError, Refused
from kvmha.core.immutable import immutable
from kvmha.core.plan import DEPLOY
from kvmha.core.runner import Runner
from kvmha.model.cluster import ClusterSpec, xml_path
from kvmha.model.vms import Vm
from kvmha.stack.host import host, room
from kvmha.stack.resources.ties import tie, untie
from kvmha.stack.resources.vms import on_filesystem
from kvmha.stack.vms.actions import leftovers
from kvmha.stack.vms.domain import format as domain_format
from kvmha.stack.vms.domain import overlays
from kvmha.stack.vms.files import images, layers, places, vm_disks
from kvmha.stack.vms.files.places import Copy
from kvmha.stack.vms.files.tasks.tasks import STALL_SECONDS, Task
from kvmha.stack.vms.libvirt import virtlockd
from kvmha.stack.vms.libvirt.blocks import Blocks
from kvmha.stack.vms.libvirt.format_virsh import Block


@immutable
class Move:
    """The record of a disk move, stored in ``.moving.json``.

    The disk ``target`` (such as ``vda``) moves from the file ``old`` to the file ``new``.
    """

    target: str
    old: str
    new: str


def begun(spec: ClusterSpec, vm: Vm) -> Move | None:
    """Return the unfinished disk move of ``vm`` or None; raise KvmhaError for a damaged record."""
    path = _record(spec, vm)
    hint = (
        f"check {vm.name} as in docs/reference/stored-formats.md#a-damaged-record-of-a-move, "
        f"then: {records.removal(path)}"
    )
    return records.parse(Move, files.read(path), path, hint=hint)


def refuse_unfit(spec: ClusterSpec, vm: Vm, copy: Copy) -> None:
    """Raise Refused if ``copy`` would overwrite a file, or break a snapshot or a VM."""
    old, record = copy.old, begun(spec, vm)
    is_ours = record and copy.new in map(overlays.base_of, (record.old, record.new))
    if not is_ours and (taken := layers.existing(copy.new)):
        hint = "rename or remove whichever of the two files the VM should not use"
        raise Refused(f"cannot move {old}: {taken[0]} already exists", hint=hint)
    if old != overlays.file_of(copy.stored):
        hint = f"undo the edit, and delete the snapshots first: salt-run kvmha.snapshots {vm.name}"
        base = layers.chain(Runner(), overlays.file_of(copy.stored))[-1]
        if Path(old).name != Path(copy.new).name or copy.disk.format not in ("", base.format):
            raise Refused(f"cannot convert or rename {old} while it has snapshots", hint=hint)
        if (image := images.inspect(old, format=base.format)) and image.refers:
            text = f"cannot move {old} with its snapshots: it refers to {image.refers}"
            raise Refused(text, hint=hint)
    if copy.format == "raw" and Path(old).suffix != Path(copy.new).suffix == ".qcow2":
        raise Refused(f"{copy.new} would be a raw file", hint="set format: qcow2 for the disk")
    if copy.stored.xpath(".//encryption"):
        hint = f"stop {vm.name}, move the file by hand, and deploy"
        raise Refused(f"cannot move {old}: the copy would not be encrypted", hint=hint)
    if copy.converts and copy.stored.xpath("shareable"):
        raise Refused(f"cannot convert {old}: a shareable disk must be raw", hint="undo the edit")
    leftovers.refuse_shared(spec, vm.name, old)


def require_room(spec: ClusterSpec) -> None:
    """Raise Refused unless there is space for all pending disk copies, wherever their VMs run."""
    try:
        hint = f"free some space, change fewer disks at once, or {GROW}"
        room.require(_needs(spec), "copying the disks", hint)
    except room.NoRoom as error:
        raise Refused(str(error)) from None


def _needs(spec: ClusterSpec) -> Iterator[tuple[str, int]]:
    for vm in spec.vms:
        with suppress(KvmhaError, FileNotFoundError):  # its own plan reports it, or it just moved
            for copy in (it for it in places.copies(spec, vm) if _mount_of(spec, it.new)):
                needed = _used(copy.old)
                if copy.format == "raw":  # QEMU allocates its holes
                    image = images.inspect(copy.old, format=overlays.format_of(copy.stored))
                    needed = max(copy.disk.size, image.size if image else 0)
                yield copy.new, max(needed - _used(copy.new), 0)


def _used(path: str) -> int:
    return sum(Path(layer).stat().st_blocks for layer in layers.existing(path)) * values.SECTOR


def _mount_of(spec: ClusterSpec, path: str) -> str:
    """Return the mount point of the pillar's filesystem that contains ``path``.

    Returns an empty string if there is no such filesystem, or if it is not mounted here.
    """
    above = [item.mount for item in spec.storage.filesystems if path.startswith(f"{item.mount}/")]
    mount = max(above, key=len, default="")
    return mount if host.type_at(mount) else ""


def move(
    blocks: Blocks,
    spec: ClusterSpec,
    vm: Vm,
    block: Block,
    copy: Copy,
    *,
    task: Task,
    runner: Runner,
) -> float:
    """Move the disk ``block`` and its snapshots; return how many seconds the guest was paused."""
    if not _mount_of(spec, copy.new):
        text = f"the filesystem of {copy.new} is not mounted"
        raise KvmhaError(text, hint="salt-run kvmha.status")
    if blocks.is_paused(vm.name):
        raise Refused(f"{vm.name} is paused", hint=f"virsh resume {vm.name}")
    layer = overlays.layer_of(block.path)
    new, advance = (
        overlays.at_layer(copy.new, layer),
        partial(task.advance, f"copying {block.target}"),
    )
    files.write(_record(spec, vm), records.text_of(Move(block.target, block.path, new)))
    try:
        files.make_folder(Path(new).parent)
        with task.keeping_room(new):
            if layer:
                _copy_backing_chain(runner, task, block.path, new)
            else:
                vm_disks.note_format(spec, vm, new, copy.format)
            blocks.mirror(vm.name, block.target, new, advance, copy.format)
        files.sync(Path(new).parent)
        # Written now, so that a full filesystem cannot keep the guest paused.
        files.write(_draft(spec, vm), _xml_with(spec, vm, block.path, new, copy.format), mode=0o600)
        # A pause would keep the copy's lease, and the resume would fail to acquire it again.
        virtlockd.release(vm.name, new)
        paused = time.monotonic()
        blocks.pivot(vm.name, block.target)
    finally:
        resumed = finish(runner, blocks, spec, vm)
    if not Path(new).exists():
        raise KvmhaError(f"{vm.name} has stopped, and keeps {block.path}", hint=DEPLOY)
    return resumed - paused


def _copy_backing_chain(runner: Runner, task: Task, old: str, new: str) -> None:
    """Copy the backing chain of the overlay ``old``, and create the empty overlay ``new`` on it."""
    top, *below = layers.chain(runner, old)
    stage, total = f"copying the snapshots of {Path(below[-1].path).name}", max(_used(old), 1)
    for layer in below:
        path = overlays.at_layer(new, overlays.layer_of(layer.path))
        files.opened(path, "create").close()
        with files.reading(layer.path) as source:  # by its name, cp would follow any link
            runner.follow(
                ["cp", "--sparse=always", f"/dev/fd/{source.fileno()}", path],
                lambda _: task.report(stage, min(100 * _used(new) // total, 100)),
                timeout=STALL_SECONDS,
                descriptors=[source.fileno()],
            )
        files.sync(path)
    layers.create(runner, new, below[0], top.size)


def finish(runner: Runner, blocks: Blocks, spec: ClusterSpec, vm: Vm) -> float:
    """Finish the recorded disk move: keep the file that the guest uses, and delete the other.

    If the guest has stopped or migrated, the stored XML decides. Returns the monotonic time at
    which the guest was resumed.
    """
    record = begun(spec, vm)
    assert record is not None
    both, running = {record.old, record.new}, blocks.end_mirror(vm.name, record.target)
    root = _stored(spec, vm) if running is None else running
    disks = [it for it in root.xpath("devices/disk[source/@file]") if overlays.file_of(it) in both]
    if len(disks) != 1:
        text = f"{vm.name} uses both or neither of {record.old} and {record.new}"
        raise Refused(
            text, hint=f"delete the files that are no longer needed, then {_record(spec, vm)}"
        )
    used = overlays.file_of(disks[0])
    (spare,) = both - {used}
    if text := _xml_with(spec, vm, spare, used, overlays.format_of(disks[0])):
        files.sync(used)
        if files.read(_draft(spec, vm)) != text:
            files.write(_draft(spec, vm), text, mode=0o600)
        files.rename(_draft(spec, vm), xml_path(spec, vm))
    blocks.resume(vm.name)
    resumed = time.monotonic()
    files.remove(_draft(spec, vm))
    for path in layers.existing(spare):
        files.remove(path)
    if Path(spare).parent.is_dir() and not any(Path(spare).parent.iterdir()):
        files.remove_folder(Path(spare).parent)
    release_filesystems(runner, spec, vm)
    files.remove(_record(spec, vm))
    return resumed


def _stored(spec: ClusterSpec, vm: Vm) -> domain_format.Element:
    path = xml_path(spec, vm)
    return domain_format.parse(files.read(path) or "", where=path)


def _xml_with(spec: ClusterSpec, vm: Vm, old: str, new: str, format: str) -> str:
    """Return the stored XML with the disk file ``old`` replaced by ``new``; empty if not in it."""
    root = _stored(spec, vm)
    named = root.xpath("devices/disk[source/@file=$old]", old=old)
    for disk in named:
        overlays.point(disk, new, format)
    return domain_format.render(root) if named else ""


def bind_filesystems(runner: Runner, spec: ClusterSpec, vm: Vm) -> None:
    """Add the constraints between ``vm`` and the filesystems that its disks move to.

    In a highstate, it may be that no other state has added them yet.
    """
    tie(runner, [it for item in spec.filesystems_of_disks(vm) for it in on_filesystem(vm, item)])


def release_filesystems(runner: Runner, spec: ClusterSpec, vm: Vm) -> None:
    """Delete the constraints between ``vm`` and the filesystems that its disks have left.

    Nothing is deleted until all disks of the VM have moved. Otherwise Pacemaker could unmount a
    filesystem that the running guest still uses.
    """
    left = [item for item in spec.storage.filesystems if item not in spec.filesystems_of_disks(vm)]
    if not any(places.copies(spec, vm)):
        untie(runner, vm.name, {it.id for item in left for it in on_filesystem(vm, item)})


def _draft(spec: ClusterSpec, vm: Vm) -> Path:
    return Path(spec.folder_of(vm), ".moving.xml")


def _record(spec: ClusterSpec, vm: Vm) -> Path:
    return Path(spec.folder_of(vm), places.MOVING)

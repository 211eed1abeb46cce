"""Moving a disk file of a running VM to another filesystem.

After the loss of its host a VM starts from the file that its domain XML names, so that one must be
current at every moment. The guest is therefore paused from the switch to the copy until the XML is
written. A record in the VM's folder tells the next run which two files to choose between.
"""

from __future__ import annotations

import shutil
import time
from collections.abc import Callable, Collection
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

from kvmha.core import files, records, values
from kvmha.core.errors import KvmhaError, Refused
from kvmha.core.memo import once_per_look
from kvmha.core.runner import Runner
from kvmha.disks.sources import path_of, sources
from kvmha.host import system as host
from kvmha.pacemaker import system as pacemaker
from kvmha.pacemaker.desired import of_words
from kvmha.pacemaker.resources.vms import on_filesystem
from kvmha.pacemaker.schema import Cib
from kvmha.pacemaker.system_transition import plain, transition
from kvmha.spec.cluster import ClusterSpec
from kvmha.vms.domain import desired as domain
from kvmha.vms.domain import format as domain_format
from kvmha.vms.domain import overlays
from kvmha.vms.libvirt.desired import QEMU_CONF, uses_virtlockd
from kvmha.vms.libvirt.format_virsh import Block
from kvmha.vms.libvirt.system_blocks import Blocks
from kvmha.vms.schema import Vm
from kvmha.vms.schema_disks import Disk
from kvmha.vms.snapshots import system_layers as layers


@dataclass(frozen=True)
class Move:
    """``.moving.json``: the disk ``target`` (``vda``) moves from the file ``old`` to ``new``."""

    target: str
    old: str
    new: str


def current_path(spec: ClusterSpec, vm: Vm, disk: Disk, used: Collection[str]) -> str:
    """Return which of the ``used`` files is ``disk``: it may be on another filesystem still.

    Of a disk with snapshots, this is the base.
    """
    wanted, used = path_of(spec, vm, disk), set(map(overlays.base_of, used))
    namesakes = {path for path in used if disk.file and path.endswith(f"/{vm.name}/{disk.file}")}
    if wanted in used or not namesakes:
        return wanted
    return min(namesakes - {source.path for source in sources(spec)}, default=wanted)


@once_per_look
def as_placed(spec: ClusterSpec, vm: Vm) -> Vm:
    """Return ``vm`` with its disks where they are now, so that nobody makes new ones for them."""
    path = domain.xml_path(spec, vm)
    text = files.read(path)
    used = domain_format.disk_files(domain_format.parse(text, where=path)).values() if text else ()

    def placed(disk: Disk) -> Disk:
        current, wanted = current_path(spec, vm, disk, used), path_of(spec, vm, disk)
        if current == wanted:
            return disk
        by_hand = Path(wanted).exists() and not Path(current).exists() and not begun(spec, vm)
        return disk if by_hand else replace(disk, file=current, filesystem="")

    disks = tuple(map(placed, vm.disks))
    return vm if disks == vm.disks else replace(vm, disks=disks)


def begun(spec: ClusterSpec, vm: Vm) -> Move | None:
    """Return the move that has not ended, if any; raise KvmhaError if its record is damaged."""
    path = _record(spec, vm)
    hint = (
        f"check {vm.name} as in docs/reference/stored-formats.md#a-damaged-record-of-a-move, "
        f"then: {records.removal(path)}"
    )
    return records.parse(Move, files.read(path), path, hint=hint)


def refuse_unfit(spec: ClusterSpec, vm: Vm, old: str, new: str) -> None:
    """Raise Refused where the file ``new`` is taken, or its filesystem has no room for ``old``."""
    record = begun(spec, vm)
    if record and new in map(overlays.base_of, (record.old, record.new)):
        return
    if taken := layers.existing(new):
        hint = "rename or remove the existing file"
        raise Refused(f"cannot move {old}: {taken[0]} already exists", hint=hint)
    mount = _mount_of(spec, new)
    needed = sum(Path(path).stat().st_size for path in layers.existing(old))
    if mount and (free := shutil.disk_usage(mount).free) < needed:
        sizes = (
            f"{values.rounded_size(free)} free, but the disk may need {values.rounded_size(needed)}"
        )
        raise Refused(f"cannot move {old}: {mount} has {sizes}")


def _mount_of(spec: ClusterSpec, path: str) -> str:
    """Return the mount point of the pillar that holds ``path``; nothing unless it is mounted."""
    above = [item.mount for item in spec.storage.filesystems if path.startswith(f"{item.mount}/")]
    mount = max(above, key=len, default="")
    return mount if host.type_at(mount) else ""


def move(
    blocks: Blocks,
    spec: ClusterSpec,
    vm: Vm,
    block: Block,
    new: str,
    *,
    on_percent: Callable[[int], None],
    runner: Runner,
) -> float:
    """Move ``block`` and its snapshots to ``new``; return the seconds of the guest's pause."""
    if not _mount_of(spec, new):
        raise KvmhaError(f"the filesystem of {new} is not mounted", hint="salt-run kvmha.status")
    if blocks.is_paused(vm.name):
        raise Refused(f"{vm.name} is paused", hint=f"virsh resume {vm.name}")
    refuse_unfit(spec, vm, block.path, new)
    layer = overlays.layer_of(block.path)
    new = overlays.at_layer(new, layer)
    files.write(_record(spec, vm), records.text_of(Move(block.target, block.path, new)))
    try:
        files.make_folder(Path(new).parent)
        if layer:
            layers.copy_below(runner, block.path, new)
        blocks.mirror(vm.name, block.target, new, lambda n, of: on_percent(100 * n // max(of, 1)))
        files.sync(Path(new).parent)
        # Written now, so that a full filesystem cannot keep the guest paused.
        files.write(_draft(spec, vm), _xml_with(spec, vm, block.path, new), mode=0o600)
        has_leases = uses_virtlockd(files.read(QEMU_CONF) or "")
        paused = time.monotonic()
        blocks.pivot(vm.name, block.target, has_leases=has_leases)
    finally:
        resumed = finish(runner, blocks, spec, vm)
    return resumed - paused


def finish(runner: Runner, blocks: Blocks, spec: ClusterSpec, vm: Vm) -> float:
    """End the move that was ``begun``: keep the file that the guest uses, and delete the other.

    Returns the monotonic time at which the guest ran again.
    """
    record = begun(spec, vm)
    assert record is not None
    both, used = {record.old, record.new}, blocks.end_mirror(vm.name, record.target)
    if used not in both:
        text = f"{vm.name} uses neither {record.old} nor {record.new}"
        raise Refused(
            text, hint=f"delete the files that are no longer needed, then {_record(spec, vm)}"
        )
    (spare,) = both - {used}
    if text := _xml_with(spec, vm, spare, used):
        files.sync(used)
        if files.read(_draft(spec, vm)) != text:
            files.write(_draft(spec, vm), text, mode=0o600)
        files.rename(_draft(spec, vm), domain.xml_path(spec, vm))
    blocks.resume(vm.name)
    resumed = time.monotonic()
    files.remove(_draft(spec, vm))
    for path in layers.existing(spare):
        files.remove(path)
    if Path(spare).parent.is_dir() and not any(Path(spare).parent.iterdir()):
        files.remove_folder(Path(spare).parent)
    if as_placed(spec, vm) == vm:
        _release_filesystems(runner, spec, vm)
    files.remove(_record(spec, vm))
    return resumed


def _xml_with(spec: ClusterSpec, vm: Vm, old: str, new: str) -> str:
    """Return the domain XML with the file ``new`` for ``old``; nothing if it does not name that."""
    path = domain.xml_path(spec, vm)
    root = domain_format.parse(files.read(path) or "", where=path)
    named = root.xpath("devices/disk/source[@file=$old]", old=old)
    for source in named:
        source.set("file", new)
    return domain_format.render(root) if named else ""


def bind_filesystems(runner: Runner, spec: ClusterSpec, vm: Vm) -> None:
    """Tie ``vm`` to where its disks go; in a highstate, no other state may have done that yet."""
    ties = tuple(tie for item in spec.filesystems_of_disks(vm) for tie in on_filesystem(vm, item))
    if ties and pacemaker.query(runner) is not None:
        pacemaker.apply(runner, of_words(Cib(constraints=ties), unmanaged="keep"), allow="reload")


def _release_filesystems(runner: Runner, spec: ClusterSpec, vm: Vm) -> None:
    """Delete the constraints that tie ``vm`` to filesystems which its disks have left.

    Not before: Pacemaker could unmount one below the running guest.
    """
    left = [item for item in spec.storage.filesystems if item not in spec.filesystems_of_disks(vm)]
    ids = {constraint.id for item in left for constraint in on_filesystem(vm, item)}

    def edit(root: Any) -> None:
        for constraint in root.findall("configuration/constraints/*"):
            if constraint.get("id") in ids:
                constraint.getparent().remove(constraint)

    if pacemaker.query(runner) is not None:
        transition(runner, plain(runner, f"untie {vm.name} from former filesystems", edit))


def _draft(spec: ClusterSpec, vm: Vm) -> Path:
    return Path(spec.folder_of(vm), ".moving.xml")


def _record(spec: ClusterSpec, vm: Vm) -> Path:
    return Path(spec.folder_of(vm), ".moving.json")

"""The disks of the VMs that run on this node: are they where, and as large as, the pillar says?"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from pathlib import Path

from kvmha.core import values
from kvmha.core.errors import KvmhaError
from kvmha.core.plan import Action, Change, Disruption, Plan
from kvmha.core.runner import Runner
from kvmha.disks import system_io as disk_io
from kvmha.disks.sources import path_of
from kvmha.spec.cluster import ClusterSpec
from kvmha.spec.volumes import volumes
from kvmha.vms import system_disks as vm_disks
from kvmha.vms import system_leftovers as leftovers
from kvmha.vms import system_move as moves
from kvmha.vms.domain import overlays
from kvmha.vms.libvirt.format_virsh import Block
from kvmha.vms.libvirt.system_blocks import Blocks
from kvmha.vms.schema import Vm
from kvmha.vms.schema_disks import Disk
from kvmha.vms.snapshots import system as snapshots
from kvmha.vms.snapshots.system_guest import Guest
from kvmha.vms.snapshots.system_machine import Machine
from kvmha.vms.system_images import OnProgress

_LIVE = Disruption.RELOAD


def any_runs(spec: ClusterSpec) -> bool:
    """Tell whether a VM of the pillar runs here, without asking libvirt."""
    return any(Path(f"/run/libvirt/qemu/{vm.name}.xml").exists() for vm in spec.vms)


def plan(blocks: Blocks, spec: ClusterSpec) -> Plan:
    """Return which disks move and grow; raise Refused where a file cannot move."""
    running = blocks.listed()
    return Plan.joined(_plan(spec, vm, running[vm.name]) for vm in spec.vms if vm.name in running)


def _plan(spec: ClusterSpec, vm: Vm, used: Sequence[Block]) -> Plan:
    changes, impact = list(snapshots.unfinished(spec, vm).changes), []
    if record := moves.begun(spec, vm):
        text = f"clean up after an interrupted move to {record.new}"
        changes.append(Change(Action.RUN, f"domain:{vm.name}:move", None, text, _LIVE))
    for disk, block in _pairs(spec, vm, used):
        address, path = f"domain:{vm.name}:disk[{block.target}]", path_of(spec, vm, disk)
        if (old := overlays.base_of(block.path)) != path:
            moves.refuse_unfit(spec, vm, old, path)
            leftovers.refuse_shared(Runner(), spec, vm.name, old)
            changes.append(Change(Action.UPDATE, f"{address}.file", old, path, _LIVE))
            impact.append(
                f"{vm.name} cannot migrate while {disk.file} is copied, and pauses briefly at the "
                "end"
            )
        if 0 < values.rounded_up(block.capacity) < _size(spec, disk):
            old, new = map(values.size, (block.capacity, _size(spec, disk)))
            changes.append(Change(Action.UPDATE, f"{address}.size", old, new, _LIVE))
            if disk.bus in ("ide", "sata"):
                impact.append(
                    f"{vm.name} may not see the new size of its {disk.bus} disk until its next boot"
                )
    return Plan(tuple(changes), impact=tuple(impact))


def apply(
    runner: Runner, blocks: Blocks, spec: ClusterSpec, percents: Callable[[str], OnProgress]
) -> list[str]:
    """Do what ``plan`` says; return notes about the pauses."""
    notes, running = [], blocks.listed()
    for vm in (vm for vm in spec.vms if vm.name in running and _plan(spec, vm, running[vm.name])):
        with vm_disks.alone(spec, vm):
            guest = Guest(runner, blocks.uri, vm.name)
            notes += snapshots.finish(Machine(runner, spec, vm, guest, percents))
            if moves.begun(spec, vm):
                moves.finish(runner, blocks, spec, vm)
            for disk, block in _pairs(spec, vm, blocks.listed().get(vm.name, ())):
                if overlays.base_of(block.path) != (path := path_of(spec, vm, disk)):
                    moves.bind_filesystems(runner, spec, vm)
                    report = percents(f"disk {disk.file} of {vm.name}")
                    seconds = moves.move(
                        blocks, spec, vm, block, path, on_percent=report, runner=runner
                    )
                    notes.append(f"{vm.name} was paused for {seconds:.1f} s to switch to {path}")
            # Sizes are read anew: a copy takes hours, and an old value could cut a disk short.
            for disk, block in _pairs(spec, vm, blocks.listed().get(vm.name, ())):
                if 0 < values.rounded_up(block.capacity) < _size(spec, disk):
                    blocks.resize(vm.name, block.target, _new_size(spec, disk, block))
    return notes


def _pairs(spec: ClusterSpec, vm: Vm, used: Sequence[Block]) -> Iterator[tuple[Disk, Block]]:
    """Yield the pillar's disks that the guest has, by path: targets follow the order."""
    by_path = {overlays.base_of(block.path): block for block in used}
    for disk in vm.disks:
        if block := by_path.get(moves.current_path(spec, vm, disk, by_path)):
            yield disk, block


def _size(spec: ClusterSpec, disk: Disk) -> int:
    """Return the least size that the guest is to see."""
    return max([disk.size, *(lv.volume.size for lv in volumes(spec) if lv.name == disk.volume)])


def _new_size(spec: ClusterSpec, disk: Disk, block: Block) -> int:
    size = disk_io.size(block.path) if disk.is_block else disk.size
    if size < _size(spec, disk):
        text = (
            f"{block.path} has {values.size(size)}, expected at least "
            f"{values.size(_size(spec, disk))}"
        )
        raise KvmhaError(text, hint="enlarge the device first, or correct the size in the pillar")
    return size

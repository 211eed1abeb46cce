"""Grows, moves and converts the disks of this node's running VMs to match the pillar."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from pathlib import Path

from kvmha.core import values
from kvmha.core.errors import KvmhaError, Refused
from kvmha.core.plan import DEPLOY, Action, Change, Disruption, Plan
from kvmha.core.runner import Runner
from kvmha.model.cluster import ClusterSpec
from kvmha.model.vms import Vm
from kvmha.model.vms.disks import Disk
from kvmha.model.volumes import volumes
from kvmha.stack.disks import disk_io
from kvmha.stack.disks.disk_sources import path_of
from kvmha.stack.host import homes, room
from kvmha.stack.vms.actions import moves
from kvmha.stack.vms.actions.bitmaps import Bitmaps
from kvmha.stack.vms.actions.snapshots import snapshots
from kvmha.stack.vms.actions.snapshots.guest import Guest
from kvmha.stack.vms.actions.snapshots.machine import Machine
from kvmha.stack.vms.domain import overlays
from kvmha.stack.vms.files import catalogues, places, vm_disks
from kvmha.stack.vms.files.format_catalogue import DELETE
from kvmha.stack.vms.files.tasks import lock, tasks
from kvmha.stack.vms.files.tasks.record import DISK_MOVE, is_blocking
from kvmha.stack.vms.libvirt.blocks import Blocks
from kvmha.stack.vms.libvirt.format_virsh import Block

_LIVE = Disruption.RELOAD


def any_runs(spec: ClusterSpec) -> bool:
    """Return True if any VM of the pillar runs on this node. Does not call libvirt."""
    return any(Path(f"/run/libvirt/qemu/{vm.name}.xml").exists() for vm in spec.vms)


def plan(blocks: Blocks, spec: ClusterSpec, *, copies: bool = True) -> Plan:
    """Plan to grow the disks of running VMs, and with ``copies`` also to move or convert them.

    Raises Refused if a file cannot be moved.
    """
    plans = []
    for vm, used in _running(blocks, spec):
        if job := _blocking_job(spec, vm):
            plans.append(Plan(notes=(f"{vm.name} is busy with {job}: its disks are skipped",)))
            continue
        plans += [_unfinished(spec, vm), _growth(spec, vm, used)]
        if copies and homes.wanted(spec, vm) is vm:  # else they are a part of the VM's move
            plans += [_copying(spec, vm, *it) for it in _misplaced(spec, vm, used)]
    whole = Plan.joined(plans)
    if any(map(is_copy, whole.changes)):
        moves.require_room(spec)
    return whole


def is_copy(change: Change) -> bool:
    """Return True for the move or conversion of a disk."""
    return change.at.kind == "domain" and change.at.key == f"disk[{change.at.label}].file"


def _running(blocks: Blocks, spec: ClusterSpec) -> list[tuple[Vm, list[Block]]]:
    listed = blocks.listed()
    return [(vm, listed[vm.name]) for vm in spec.vms if vm.name in listed]


def _blocking_job(spec: ClusterSpec, vm: Vm) -> str:
    """Describe the long-running job or unfinished snapshot deletion that blocks the VM's disks.

    Returns an empty string if there is none. An unfinished deletion keeps blocking the disks until
    the user repeats the snapshot command, because nothing else continues it.
    """
    if is_blocking(job := lock.holder(spec.folder_of(vm))):
        return job
    begun = catalogues.read(spec, vm).begun
    return f"the deletion of its snapshot {begun.name}" if begun and begun.command == DELETE else ""


def _unfinished(spec: ClusterSpec, vm: Vm) -> Plan:
    changes = list(snapshots.unfinished(spec, vm).changes)
    if record := moves.begun(spec, vm):
        text = f"clean up after an interrupted move to {record.new}"
        changes.append(Change(Action.RUN, f"domain:{vm.name}:move", None, text, _LIVE))
    return Plan(tuple(changes))


def _growth(spec: ClusterSpec, vm: Vm, used: Sequence[Block]) -> Plan:
    changes, impact = [], []
    for disk, block in _too_small(spec, vm, used):
        if not disk.is_block:  # the file is thin, and takes up space as the guest writes
            room.require([(block.path, 0)], f"growing {block.target} of {vm.name}")
        address = f"domain:{vm.name}:disk[{block.target}].size"
        old, new = map(values.size, (block.capacity, _size(spec, disk)))
        changes.append(Change(Action.UPDATE, address, old, new, _LIVE))
        if disk.bus in ("ide", "sata"):
            impact.append(
                f"{vm.name} may not see the new size of its {disk.bus} disk until its next boot"
            )
    return Plan(tuple(changes), impact=tuple(impact))


def _copying(spec: ClusterSpec, vm: Vm, due: places.Copy, block: Block) -> Plan:
    moves.refuse_unfit(spec, vm, due)
    address = f"domain:{vm.name}:disk[{block.target}].file"
    done = f"converted to {due.format}" if due.converts else "copied"
    text = f"{vm.name} cannot migrate while {Path(due.old).name} is {done}"
    change = Change(Action.UPDATE, address, due.old, due.new, _LIVE)
    return Plan((change,), impact=(f"{text}, and pauses briefly at the end",))


def apply(
    runner: Runner,
    blocks: Blocks,
    spec: ClusterSpec,
    tell: Callable[[str], None],
    *,
    node: str = "this node",
    copies: bool = True,
) -> list[str]:
    """Grow, move and convert the disks as ``plan`` lists; return notes on the guests' pauses."""
    notes, running = [], _running(blocks, spec)
    for vm, used in running:
        if _blocking_job(spec, vm) or not (_unfinished(spec, vm) or _growth(spec, vm, used)):
            continue
        with vm_disks.alone(spec, vm):
            guest = Guest(runner, blocks.uri, vm.name)
            notes += snapshots.finish(Machine(runner, spec, vm, guest))
            if moves.begun(spec, vm):
                moves.finish(runner, blocks, spec, vm)
            # Sizes are read under the lock: a stale value could truncate a disk.
            for disk, block in _too_small(spec, vm, blocks.listed().get(vm.name, ())):
                Bitmaps(runner, blocks.uri, vm.name).drop_damaged(block.target)
                blocks.resize(vm.name, block.target, _new_size(spec, disk, block))
    for vm, _ in running if copies else ():
        notes += copy(runner, blocks, spec, vm, tell, node=node).notes
    return notes


def copy(
    runner: Runner,
    blocks: Blocks,
    spec: ClusterSpec,
    vm: Vm,
    tell: Callable[[str], None],
    *,
    node: str,
) -> Plan:
    """Move and convert the disks of ``vm`` under its lock; return the changes that were made.

    The work is recorded as a single long-running task, which can be cancelled.
    """
    if (
        homes.wanted(spec, vm) is not vm
        or not any(places.copies(spec, vm))
        or _blocking_job(spec, vm)
    ):
        return Plan()
    listed = _misplaced(spec, vm, blocks.listed().get(vm.name, ()))
    if not (subject := ", ".join(block.target for _, block in listed)):
        return Plan()
    with tasks.running(spec.folder_of(vm), DISK_MOVE, node, tell, subject) as task:
        done = copy_in(task, runner, blocks, spec, vm)
        task.conclude("; ".join(done.notes))
    return done


def copy_in(task: tasks.Task, runner: Runner, blocks: Blocks, spec: ClusterSpec, vm: Vm) -> Plan:
    """Move and convert the disks of ``vm`` within the running ``task``; return the changes."""
    if (begun := catalogues.read(spec, vm).begun) or moves.begun(spec, vm):
        hint = begun.command_line(vm.name) if begun else DEPLOY
        raise Refused(f"other work on the disks of {vm.name} was interrupted", hint=hint)
    moves.bind_filesystems(runner, spec, vm)
    done = Plan()
    for due, block in list(_misplaced(spec, vm, blocks.listed().get(vm.name, ()))):
        todo = _copying(spec, vm, due, block)
        seconds = moves.move(blocks, spec, vm, block, due, task=task, runner=runner)
        note = f"{vm.name} was paused for {seconds:.1f} s to switch to {due.new}"
        done = Plan.joined([done, todo.noted(note)])
    return done


def _misplaced(
    spec: ClusterSpec, vm: Vm, used: Sequence[Block]
) -> Iterator[tuple[places.Copy, Block]]:
    """Yield each pending move or conversion, with the attached disk that it applies to."""
    for due in places.copies(spec, vm):
        yield from ((due, block) for block in used if overlays.base_of(block.path) == due.old)


def _too_small(spec: ClusterSpec, vm: Vm, used: Sequence[Block]) -> Iterator[tuple[Disk, Block]]:
    """Yield each pillar disk that must grow, with the running VM's disk that corresponds to it.

    The two are matched by path, because target names such as ``vdb`` can shift.
    """
    by_path = {overlays.base_of(block.path): block for block in used}
    by_path |= {due.new: block for due, block in _misplaced(spec, vm, used)}
    for disk in vm.disks:
        block = by_path.get(path_of(spec, vm, disk))
        if block and 0 < values.rounded_up(block.capacity) < _size(spec, disk):
            yield disk, block


def _size(spec: ClusterSpec, disk: Disk) -> int:
    """Return the minimum size of ``disk`` in bytes: its own or that of its logical volume."""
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

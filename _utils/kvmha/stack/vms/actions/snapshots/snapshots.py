"""Creates, deletes and reverts to snapshots. The caller holds the VM's lock. See ADR 52.

After a host failure a VM starts from the XML in its folder, so at every moment that XML must name
files that contain all writes. Each command first records that it has begun in the catalogue, the
file that lists the VM's snapshots. ``finish`` then completes or undoes the command, depending on
the state of the XML, the files and the running domain. Each command returns notes for the user.
"""

from __future__ import annotations

import time
from collections.abc import Callable
from dataclasses import replace
from functools import partial

from kvmha.core import files
from kvmha.core.errors import CommandFailed, KvmhaError, Refused
from kvmha.core.plan import Action, Change, Disruption, Plan
from kvmha.model.cluster import ClusterSpec
from kvmha.model.vms import Vm
from kvmha.stack.vms.actions import cdrom_boot
from kvmha.stack.vms.actions.bitmaps import Bitmaps
from kvmha.stack.vms.actions.snapshots import checks
from kvmha.stack.vms.actions.snapshots.guest import may_still_happen, written_by
from kvmha.stack.vms.actions.snapshots.machine import Machine
from kvmha.stack.vms.domain import generation, overlays
from kvmha.stack.vms.domain.format import Element
from kvmha.stack.vms.files import catalogues, layers
from kvmha.stack.vms.files.format_catalogue import CREATE, DELETE, REVERT, Begun, Catalogue, Saved
from kvmha.stack.vms.files.guard import chains
from kvmha.stack.vms.files.tasks.tasks import Cancelled, Task
from kvmha.stack.vms.libvirt import apparmor, freezes
from kvmha.stack.vms.libvirt.blocks import OnBytes


def create(machine: Machine, name: str, description: str = "") -> list[str]:
    """Take the snapshot ``name``, unless it exists already."""
    notes = finish(machine)
    if (catalogue := machine.catalogue()).find(name):
        return notes
    running, root = checks.before_create(machine, name), machine.stored()
    layer = _free_layer(catalogue, root)
    saved = Saved(name, layer, time.time(), description, is_quiesced=running is None)
    machine.record(Catalogue((*catalogue.snapshots, saved), Begun(CREATE, name, layer)))
    try:
        for base, disk in overlays.disks(root).items():
            layers.create(machine.runner, overlays.at_layer(base, layer), machine.chain(disk)[0])
            overlays.point(disk, overlays.at_layer(base, layer), overlays.FORMAT)
        machine.save(name, root, running)
        machine.store(root)  # an empty overlay shows all that the guest still writes below it
    finally:
        notes += finish(machine)
    return notes


def delete(machine: Machine, name: str) -> list[str]:
    """Delete the snapshot ``name``, if it exists, by merging its overlays into the files below."""
    notes = finish(machine)
    catalogue = machine.catalogue()
    if saved := catalogue.find(name):
        checks.before_delete(machine, saved)
        machine.record(replace(catalogue, begun=Begun(DELETE, name, saved.layer)))
        notes += finish(machine)
    return notes


def revert(
    machine: Machine, name: str, stop: Callable[[], object], start: Callable[[], object]
) -> list[str]:
    """Revert to the snapshot ``name`` by creating new overlays on it. All newer data is lost."""
    starts = will_start(machine)
    notes = finish(machine, starts=starts)
    catalogue = machine.catalogue()
    root, below = checks.before_revert(machine, name)
    begun = Begun(REVERT, name, _free_layer(catalogue, machine.stored()), starts)
    machine.record(replace(catalogue, begun=begun))
    stop()
    _require_off(machine)
    for disk in overlays.disks(machine.stored()).values():
        layers.drop_bitmaps(machine.runner, machine.chain(disk))
    for disk, layer in below:
        layers.create(machine.runner, overlays.at_layer(layer.path, begun.layer), layer)
        overlays.point(disk, overlays.at_layer(layer.path, begun.layer), overlays.FORMAT)
    generation.renew(root)
    _require_off(machine)
    cdrom_boot.withdraw(machine.folder)
    machine.store(root)
    machine.restore_firmware(name, root)
    finish(machine, starts=starts)
    if starts:
        start()
        machine.record(replace(machine.catalogue(), begun=None))
    return notes


def will_start(machine: Machine) -> bool:
    """Return True if the VM is to be started after a revert.

    That is so if it is meant to run, or if an interrupted revert has stopped it.
    """
    begun = machine.catalogue().begun
    return bool(begun and begun.starts) or not machine.is_kept_stopped()


def unfinished(cluster: ClusterSpec, vm: Vm) -> Plan:
    """Plan the cleanup after an interrupted snapshot command; empty if there was none."""
    if not (begun := catalogues.read(cluster, vm).begun):
        return Plan()
    text = f"clean up after an interrupted {begun.command} of {begun.name}"
    return Plan((Change(Action.RUN, f"domain:{vm.name}:snapshots", None, text, Disruption.RELOAD),))


def finish(machine: Machine, *, starts: bool = False) -> list[str]:
    """Complete or undo the VM's unfinished snapshot command, if there is one.

    A deletion is always completed, which requires ``machine.task`` to be set. A creation or a
    revert is completed if it has written the XML, and undone otherwise. If ``starts`` is True, a
    revert that has yet to start the VM stays recorded as unfinished.
    """
    catalogue = machine.catalogue()
    if not (begun := catalogue.begun):
        return []
    snapshots, saved = catalogue.without(begun.name), catalogue.find(begun.name)
    notes: list[str] = []
    is_stored = bool(_at_layer(machine.stored(), begun.layer))
    if begun.command == DELETE:
        if not (task := machine.task):
            raise checks.still_deleting(machine, begun)
        try:
            with task.keeping_room(*dict(checks.growth(machine, begun.layer))):
                notes = _merge(machine, begun, task)
        except Cancelled as error:
            hint = f"to finish it: {begun.command_line(machine.vm.name)}"
            raise Cancelled(error.message, hint=hint) from None
    elif saved and begun.command == CREATE and is_stored:
        saved, notes = _switch(machine, saved)
        snapshots = (*snapshots, saved)
    elif saved and begun.command == REVERT:
        older = catalogue.snapshots[: catalogue.snapshots.index(saved)]
        reverted = (*older, replace(saved, layer=begun.layer))
        snapshots = reverted if is_stored else catalogue.snapshots
    machine.record(Catalogue(snapshots, begun))
    machine.sweep(Catalogue(snapshots))
    if not (starts and begun.starts):
        machine.record(Catalogue(snapshots))
    return notes


def _free_layer(catalogue: Catalogue, root: Element) -> int:
    """Return an overlay number that this VM has never used.

    The number is part of the file name. Backups identify files by path, so a reused number would
    make a new overlay look like an old one.
    """
    paths = (path for base in overlays.disks(root) for path in layers.existing(base))
    return 1 + max([catalogue.highest_layer(), *map(overlays.layer_of, paths)])


def _at_layer(root: Element, layer: int) -> dict[str, Element]:
    disks = overlays.disks(root).items()
    return {base: it for base, it in disks if overlays.layer_of(overlays.file_of(it)) == layer}


def _require_off(machine: Machine) -> None:
    if machine.running() is not None:
        raise Refused(f"{machine.vm.name} was started meanwhile", hint="repeat the command")


def _switch(machine: Machine, saved: Saved) -> tuple[Saved, list[str]]:
    """Switch the running guest to the overlays in the stored XML; undo them if libvirt refuses."""
    name, root, running = machine.vm.name, machine.stored(), machine.running()
    if running is None:
        return saved, []
    reason = freezes.why_not(machine.vm, running)
    if _at_layer(running, saved.layer):  # an earlier run got this far, and perhaps not to its thaw
        is_thawed = reason or machine.guest.freezer.thaw()
        return saved, [] if is_thawed else [f"{name} may be frozen: virsh domfsthaw {name}"]
    paths = {
        overlays.target_of(disk): overlays.at_layer(base, saved.layer)
        for base, disk in overlays.disks(running).items()
        if base in _at_layer(root, saved.layer)
    }
    machine.save(saved.name, root, running)  # again: the interrupted run may be long ago
    began = time.monotonic()
    try:
        freeze = machine.guest.switch(running, paths, quiesce=not reason)
    except CommandFailed as error:
        running = machine.running()
        if not (may_still_happen(error) or running is None or _at_layer(running, saved.layer)):
            _undo_create(machine, saved)
        raise
    state = "quiesced" if freeze.is_quiesced else "paused"
    notes = [f"{name} was {state} for at most {time.monotonic() - began:.2f} s"]
    if not freeze.is_quiesced:
        notes.append(f"the snapshot is like a power cut to the guest: {reason or freeze.error}")
    return replace(saved, time=time.time(), is_quiesced=freeze.is_quiesced), notes


def _undo_create(machine: Machine, saved: Saved) -> None:
    root = machine.stored()
    for disk in _at_layer(root, saved.layer).values():
        below = machine.chain(disk)[1]
        overlays.point(disk, below.path, below.format)
    machine.store(root)
    finish(machine)


def _merge(machine: Machine, begun: Begun, task: Task) -> list[str]:
    """Merge the overlays of the snapshot being deleted, one disk at a time; return notes."""
    pauses: list[float] = []
    _sync_xml_and_resume(machine)
    for base in overlays.disks(machine.stored()):
        root, running = machine.stored(), machine.running()
        disk, path = overlays.disks(root)[base], overlays.at_layer(base, begun.layer)
        chain = machine.chain(disk)
        paths = [layer.path for layer in chain]
        index = paths.index(path) if path in paths else None
        live = None if running is None else overlays.disks(running).get(base)
        stage = f"merging {overlays.target_of(disk)}"
        if index == 0:
            overlays.point(disk, chain[1].path, chain[1].format)
        if index is not None and live is None:
            places = chains.places(machine.cluster, root)
            layers.merge(machine.runner, chain, index, partial(task.report, stage), places)
            if running is None:
                _require_off(machine)
            machine.store(root)
        elif index is not None:
            report = partial(task.advance, stage)
            pauses.append(_commit(machine, live, chain, index, root, report=report))
        _require_merged(machine, base, path, begun)
    longest = max(pauses, default=0)
    return [f"each pause of {machine.vm.name} took at most {longest:.2f} s"] if longest else []


def _commit(
    machine: Machine,
    live: Element,
    chain: list[layers.Layer],
    index: int,
    root: Element,
    *,
    report: OnBytes,
) -> float:
    """Merge ``chain[index]`` of the running disk ``live``; return the seconds of the pause.

    ``root`` is the domain XML to store after the merge.
    """
    target, uuid = overlays.target_of(live), live.xpath("string(/domain/uuid)")
    guest, paths = machine.guest, [layer.path for layer in chain]
    if chain[index].size > chain[index + 1].size:  # the commit enlarges the lower file
        Bitmaps(machine.runner, guest.uri, guest.name).drop_damaged(target)
    apparmor.allow_writes(uuid, written_by(paths, index))
    guest.commit(target, paths, index, report)
    return _pivot(machine, target, root) if index == 0 and guest.is_ready(target) else 0.0


def _pivot(machine: Machine, target: str, root: Element) -> float:
    """Switch the guest and its XML to the lower file; return the seconds of the pause."""
    machine.draft(root)
    began = time.monotonic()
    try:
        machine.guest.pivot(target)
    finally:
        _sync_xml_and_resume(machine)
    return time.monotonic() - began


def _sync_xml_and_resume(machine: Machine) -> None:
    """Update the stored XML to the files that the guest writes to, and only then resume it."""
    if (running := machine.running()) is None:
        return
    root, used = machine.stored(), overlays.disks(running)
    stale = {
        disk: used[base]
        for base, disk in overlays.disks(root).items()
        if base in used and overlays.file_of(disk) != overlays.file_of(used[base])
    }
    for disk, live in stale.items():
        overlays.point(disk, overlays.file_of(live), overlays.format_of(live))
    if stale:
        machine.store(root)
    machine.guest.resume()


def _require_merged(machine: Machine, base: str, path: str, begun: Begun) -> None:
    """Raise KvmhaError if the overlay ``path`` is still in use; else sync the chain to disk."""
    name, running = machine.vm.name, machine.running()
    paths = [layer.path for layer in machine.chain(overlays.disks(machine.stored())[base])]
    if path in paths or (running is not None and running.xpath("//source[@file=$it]", it=path)):
        raise KvmhaError(
            f"merging {path} ended early: it was aborted, or the filesystem is full",
            hint=f"see /var/log/libvirt/qemu/{name}.log; then {begun.command_line(name)}",
        )
    for other in paths:
        files.sync(other)

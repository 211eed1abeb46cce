"""The source of a clone: a running VM, a stopped one, or a snapshot. Its disks are only read."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import AbstractContextManager, contextmanager, nullcontext
from functools import partial
from pathlib import Path

from kvmha.core.errors import KvmhaError, Refused
from kvmha.core.immutable import immutable
from kvmha.model.vms import Vm
from kvmha.stack.node_calls import NodeContext
from kvmha.stack.vm_backup.format_records import SavedDisk
from kvmha.stack.vm_backup.take import format_libvirt, stopped, turn
from kvmha.stack.vm_backup.take.format_libvirt import Disk
from kvmha.stack.vm_backup.take.images import Instant, Source
from kvmha.stack.vm_backup.take.running import Running
from kvmha.stack.vms.actions.snapshots import checks
from kvmha.stack.vms.actions.snapshots.guest import Guest
from kvmha.stack.vms.actions.snapshots.machine import Machine
from kvmha.stack.vms.domain import format as domain
from kvmha.stack.vms.domain import overlays
from kvmha.stack.vms.files import catalogues
from kvmha.stack.vms.files.firmware_state import FirmwareState, store_of
from kvmha.stack.vms.files.format_catalogue import Saved
from kvmha.stack.vms.files.guard import chains
from kvmha.stack.vms.files.tasks.record import CLONE


@immutable
class Original:
    """The domain ``root``, and the ``files`` of each disk that is copied, top first."""

    root: domain.Element
    files: Mapping[Disk, Sequence[chains.Member]]
    opened: Callable[[], AbstractContextManager[Instant]]
    firmware: Callable[[], FirmwareState]

    def disks(self) -> list[SavedDisk]:
        """Return the disks of the clone. A raw file stays raw, and all else becomes qcow2."""
        found = []
        for disk, chain in self.files.items():
            base = next((it for it in chain if not overlays.layer_of(it.path)), chain[-1])
            is_raw = base.format == "raw" and not disk.is_block
            found.append(SavedDisk(disk.target, chain[0].size, "raw" if is_raw else "qcow2"))
        return found

    def estimate(self) -> int:
        """Return the bytes that the copies take. A device counts in full."""
        return sum(
            chain[0].size if disk.is_block else min(chain[0].size, sum(it.used for it in chain))
            for disk, chain in self.files.items()
        )


def find(here: NodeContext, vm: Vm, snapshot: str) -> Original:
    """Return ``vm`` as it is, or as its ``snapshot`` has it; raise KvmhaError for an obstacle."""
    running, home = turn.running_here(here, vm, CLONE), Path(here.cluster.folder_of(vm))
    catalogue = catalogues.read(here.cluster, vm)
    if catalogue.begun:
        text = f"a command on the snapshots of {vm.name} has not finished"
        raise Refused(text, hint=catalogue.begun.command_line(vm.name))
    if snapshot:
        if not (saved := catalogue.find(snapshot)):
            hint = f"salt-run kvmha.snapshots {vm.name}"
            raise KvmhaError(f"{vm.name} has no snapshot {snapshot!r}", hint=hint)
        return _snapshot(here, vm, saved)
    root = running.xml() if running else stopped.xml(here.cluster, vm, CLONE)
    places = chains.places(here.cluster, root)
    found = {it: list(chains.walk(it.path, it.format, places)) for it in _own_disks(vm, root)}
    firmware = partial(FirmwareState.read, home, store_of(home, root))
    if not running:
        return Original(root, found, partial(stopped.opened, here, vm, None, CLONE), firmware)
    stored = domain.parse(running.xml_with(format_libvirt.disks(root)))
    return Original(stored, found, partial(_exported, running, vm), firmware)


@contextmanager
def _exported(running: Running, vm: Vm) -> Iterator[Instant]:
    with running.exported() as instant:
        try:
            yield instant
        except KvmhaError:
            if running.is_exporting():
                raise
            text = f"the copy was cut off, as when {vm.name} stops or migrates"
            raise KvmhaError(text, hint="repeat the clone") from None


def _snapshot(here: NodeContext, vm: Vm, saved: Saved) -> Original:
    """Only a merge writes below a snapshot's overlays, and that needs the VM's lock."""
    machine = Machine(here.runner, here.cluster, vm, Guest(here.runner, here.uri, vm.name))
    root = machine.saved_xml(saved.name)
    places, found = chains.places(here.cluster, root), {}
    current = overlays.disks(machine.stored())
    for disk in _own_disks(vm, root):
        base = checks.present_place(machine, saved.name, overlays.base_of(disk.path), current)
        del current[base]
        overlay = overlays.at_layer(base, saved.layer)
        found[disk] = list(chains.walk(overlay, overlays.FORMAT, places))[1:]
    sources = tuple(Source(disk, stopped.unlocked(disk, chain)) for disk, chain in found.items())
    instant = Instant(sources, "", saved.is_quiesced, domain.render(root))
    firmware = partial(machine.saved_firmware, saved.name)
    return Original(root, found, lambda: nullcontext(instant), firmware)


def _own_disks(vm: Vm, root: domain.Element) -> list[Disk]:
    shared = root.xpath("devices/disk[shareable]/target/@dev")
    disks = [disk for disk in format_libvirt.disks(root) if disk.target not in shared]
    for disk in disks:
        if disk.is_encrypted or not disk.path:
            kind = "encrypted" if disk.is_encrypted else "neither a file nor a device"
            hint = "see docs/how-to/restore-vm.md#clone-a-vm"
            raise Refused(f"cannot clone {vm.name}: its disk {disk.target} is {kind}", hint=hint)
    if not disks:
        hint = "copy its entry in the pillar instead"
        raise Refused(f"{vm.name} has no disk of its own to clone", hint=hint)
    return disks

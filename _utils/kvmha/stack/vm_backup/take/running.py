"""Point-in-time export of a running VM's disks, with libvirt's backup API. See ADR 53.

QEMU saves data that the guest overwrites in scratch files in the VM's folder, and never accesses
the backup directory. A checkpoint is defined in libvirt only for as long as a call needs it.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator
from contextlib import contextmanager, suppress
from dataclasses import replace
from pathlib import Path

from kvmha.core import files
from kvmha.core.errors import CommandFailed, KvmhaError
from kvmha.core.wait import eventually
from kvmha.model.cluster import xml_path
from kvmha.model.vms import Vm
from kvmha.stack.node_calls import NodeContext
from kvmha.stack.vm_backup.format_records import SCRATCH, Manifest
from kvmha.stack.vm_backup.store import store
from kvmha.stack.vm_backup.take import format_libvirt, images
from kvmha.stack.vm_backup.take.format_libvirt import Disk
from kvmha.stack.vm_backup.take.images import Instant, Source
from kvmha.stack.vm_backup.transfer.nbd import over_nbd
from kvmha.stack.vms.actions import bitmaps
from kvmha.stack.vms.domain import format as domain
from kvmha.stack.vms.domain.overlays import target_of
from kvmha.stack.vms.libvirt import freezes
from kvmha.stack.vms.libvirt.client import Libvirt

# libvirt has a private folder for each domain here; AppArmor and SELinux let QEMU listen in it.
PRIVATE = Path("/var/lib/libvirt/qemu")
_SOCKET = "kvmha.nbd"
_QCOW2_V3 = b"QFI\xfb\0\0\0\3"  # earlier versions cannot keep bitmaps


class Running:
    """Exports the disks of a VM that runs on this node, for a backup or a clone.

    The caller must hold the VM's lock, except for ``abort``.
    """

    def __init__(self, here: NodeContext, vm: Vm) -> None:
        self._here, self._vm, self._name = here, vm, vm.name
        self._virsh = Libvirt(here.runner, here.uri).run
        self._bitmaps = bitmaps.Bitmaps(here.runner, here.uri, vm.name)
        self._freezer = freezes.Freezer(here.runner, here.uri, vm.name)
        self.scratch = Path(here.cluster.folder_of(vm), SCRATCH)
        self._frozen = self.scratch / "frozen"  # exists while the guest may be frozen

    def is_active(self) -> bool:
        """Return True if the VM is running or paused on this node."""
        found = Libvirt(self._here.runner, self._here.uri).domains().get(self._name)
        return found is not None and found.active

    def xml(self) -> domain.Element:
        """Return the live domain XML."""
        return domain.parse(self._virsh("dumpxml", self._name))

    @contextmanager
    def exported(self, name: str = "", previous: Manifest | None = None) -> Iterator[Instant]:
        """Export the disks over NBD for the backup ``name``, with their changes since ``previous``.

        Without a name, no dirty bitmap is created, so the next backup is not affected.
        """
        root, new, old = self.xml(), f"{bitmaps.PREFIX}{name}", previous.bitmap if previous else ""
        disks, socket = format_libvirt.disks(root), self._socket(root)
        tracked = [disk.target for disk in disks if name and _can_track(disk)]
        known = [
            disk.target for disk in disks if previous and previous.tracks(disk.target, disk.path)
        ]
        if tracked:
            self._remember(new)
        files.make_folder(self.scratch, mode=0o711)
        try:
            known = known if known and self._bitmaps.define_if_intact(old, known) else []
            targets = [disk.target for disk in disks]
            backup = format_libvirt.backup(targets, socket, str(self.scratch), old, known)
            checkpoints = [bitmaps.checkpoint(new, tracked)] if tracked else []
            xml, freeze = self.xml_with(disks), self._begin(root, [backup, *checkpoints])
            sources = []
            for disk in disks:
                source = Source(disk, over_nbd(socket, disk.target))
                if disk.target in known:
                    marked = images.marked(self._here.runner, source.image, f"backup-{disk.target}")
                    source = replace(source, changes=marked)
                sources.append(replace(source, is_tracked=disk.target in tracked))
            bitmap = new if tracked else ""
            yield Instant(tuple(sources), bitmap, freeze.is_quiesced, xml, freeze.error)
            # Once the job has ended, the last reads may have seen later writes.
            if not self.is_exporting():
                raise KvmhaError(f"libvirt has ended the backup of {self._name} early")
        finally:
            self.clean_up()

    def abort(self) -> None:
        """Abort kvmha's backup job on the VM, if there is one; its NBD clients get an error."""
        if self.is_exporting():
            with suppress(CommandFailed):  # somebody else may be faster
                self._virsh("domjobabort", self._name)
            still = f"libvirt still exports the disks of {self._name}"
            eventually(lambda: still if self.is_exporting() else "", timeout=60, interval=0.05)

    def clean_up(self) -> None:
        """Remove the remains of a backup in libvirt, in the guest and in the VM's folder."""
        if self.is_active():
            if self._frozen.exists():
                self._freezer.thaw()
            self.abort()
            for name in self._virsh("checkpoint-list", self._name, "--name").split():
                if name.startswith(bitmaps.PREFIX):
                    self._bitmaps.forget(name)
        files.remove_folder(self.scratch)

    def drop_bitmaps(self, keep: str) -> None:
        """Remove kvmha's dirty bitmaps except ``keep``. A failed removal is retried next time."""
        history = store.history(self._here.cluster, self._vm)
        if others := [bitmap for bitmap in history.bitmaps if bitmap != keep]:
            root = self.xml()
            targets = [it.target for it in format_libvirt.disks(root) if it.format == "qcow2"]
            disks = [it for it in root.xpath("devices/disk") if target_of(it) in targets]
            gone = {name for name in others if all(self._bitmaps.drop(name, it) for it in disks)}
            left = tuple(bitmap for bitmap in history.bitmaps if bitmap not in gone)
            store.write_history(self._here.cluster, self._vm, replace(history, bitmaps=left))

    def _remember(self, bitmap: str) -> None:
        """Record ``bitmap`` in the history before it is created: libvirt cannot list bitmaps."""
        history = store.history(self._here.cluster, self._vm)
        noted = (*history.bitmaps, bitmap)
        store.write_history(self._here.cluster, self._vm, replace(history, bitmaps=noted))

    def xml_with(self, disks: Collection[Disk]) -> str:
        """Return the stored domain XML if it has exactly ``disks``, and else the running one."""
        path = xml_path(self._here.cluster, self._vm)
        stored = files.read(path) or ""
        if set(format_libvirt.disks(domain.parse(stored, where=path))) == set(disks):
            return stored
        return self._virsh("dumpxml", self._name, "--inactive", "--migratable")

    def _begin(self, root: domain.Element, documents: list[str]) -> freezes.Freeze:
        """Begin the export, with the guest's filesystems frozen if possible."""
        if freeze := not freezes.why_not(self._vm, root):
            files.write(self._frozen, "")
        try:
            outcome = self._freezer.run(["backup-begin"], documents, freeze=freeze)
        except CommandFailed as error:
            text = f"libvirt does not export the disks of {self._name}: {error.output}"
            hint = f"on {self._here.node}: virsh domjobinfo {self._name}"
            raise KvmhaError(text, hint=hint) from None
        if outcome.is_thawed:
            files.remove(self._frozen)
        return outcome

    def is_exporting(self) -> bool:
        """Return True if kvmha's backup job is active on the VM; another tool's does not count."""
        try:
            return f"/{_SOCKET}" in self._virsh("backup-dumpxml", self._name)
        except CommandFailed as error:
            if "no domain backup job" in error.output or not self.is_active():
                return False
            raise

    def _socket(self, root: domain.Element) -> str:
        for folder in PRIVATE.glob(f"domain-{root.get('id')}-{self._name[:1]}*"):
            if self._name.startswith(folder.name.split("-", 2)[2]):  # libvirt cuts long names
                return str(folder / _SOCKET)
        raise KvmhaError(f"libvirt has no directory for {self._name} in {PRIVATE}")


def _can_track(disk: Disk) -> bool:
    if disk.format != "qcow2" or not disk.path:
        return False
    with Path(disk.path).open("rb") as stream:
        return stream.read(len(_QCOW2_V3)) == _QCOW2_V3

"""Gives the snapshot commands access to one VM: its XML, its list of snapshots and its state."""

from __future__ import annotations

from pathlib import Path

from kvmha.core import files
from kvmha.core.errors import Refused
from kvmha.core.immutable import immutable
from kvmha.core.names import vm_resource
from kvmha.core.plan import DEPLOY
from kvmha.core.runner import Runner
from kvmha.model.cluster import ClusterSpec, xml_path
from kvmha.model.vms import Vm
from kvmha.stack.pacemaker import pacemaker
from kvmha.stack.pacemaker.cib import document as cib
from kvmha.stack.resources import retries
from kvmha.stack.vms.actions.snapshots.guest import Guest
from kvmha.stack.vms.domain import format as domain_format
from kvmha.stack.vms.domain import overlays
from kvmha.stack.vms.domain.desired_firmware import store_path
from kvmha.stack.vms.domain.format import Element
from kvmha.stack.vms.files import catalogues, layers
from kvmha.stack.vms.files.firmware_state import FirmwareState
from kvmha.stack.vms.files.format_catalogue import Catalogue
from kvmha.stack.vms.files.tasks.tasks import Task

_ROLE = "configuration//primitive[@id=$id]/meta_attributes/nvpair[@name='target-role']/@value"
_XML, _NVRAM, _TPM = "domain.xml", "nvram", "tpm/*/*.permall"
SAVED, DRAFT = ".snapshots", ".snapshots.xml"  # in the VM's folder


@immutable
class Machine:
    """One VM as the snapshot commands access it: its files, its XML and its running guest.

    ``task`` tracks a long-running job, and lets the user cancel it. It must be set for merging
    overlays, which can take hours.
    """

    runner: Runner
    cluster: ClusterSpec
    vm: Vm
    guest: Guest
    task: Task | None = None

    @property
    def folder(self) -> Path:
        """The VM's folder."""
        return Path(self.cluster.folder_of(self.vm))

    def catalogue(self) -> Catalogue:
        """Return the VM's snapshots."""
        return catalogues.read(self.cluster, self.vm)

    def record(self, catalogue: Catalogue) -> None:
        """Write ``catalogue`` as the VM's list of snapshots."""
        catalogues.write(self.cluster, self.vm, catalogue)

    def stored(self) -> Element:
        """Return the XML from which the VM starts."""
        path = xml_path(self.cluster, self.vm)
        if (text := files.read(path)) is None:
            raise Refused(f"{path} does not exist", hint=DEPLOY)
        return domain_format.parse(text, where=path)

    def draft(self, root: Element) -> None:
        """Write the XML to a draft file, which ``store`` then only has to rename.

        Call this before pausing the guest. If the filesystem is full, the write then fails while
        the guest still runs.
        """
        if files.read(self._draft) != (text := domain_format.render(root)):
            files.write(self._draft, text, mode=0o600)

    def store(self, root: Element) -> None:
        """Make ``root`` the XML from which the VM starts."""
        self.draft(root)
        files.rename(self._draft, xml_path(self.cluster, self.vm))

    def running(self) -> Element | None:
        """Return the live XML if the VM runs on this node, or None if it is stopped.

        Raises Refused if it runs elsewhere, or if Pacemaker could start it.
        """
        if (root := self.guest.root()) is not None:
            return root
        name = self.vm.name
        instances = retries.instances(pacemaker.status(self.runner), vm_resource(name))
        if not instances or any(item["active"] for item in instances) or not self.is_kept_stopped():
            hint = f"if it has moved, repeat the command; else salt-run kvmha.stop_vm {name}"
            raise Refused(f"{name} is neither running on this node nor stopped", hint=hint)
        return None

    def is_kept_stopped(self) -> bool:
        """Return True if the VM's resource has ``target-role=Stopped``."""
        root = cib.parse(pacemaker.require_cib(self.runner))
        return {role.lower() for role in root.xpath(_ROLE, id=self.vm.resource)} == {"stopped"}

    def chain(self, disk: Element) -> list[layers.Layer]:
        """Return the backing chain of ``disk``, from the top to its base."""
        return layers.chain(self.runner, overlays.file_of(disk), overlays.format_of(disk))

    def save(self, name: str, root: Element, running: Element | None) -> None:
        """Save the XML ``root``, the UEFI variables and the TPM state for snapshot ``name``."""
        saved = self._saved / name
        files.make_folder(saved, mode=0o700)
        files.write(saved / _XML, domain_format.render(root), mode=0o600)
        if Path(nvram := store_path(root if running is None else running)).is_file():
            files.copy(nvram, saved / _NVRAM, mode=0o600)
        for path in self.folder.glob(_TPM):  # swtpm replaces each as a whole
            files.copy(path, saved / path.relative_to(self.folder), mode=0o600)
        for folder in (self._saved, self.folder):
            files.sync(folder)

    def saved_xml(self, name: str) -> Element:
        """Return the domain XML saved with the snapshot ``name``."""
        path = self._saved / name / _XML
        if (text := files.read(path)) is None:
            raise Refused(f"the snapshot {name} is damaged: {path} does not exist")
        return domain_format.parse(text, where=str(path))

    def saved_firmware(self, name: str) -> FirmwareState:
        """Return the UEFI variables and the TPM state saved with the snapshot ``name``."""
        return FirmwareState.read(self._saved / name, self._saved / name / _NVRAM)

    def restore_firmware(self, name: str, root: Element) -> None:
        """Restore the UEFI variables and TPM state of snapshot ``name`` to domain ``root``."""
        saved = self._saved / name
        places = {path: self.folder / path.relative_to(saved) for path in saved.glob(_TPM)}
        if (saved / _NVRAM).exists() and store_path(root):
            places[saved / _NVRAM] = Path(store_path(root))
        for source, path in places.items():
            files.copy(source, path, mode=None if path.exists() else 0o600)

    def sweep(self, catalogue: Catalogue) -> None:
        """Delete the files that neither the VM nor a snapshot of ``catalogue`` needs."""
        kept = {0, *(saved.layer for saved in catalogue.snapshots)}
        for base, disk in overlays.disks(self.stored()).items():
            used = {layer.path for layer in self.chain(disk)}
            for path in layers.existing(base):
                if path not in used and overlays.layer_of(path) not in kept:
                    files.remove(path)
        for folder in self._saved.glob("*"):
            if not catalogue.find(folder.name):
                files.remove_folder(folder)
        if not catalogue.snapshots:
            files.remove_folder(self._saved)
        files.remove(self._draft)

    @property
    def _saved(self) -> Path:
        return self.folder / SAVED

    @property
    def _draft(self) -> Path:
        return self.folder / DRAFT

"""A node's view of the VMs that may be adopted."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path
from typing import Any

from kvmha.core import files, secrets
from kvmha.core.errors import KvmhaError
from kvmha.core.names import vm_resource
from kvmha.model.storage import Filesystem
from kvmha.operations.vm.adoption import desired, local_domain
from kvmha.operations.vm.adoption.copies import in_use, switched
from kvmha.operations.vm.adoption.desired import Observed
from kvmha.operations.vm.adoption.originals import Originals
from kvmha.operations.vm.adoption.transfer import Transfer
from kvmha.stack.host import host
from kvmha.stack.node_calls import NodeContext, looks
from kvmha.stack.resources import retries
from kvmha.stack.resources.domain_names import adopted
from kvmha.stack.resources.domains import PAGE
from kvmha.stack.resources.retry_status import status_and_limits
from kvmha.stack.storage import answers
from kvmha.stack.vms.actions.firmware import firmware
from kvmha.stack.vms.domain import format as domain
from kvmha.stack.vms.domain.pillar_entry import list_parts
from kvmha.stack.vms.files.pending_adoption import RECORD
from kvmha.stack.vms.files.tasks.lock import refuse_busy
from kvmha.stack.vms.libvirt.client import Libvirt


@looks
def observe(here: NodeContext, vm: str, filesystem: str = "") -> Observed:
    """Return the state of ``vm`` in libvirt and in the cluster.

    ``filesystem`` names the cluster filesystem to which its local disks would be copied.
    """
    if "/" in vm:
        raise KvmhaError(f"{vm} is not a valid VM name", hint="see: virsh list --all")
    for other in (key for key, name in adopted(host.cib()).items() if name == vm):
        raise KvmhaError(f"{vm} is already in the cluster as {other}", hint=f"see {PAGE}")
    return _View(here, filesystem).of(vm)


@looks
def outside(here: NodeContext, filesystem: str = "") -> dict[str, Observed]:
    """Return the adoption facts for each domain of this host that the cluster does not manage."""
    if not Libvirt.is_installed():
        return {}
    view, foreign = _View(here, filesystem), set(adopted(host.cib()).values())
    names = (it for it in Libvirt(here.runner).domains() if not it.startswith("proof@"))
    return {vm: view.of(vm) for vm in names if vm not in foreign and not view.manages(vm)}


@looks
def list_reachable(here: NodeContext, paths: Sequence[str]) -> desired.Reach:
    """Return facts about ``paths`` on this node, and the firmware packages that it lacks.

    Only the permitted locations for disks and firmware are inspected.
    """
    packages = here.minion.platform.optional
    lacks = {it: tuple(packages[it]) for it in firmware.missing_features()}
    return desired.Reach(local_domain.facts(here.runner, here.cluster, paths), lacks)


class _View:
    def __init__(self, here: NodeContext, filesystem: str) -> None:
        self._here, self._filesystem = here, filesystem
        self._originals = Originals(here.runner, here.cluster)
        self._status: dict[str, Any] = status_and_limits(here.runner)
        self._resources = {
            item["id"]: "managed" if item.get("managed", True) else "unmanaged"
            for item in self._status.get("resources", ())
        }
        filesystems = here.cluster.storage.filesystems
        self._mounted = [it for it in filesystems if host.type_at(it.mount) == it.type]
        for mounted in self._mounted:
            answers.before_reading(here.cluster, mounted)

    def manages(self, vm: str) -> bool:
        is_here = self._here.node in retries.hosts(self._status, vm_resource(vm))
        return is_here and self._resources.get(vm_resource(vm)) == "managed"

    def of(self, vm: str) -> Observed:
        texts = {it.name: files.read(f"{it.mount}/{vm}/{vm}.xml") for it in self._mounted}
        observed = replace(
            local_domain.observe(self._here.runner, vm),
            placed={
                name: desired.harmless(secrets.without_passwords(text))
                for name, text in texts.items()
                if text
            },
            resource=self._resources.get(vm_resource(vm), ""),
            hosts=tuple(retries.hosts(self._status, vm_resource(vm))),
        )
        if not observed.xml or (self.manages(vm) and not observed.persistent):
            return observed
        try:
            return self._with_copies(vm, observed)
        except KvmhaError as error:
            return replace(observed, obstacles=(str(error),))

    def _with_copies(self, vm: str, observed: Observed) -> Observed:
        root = domain.parse(observed.xml)
        folder = f"{self._home(vm, root).mount}/{vm}"
        transfer = Transfer(self._here.runner, folder)
        begun = record.copies if (record := transfer.begun()) else ()
        current = domain.parse(observed.running) if observed.running else root
        copies = tuple(self._originals.copies(current, folder))
        try:
            refuse_busy(folder)
            obstacles = tuple(self._originals.obstacles(vm, copies, begun))
        except KvmhaError as error:
            obstacles = (str(error),)
        if begun:
            observed = replace(observed, xml=domain.render(switched(root, in_use(current, begun))))
            if transfer.has_never_run():
                observed = replace(observed, state=desired.OFF[0], running="")
        return replace(observed, copies=copies, is_unfinished=bool(begun), obstacles=obstacles)

    def _home(self, vm: str, root: domain.Element) -> Filesystem:
        """Choose the filesystem for the disk copies; an interrupted run's choice comes first."""
        spec, paths = self._here.cluster, [part.path for part in list_parts(root)]
        every = spec.storage.filesystems
        choices = (
            *(it for it in self._mounted if Path(it.mount, vm, RECORD).exists()),
            *(spec.filesystem_of(entry) for entry in spec.vms if entry.name == vm),
            *(it for it in every if it.name == self._filesystem),
            *(it for it in every for path in paths if path.startswith(f"{it.mount}/")),
        )
        return next(filter(None, choices), every[0])

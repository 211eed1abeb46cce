"""Detects VMs in the pillar that libvirt already has, but kvmha has not adopted yet.

Without this check, a deployment would create such a VM a second time, with other disks.
"""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

from kvmha.core import files
from kvmha.core.errors import Refused
from kvmha.model.cluster import ClusterSpec
from kvmha.model.vms import Vm
from kvmha.stack.disks.disk_sources import sources
from kvmha.stack.host import homes
from kvmha.stack.vms.domain import format as domain
from kvmha.stack.vms.domain.overlays import base_of

DEFINITIONS = Path("/etc/libvirt/qemu")
_SOURCES = "devices/disk[not(readonly)]/source/@*[name()='file' or name()='dev' or name()='volume']"
RECORD = ".adopting.json"  # in the VM's folder, while its files may be incomplete


def problems(spec: ClusterSpec) -> Iterator[str]:
    """Yield a message for each new VM of the pillar that libvirt defines here with other disks."""
    defined = {path.stem for path in DEFINITIONS.glob("*.xml")}
    for vm in (vm for vm in spec.vms if vm.name in defined):
        if refusal := _of_definition(spec, vm):
            yield str(refusal)


def refuse(spec: ClusterSpec, vm: Vm) -> None:
    """Raise Refused if libvirt defines ``vm`` with other disks, or its adoption was interrupted."""
    if Path(spec.folder_of(vm), RECORD).exists():
        raise _refusal(vm, f"the adoption of {vm.name} was interrupted during its copy")
    if refusal := _of_definition(spec, vm):
        raise refusal


def _of_definition(spec: ClusterSpec, vm: Vm) -> Refused | None:
    path = DEFINITIONS / f"{vm.name}.xml"
    if not any(DEFINITIONS.glob(path.name)) or vm.name in homes.configured():
        return None
    listed = {Path(it.path).resolve() for it in sources(spec) if it.vm == vm.name}
    for disk in domain.parse(files.read(path) or "", where=str(path)).xpath(_SOURCES):
        if Path(base_of(disk)).resolve() not in listed:
            return _refusal(vm, f"libvirt has a VM {vm.name} already, with the disk {disk}")
    return None


def _refusal(vm: Vm, text: str) -> Refused:
    return Refused(text, hint=f"adopt it first: salt-run kvmha.adopt_vm {vm.name} test=True")

"""Removing a seed that has left the pillar: docs/adr/0044-the-seed-is-a-virtio-disk.md.

Only the node that runs the VM knows when the guest has let go of the file. Without it, a VM that
still has it could not migrate.
"""

from __future__ import annotations

from pathlib import Path

from kvmha.core import files, xml_text
from kvmha.core.errors import CommandFailed, KvmhaError, TimedOut
from kvmha.core.plan import DEPLOY, Action, Change, Disruption, Plan, restart_command
from kvmha.core.runner import Runner
from kvmha.core.wait import eventually
from kvmha.spec.cluster import ClusterSpec
from kvmha.vms import system_disks as vm_disks
from kvmha.vms.domain import format as domain
from kvmha.vms.domain.desired import build, xml_path
from kvmha.vms.domain.desired_disks import seed_drives, seed_path
from kvmha.vms.libvirt.desired import RUNNING
from kvmha.vms.libvirt.system_client import Libvirt
from kvmha.vms.schema import Vm
from kvmha.vms.system_lock import is_blocked

_RELEASE_SECONDS = 30


def plan(spec: ClusterSpec) -> Plan:
    """Return the seeds to take from the VMs that run here, and to delete."""
    return Plan(
        tuple(
            Change(Action.DELETE, f"domain:{vm.name}:seed", "a seed", None, Disruption.RELOAD)
            for vm in _with_former_seed(spec)
        )
    )


def apply(runner: Runner, spec: ClusterSpec) -> None:
    """Do what ``plan`` says. Raises KvmhaError, and keeps the file, while a VM needs it."""
    for vm in _with_former_seed(spec):
        with vm_disks.alone(spec, vm):
            path = xml_path(spec, vm)
            if seed_drives(domain.parse(files.read(path) or "", where=path), spec, vm):
                text = f"cannot delete the seed of {vm.name}: {path} still names it"
                raise KvmhaError(text, hint=DEPLOY)
            _take_out(Libvirt(runner), spec, vm)
            vm_disks.write_seed(runner, spec, vm, {})


def _with_former_seed(spec: ClusterSpec) -> list[Vm]:
    return [
        vm
        for vm in spec.vms
        if Path(RUNNING, f"{vm.name}.xml").exists()
        and vm_disks.written_seed(spec, vm)
        and not seed_drives(build(spec, vm), spec, vm)
        and not is_blocked(spec.folder_of(vm))
    ]


def _take_out(libvirt: Libvirt, spec: ClusterSpec, vm: Vm) -> None:
    def drives() -> list[domain.Element]:
        return seed_drives(domain.parse(libvirt.xml(vm.name)), spec, vm)

    try:
        for drive in drives():
            is_cdrom = drive.get("device") == "cdrom"
            for part in drive.xpath("source | backingStore") if is_cdrom else ():
                drive.remove(part)  # attaching an empty drive in its place ejects the medium
            verb = "attach-device" if is_cdrom else "detach-device"
            libvirt.change(vm.name, verb, xml=xml_text.text_of(drive))
        eventually(lambda: "the guest holds it" if drives() else "", timeout=_RELEASE_SECONDS)
    except (CommandFailed, TimedOut) as error:
        raise KvmhaError(
            f"{vm.name} has not released {seed_path(spec, vm)}, so the file stays: {error.message}",
            hint=f"repeat the command; if it fails again, first run {restart_command(vm.name)}",
        ) from None

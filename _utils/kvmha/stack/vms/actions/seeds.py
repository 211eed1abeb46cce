"""Removes the cloud-init seed from a running VM.

Only the node that runs the VM knows when the guest has released the file. If it were deleted
earlier, the VM could not migrate.
"""

from __future__ import annotations

from pathlib import Path

from kvmha.core import files, xml_text
from kvmha.core.errors import CommandFailed, KvmhaError, TimedOut
from kvmha.core.plan import DEPLOY, Action, Change, Disruption, Plan, restart_command
from kvmha.core.runner import Runner
from kvmha.core.wait import eventually
from kvmha.model.cluster import ClusterSpec, xml_path
from kvmha.model.vms import Vm
from kvmha.stack.vms.domain import format as domain
from kvmha.stack.vms.domain.desired import build
from kvmha.stack.vms.domain.desired_disks import SEED, seed_drives, seed_path
from kvmha.stack.vms.domain.merge import owned
from kvmha.stack.vms.domain.overlays import target_of
from kvmha.stack.vms.files import vm_disks
from kvmha.stack.vms.files.tasks.lock import is_blocked
from kvmha.stack.vms.libvirt.client import Libvirt
from kvmha.stack.vms.libvirt.desired import RUNNING

_RELEASE_SECONDS = 30


def plan(spec: ClusterSpec) -> Plan:
    """Plan to detach and delete the cloud-init seeds that this node's VMs no longer need."""
    return Plan(
        tuple(
            Change(Action.DELETE, f"domain:{vm.name}:seed", "a seed", None, Disruption.RELOAD)
            for vm in _with_former_seed(spec)
        )
    )


def apply(runner: Runner, spec: ClusterSpec) -> None:
    """Detach and delete the unneeded seeds. Raises KvmhaError, and keeps a seed that is in use."""
    for vm in _with_former_seed(spec):
        with vm_disks.alone(spec, vm):
            path = xml_path(spec, vm)
            if seed_drives(domain.parse(files.read(path) or "", where=path), spec, vm):
                text = f"cannot delete the seed of {vm.name}: {path} still names it"
                raise KvmhaError(text, hint=DEPLOY)
            _detach(Libvirt(runner), vm, seed_path(spec, vm))
            vm_disks.write_seed(runner, spec, vm, {})


def exchange(
    libvirt: Libvirt, spec: ClusterSpec, vm: Vm, former: str, stored: domain.Element
) -> None:
    """Detach the seed in the VM's ``former`` folder, and attach the one in the XML ``stored``."""
    _detach(libvirt, vm, f"{former}/{SEED}")
    running = domain.parse(libvirt.xml(vm.name))
    for drive in [] if seed_drives(running, spec, vm) else seed_drives(stored, spec, vm):
        if f"disk[{target_of(drive)}]" in owned(running):  # else it waits for the next start
            libvirt.change(vm.name, "attach-device", xml=xml_text.text_of(drive))


def _with_former_seed(spec: ClusterSpec) -> list[Vm]:
    return [
        vm
        for vm in spec.vms
        if Path(RUNNING, f"{vm.name}.xml").exists()
        and vm_disks.written_seed(spec, vm)
        and not seed_drives(build(spec, vm), spec, vm)
        and not is_blocked(spec.folder_of(vm))
    ]


def _detach(libvirt: Libvirt, vm: Vm, path: str) -> None:
    def drives() -> list[domain.Element]:
        root = domain.parse(libvirt.xml(vm.name))
        return list(root.xpath("devices/disk[source/@file=$path]", path=path))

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
            f"{vm.name} has not released {path}, so the file stays: {error.message}",
            hint=f"repeat the command; if it fails again, first run {restart_command(vm.name)}",
        ) from None

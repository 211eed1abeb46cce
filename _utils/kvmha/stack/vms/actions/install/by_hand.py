"""Prepares a new VM for a manual installation, during which Pacemaker already runs the VM."""

from __future__ import annotations

from collections.abc import Callable

from kvmha.core.errors import Refused
from kvmha.core.runner import Runner
from kvmha.model.cluster import ClusterSpec
from kvmha.model.vms import Vm
from kvmha.stack.vms.actions import cdrom_boot
from kvmha.stack.vms.actions.install.install import copy_medium, require_medium
from kvmha.stack.vms.actions.suspension import LONGEST_SECONDS
from kvmha.stack.vms.domain import desired_cdrom as cdrom
from kvmha.stack.vms.domain import format as domain
from kvmha.stack.vms.domain.cdrom_places import is_within, mounts
from kvmha.stack.vms.domain.desired import Observed
from kvmha.stack.vms.domain.desired_disks import block_disks, installs, unwritten
from kvmha.stack.vms.files import images


def copy_path(spec: ClusterSpec, vm: Vm) -> str:
    """Return the path to which ``install.iso`` is copied if other hosts could not read it."""
    return f"{spec.folder_of(vm)}/install.iso"


def is_due(vm: Vm, observed: Observed) -> bool:
    """Return True if ``vm`` is installed by hand, and ``install.iso`` has yet to be inserted."""
    return vm.install.is_by_hand and installs(vm, observed.disks, files=bool(observed.images))


def with_installer(spec: ClusterSpec, vm: Vm, xml: str, fetch: Callable[[str], str]) -> str:
    """Return the domain ``xml`` with ``install.iso`` in its drive."""
    root, path = domain.parse(xml), vm.install.iso
    if cdrom.drive_of(root) is None:
        raise Refused(f"{vm.name} has no CD drive", hint="set cdrom instead of install.iso")
    if is_within(path, mounts(spec, vm)):
        require_medium(path)
    else:
        path = copy_path(spec, vm)
        copy_medium(fetch(vm.install.iso), path)
    if vm.install.checksum:
        images.verify(path, vm.install.checksum)
    cdrom.override(root, path)
    return domain.render(root)


def prepare(runner: Runner, spec: ClusterSpec, vm: Vm, observed: Observed, xml: str) -> list[str]:
    """Make a VM with a CD and no operating system boot its installer; return advice lines."""
    has_system = vm.install.is_unattended or any(it.source or it.existing for it in vm.disks[:1])
    if not is_due(vm, observed) and (has_system or not vm.cdrom or observed.xml is not None):
        return []
    # Unless the VM is blank, its boot order decides.
    is_blank = is_due(vm, observed) or _has_only_new_disks(vm, observed)
    if is_blank and cdrom_boot.is_possible(root := domain.parse(xml)):
        cdrom_boot.request(spec, vm, root, LONGEST_SECONDS)
    cdrom_boot.suspend_checks(runner, vm)
    return cdrom_boot.advice(vm)


def _has_only_new_disks(vm: Vm, observed: Observed) -> bool:
    """Return True if all disks of ``vm`` are new, so that booting a CD cannot destroy data.

    A CD may install without asking, and overwrite any disk.
    """
    are_blocks_new = unwritten(vm, observed.disks) == block_disks(vm)
    return bool(vm.disks) and not observed.images and are_blocks_new

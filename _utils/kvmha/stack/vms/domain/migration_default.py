"""Sets the default of ``migrate``: true for each VM whose pillar settings allow live migration.

A VM that does not migrate restarts whenever its host is emptied. The pillar alone decides, because
master, nodes and timers must agree before any host has libvirt. The default is resolved after
validation, so it makes no pillar invalid. Old and new VMs get the same default: otherwise two equal
entries would behave differently.
"""

from __future__ import annotations

from dataclasses import replace
from typing import Any

from kvmha.core.errors import KvmhaError
from kvmha.model.cluster import ClusterSpec
from kvmha.model.vms import Vm
from kvmha.model.vms.migration import AGENT_USER
from kvmha.model.volumes import lookup
from kvmha.stack.resources.overlay import flatten
from kvmha.stack.vms.domain import migration_blockers
from kvmha.stack.vms.domain.desired_xml import encode

_WRITABLE = "devices/disk[not(readonly or @device='cdrom')]"
_PLAIN_TPM = "backend[@type='emulator'][not(source or encryption)]"
# Caches: qemuMigrationSrcIsSafe in libvirt's qemu_migration.c.
_UP_TO_HOSTS = {
    "devices/hostdev": "a passed-through device",
    f"devices/tpm[not({_PLAIN_TPM})]": "a TPM with its own backend, source or secret",
    "cpu[@mode != 'custom']": "the CPU of its host",
    f"{_WRITABLE}/driver[@cache != 'none'][@cache != 'directsync']": "an unsafe cache mode",
    f"{_WRITABLE}[source][not(source/@file and driver/@cache)]": "a disk that hosts may not share",
}
_STATIC_LABEL = "seclabel[@type='static' or @type='none'][not(@model != 'selinux')]"


def resolved(spec: ClusterSpec) -> ClusterSpec:
    """Return the validated ``spec`` with ``migrate`` set to true or false for every VM.

    A VM with a TPM that migrates only by default is also put into ``restarting_vms``, the VMs that
    move by a stop and a start. ``migration_exceptions.on_this_host`` later corrects that set from
    the VM's domain XML.
    """
    unset = [vm for vm in spec.vms if vm.migrate is None and not _lack_of_transport(spec)]
    own = _configured_in_cib(spec)
    able = [vm for vm in unset if vm.resource not in own and not _own_obstacle(spec, vm)]
    live = frozenset(vm.name for vm in able)
    with_tpm = frozenset(vm.name for vm in able if _has_tpm(spec, vm))
    vms = tuple(replace(vm, migrate=vm.migrate or vm.name in live) for vm in spec.vms)
    return replace(
        spec, vms=vms, migrate_by_default=live, tpm_vms=with_tpm, restarting_vms=with_tpm
    )


def obstacle(spec: ClusterSpec, vm: Vm) -> str:
    """Return why ``vm`` does not migrate live, or an empty string if it does.

    ``spec`` must have passed through ``resolved``. For a VM in ``spec.tpm_vms``, the text names the
    software versions that its TPM needs to migrate, because only the hosts can check those.
    """
    if host := spec.only_host(vm):
        return f"it is pinned to {host}"
    if vm.name in spec.tpm_vms:
        return (
            f"its TPM migrates only if the hosts had {migration_blockers.TPM_NEEDS} at its creation"
        )
    if vm.migrate:
        return ""
    if vm.resource in _configured_in_cib(spec):
        return "allow-migrate under cib decides"
    return _own_obstacle(spec, vm) or _lack_of_transport(spec) or "it has migrate: false"


def needs_label(spec: ClusterSpec, vm: Vm) -> bool:
    """Return True if ``vm`` needs a static SELinux label to migrate, where SELinux confines VMs.

    Only the host itself knows whether SELinux does: see ``selinux.confines_vms``.
    """
    conf, root = spec.libvirt.qemu_conf, encode(vm.domain) if vm.domain else None
    is_confined = conf.get("security_default_confined", 1) or (vm.domain and vm.domain.seclabels)
    if not is_confined or conf.get("security_driver") in ("none", "apparmor"):
        return False
    if root is not None and has_fixed_label(root):
        return False
    used = (spec.filesystem_of(vm), *spec.filesystems_of_disks(vm))
    return any(
        item in used or any(path.startswith(f"{item.mount}/") for path in _files(root))
        for item in spec.storage.filesystems
        if item.shares_labels
    )


def has_fixed_label(root: Any) -> bool:
    """Return True if all hosts give the domain ``root`` the same SELinux label, or none."""
    return bool(root.xpath(_STATIC_LABEL))


def _files(root: Any) -> list[str]:
    return [] if root is None else list(root.xpath(f"{_WRITABLE}/source/@file"))


def _lack_of_transport(spec: ClusterSpec) -> str:
    """Return why kvmha cannot set up a migration transport, or an empty string if it can.

    The transport tcp opens a port without a password, which must never happen by default. It is
    therefore used only if a VM explicitly has ``migrate: true``.
    """
    migration = spec.libvirt.migration
    if len(spec.nodes) < 2:
        return "the cluster has one node"
    if "libvirt" in spec.as_found:
        return "libvirt is as_found"
    if migration.transport == "tcp":
        return "" if spec.moves else "the transport tcp needs migrate: true"
    is_usable = AGENT_USER.fullmatch(migration.user or "root")
    return "" if is_usable else "the resource agent cannot use libvirt.migration.user"


def _configured_in_cib(spec: ClusterSpec) -> set[str]:
    """Return the resources whose ``allow-migrate`` is set under the pillar key ``cib``."""
    return {
        resource.id
        for resource in flatten(spec.cib.resources)
        for meta in resource.meta
        if "allow-migrate" in (*meta.values, *(pair.name for pair in meta.pairs))
    }


def _has_tpm(spec: ClusterSpec, vm: Vm) -> bool:
    is_windows = (vm.os or spec.vm_defaults.os) == "windows"
    return is_windows or bool(vm.domain and encode(vm.domain).xpath("devices/tpm"))


def _own_obstacle(spec: ClusterSpec, vm: Vm) -> str:
    try:
        root = encode(vm.domain) if vm.domain else None
    except (KvmhaError, ValueError):  # reported where the domain is built
        return "its domain is invalid"
    if root is not None:
        doubts = [text for path, text in _UP_TO_HOSTS.items() if root.xpath(path)]
        if parts := migration_blockers.certain(root) or doubts:
            return f"it has {' and '.join(parts)}"
        if migration_blockers.is_up_to_qemu(root):
            return "it has a device or setting that QEMU may be unable to migrate"
    if vm.domain and vm.domain.whole and _has_tpm(spec, vm):
        return "it has a TPM, and domain.whole"
    return "" if _shares_storage(spec, vm, root) else "only one host at a time can use its storage"


def _shares_storage(spec: ClusterSpec, vm: Vm, root: Any) -> bool:
    """Return True if two hosts can use all storage of ``vm`` at once."""
    shared = [item for item in spec.storage.filesystems if item.is_shared]
    mounts = tuple(f"{item.mount}/" for item in shared)
    volumes = (lookup(spec, disk.volume) for disk in vm.disks)
    return (
        all(item in shared for item in (spec.filesystem_of(vm), *spec.filesystems_of_disks(vm)))
        and all(path.startswith(mounts) for path in _files(root))
        and all(volume.shared for volume in volumes if volume)
    )

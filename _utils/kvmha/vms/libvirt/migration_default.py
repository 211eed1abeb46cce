"""Which VMs migrate live without the key ``migrate``: those that the pillar shows to be able.

See docs/adr/0064-vms-migrate-by-default.md.
"""

from __future__ import annotations

from dataclasses import replace
from typing import Any

from kvmha.core.errors import KvmhaError
from kvmha.resources.overlay import flatten
from kvmha.spec.cluster import ClusterSpec
from kvmha.spec.volumes import lookup
from kvmha.vms.domain.desired_xml import encode
from kvmha.vms.libvirt import migration_blockers
from kvmha.vms.libvirt.schema_migration import AGENT_USER
from kvmha.vms.schema import Vm

_WRITABLE = "devices/disk[not(readonly or @device='cdrom')]"
# Caches: qemuMigrationSrcIsSafe in libvirt's qemu_migration.c.
_UP_TO_HOSTS = (
    "devices/tpm | cpu[@mode != 'custom']"
    f" | {_WRITABLE}/driver[@cache != 'none'][@cache != 'directsync']"
    f" | {_WRITABLE}[source][not(source/@file and driver/@cache)]"
)
_STATIC_LABEL = "seclabel[@type='static' or @type='none'][not(@model != 'selinux')]"


def resolved(spec: ClusterSpec) -> ClusterSpec:
    """Return the valid ``spec`` with a value for each ``migrate``."""
    unset = [vm for vm in spec.vms if vm.migrate is None] if _has_transport(spec) else []
    own = _configured_in_cib(spec)
    live = frozenset(vm.name for vm in unset if f"vm-{vm.name}" not in own and _is_able(spec, vm))
    vms = tuple(replace(vm, migrate=vm.migrate or vm.name in live) for vm in spec.vms)
    return replace(spec, vms=vms, migrate_by_default=live)


def needs_label(spec: ClusterSpec, vm: Vm) -> bool:
    """Return True if ``vm`` cannot migrate under SELinux without a label that the pillar lacks."""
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


def _has_transport(spec: ClusterSpec) -> bool:
    """Return True if kvmha may connect the hosts. No default opens a port without a password."""
    migration = spec.libvirt.migration
    if len(spec.nodes) < 2 or "libvirt" in spec.as_found:
        return False
    if migration.transport == "tcp":
        return spec.moves
    return bool(AGENT_USER.fullmatch(migration.user or "root"))


def _configured_in_cib(spec: ClusterSpec) -> set[str]:
    """Return the resources for which ``cib`` decides whether they migrate."""
    return {
        resource.id
        for resource in flatten(spec.cib.resources)
        for meta in resource.meta
        if "allow-migrate" in (*meta.values, *(pair.name for pair in meta.pairs))
    }


def _is_able(spec: ClusterSpec, vm: Vm) -> bool:
    has_tpm = (vm.os or spec.vm_defaults.os) == "windows"
    try:
        root = encode(vm.domain) if vm.domain else None
    except (KvmhaError, ValueError):  # reported where the domain is built
        return False
    is_bound = root is not None and (
        migration_blockers.certain(root)
        or migration_blockers.is_up_to_qemu(root)
        or root.xpath(_UP_TO_HOSTS)
    )
    return not has_tpm and not is_bound and _shares_storage(spec, vm, root)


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

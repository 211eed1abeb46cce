"""Finds the VMs whose domain XML rules out the live migration that they would get by default.

The causes are a TPM that is not set up for migration, and a dynamic SELinux label on GFS2. Only a
host can check these, because the pillar does not show them.
"""

from __future__ import annotations

from dataclasses import replace
from functools import partial

from kvmha.core import files
from kvmha.core.in_parallel import at_once
from kvmha.core.names import vm_resource
from kvmha.model.cluster import ClusterSpec
from kvmha.stack.host import host
from kvmha.stack.host.homes import wanted
from kvmha.stack.pacemaker.cib import document as cib
from kvmha.stack.vms.domain import format as domain
from kvmha.stack.vms.domain import tpm_migration
from kvmha.stack.vms.domain.migration_default import has_fixed_label, needs_label
from kvmha.stack.vms.libvirt import selinux

_LOOK_SECONDS = 10.0
_OWN_LABEL = "seclabel[not(@model != 'selinux')]"
_SETTING = "string(//primitive[@id=$id]/meta_attributes/nvpair[@name='allow-migrate']/@value)"


def on_this_host(spec: ClusterSpec) -> ClusterSpec:
    """Return ``spec`` with ``restarting_vms`` updated from the domain XMLs that this host reads.

    That set has the VMs whose TPM or SELinux label prevents live migration. ``spec`` must come from
    ``with_current_filesystems``.

    If a VM's XML cannot be read, ``allow-migrate`` of its Pacemaker resource is used. A new VM has
    neither, and is in the set only if it has a TPM: a static label will be added if needed, but
    whether the TPM can migrate is not known yet.
    """
    candidates = spec.migrate_by_default if selinux.is_enabled() else ()
    by_default = bool(candidates) and selinux.confines_vms(spec)
    looks = {}
    for vm in spec.vms:
        label = vm.name in candidates and needs_label(spec, wanted(spec, vm))
        if (tpm := vm.name in spec.tpm_vms) or label:
            path = f"{spec.folder_of(vm)}/{vm.name}.xml"
            confined = by_default or bool(vm.domain and vm.domain.seclabels)
            looks[vm.name] = partial(_restarts, path, label=label, confined=confined, tpm=tpm)
    if not looks and not spec.restarting_vms:
        return spec
    seen, unread = at_once(looks, _LOOK_SECONDS)
    if unread:
        root = cib.parse(host.cib() or cib.EMPTY)
        for name in unread:
            setting = root.xpath(_SETTING, id=vm_resource(name))
            seen[name] = setting == "false" if setting else name in spec.tpm_vms
    return replace(spec, restarting_vms=frozenset(filter(seen.get, seen)))


def _restarts(path: str, *, label: bool, confined: bool, tpm: bool) -> bool:
    root = domain.parse(files.read(path) or "", where=path)
    is_dynamic = (confined or bool(root.xpath(_OWN_LABEL))) and not has_fixed_label(root)
    return (label and is_dynamic) or (tpm and not tpm_migration.is_chosen(root))

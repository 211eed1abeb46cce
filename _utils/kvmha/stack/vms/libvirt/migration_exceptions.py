"""Exceptions to migration by default that only a host sees: a TPM, a dynamic label on GFS2."""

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
from kvmha.stack.vms.libvirt import selinux
from kvmha.stack.vms.libvirt.migration_default import has_fixed_label, needs_label

_LOOK_SECONDS = 10.0
_SETTING = "string(//primitive[@id=$id]/meta_attributes/nvpair[@name='allow-migrate']/@value)"


def on_this_host(spec: ClusterSpec) -> ClusterSpec:
    """Return the ``housed`` cluster with its ``restarting_vms``.

    A VM whose XML cannot be read keeps the setting of its resource. A new one will get a label, but
    its TPM is not decided yet.
    """
    confined = spec.migrate_by_default if selinux.is_enabled() else ()
    looks = {}
    for vm in spec.vms:
        label = vm.name in confined and needs_label(spec, wanted(spec, vm))
        if (tpm := vm.name in spec.tpm_vms) or label:
            path = f"{spec.folder_of(vm)}/{vm.name}.xml"
            looks[vm.name] = partial(_restarts, path, label=label, tpm=tpm)
    if not looks and not spec.restarting_vms:
        return spec
    seen, unread = at_once(looks, _LOOK_SECONDS)
    if unread:
        root = cib.parse(host.cib() or cib.EMPTY)
        for name in unread:
            setting = root.xpath(_SETTING, id=vm_resource(name))
            seen[name] = setting == "false" if setting else name in spec.tpm_vms
    return replace(spec, restarting_vms=frozenset(filter(seen.get, seen)))


def _restarts(path: str, *, label: bool, tpm: bool) -> bool:
    root = domain.parse(files.read(path) or "", where=path)
    return (label and not has_fixed_label(root)) or (tpm and not tpm_migration.is_chosen(root))

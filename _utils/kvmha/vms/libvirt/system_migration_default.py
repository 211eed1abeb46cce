"""The exception to migration by default that only a host can see: a dynamic label on GFS2."""

from __future__ import annotations

from dataclasses import replace
from functools import partial

from kvmha.core import files
from kvmha.core.in_parallel import at_once
from kvmha.host import system as host
from kvmha.host.system_homes import wanted
from kvmha.pacemaker.cib import document as cib
from kvmha.spec.cluster import ClusterSpec
from kvmha.vms.domain import format as domain
from kvmha.vms.libvirt import system_selinux as selinux
from kvmha.vms.libvirt.migration_default import has_fixed_label, needs_label

_LOOK_SECONDS = 10.0
_RESTARTING = "//primitive[meta_attributes/nvpair[@name='allow-migrate'][@value='false']]/@id"


def on_this_host(spec: ClusterSpec) -> ClusterSpec:
    """Return the ``housed`` cluster with its ``restarting_vms``. Reads nothing without SELinux.

    A VM whose XML cannot be read keeps the setting of its resource. A new one will get a label.
    """
    names = spec.migrate_by_default if selinux.is_enabled() else ()
    vms = [vm for vm in spec.vms if vm.name in names and needs_label(spec, wanted(spec, vm))]
    if not vms:
        return spec
    paths = {vm.name: f"{spec.folder_of(vm)}/{vm.name}.xml" for vm in vms}
    looks = {name: partial(_is_dynamic, path) for name, path in paths.items()}
    seen, unread = at_once(looks, _LOOK_SECONDS)
    if unread:
        before = cib.parse(host.cib() or cib.EMPTY).xpath(_RESTARTING)
        seen |= {name: f"vm-{name}" in before for name in unread}
    return replace(spec, restarting_vms=frozenset(filter(seen.get, seen)))


def _is_dynamic(path: str) -> bool:
    return not has_fixed_label(domain.parse(files.read(path) or "", where=path))

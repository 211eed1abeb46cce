"""The document for a deployment of some VMs: the deployed one, with their entries replaced."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping
from typing import Any

from kvmha.model.cluster import ClusterSpec
from kvmha.model.vms import Vm
from kvmha.stack.fencing.desired_fast_failover import is_expected
from kvmha.stack.host.desired_packages import features, uses_network_filters
from kvmha.stack.notifications.notifications import is_wanted
from kvmha.stack.pillar.document import OwnDocument, digest, texts_in
from kvmha.stack.vms.actions.firmware.desired import may_have

Document = Mapping[str, Any]

# They configure nothing, and only their current values may count.
_PERMISSIONS = ("allow", "consent", "vm_commands")


def entries(document: Document) -> dict[str, Any]:
    """Return the items of ``vms`` in a valid ``document`` by name, without a form's blank ones."""
    named = (it for it in document.get("vms") or () if it and it.get("name") not in ("", None))
    return {str(it["name"]).strip(): it for it in named}


def with_vms_of(deployed: Document, draft: Document, vms: Collection[str]) -> Document:
    """Return ``deployed`` with the permissions of ``draft``, and its entries for ``vms``.

    A VM that ``draft`` lacks is left out. If ``draft`` has no other edits, it is the result.
    """
    if without(deployed, vms) == without(draft, vms):
        return draft
    old, new = entries(deployed), entries(draft)
    names, drafted = [name for name in old if name in new or name not in vms], [*new]
    for added in (name for name in new if name in vms and name not in old):
        later = drafted[drafted.index(added) :]  # in another order, the digest would differ
        names.insert(next((names.index(it) for it in later if it in names), len(names)), added)
    listed = [new[name] if name in vms else old[name] for name in names]
    kept = {key: value for key, value in deployed.items() if key not in _PERMISSIONS}
    permissions = {key: draft[key] for key in _PERMISSIONS if key in draft}
    return OwnDocument(kept | permissions | {"vms": listed})


def without(document: Document, vms: Collection[str]) -> dict[str, Any]:
    """Return the part of ``document`` that a deployment of ``vms`` leaves as it is."""
    rest = {key: value for key, value in document.items() if key not in _PERMISSIONS}
    return rest | {"vms": {name: it for name, it in entries(document).items() if name not in vms}}


def other_edits(deployed: Document, draft: Document, vms: Collection[str]) -> list[str]:
    """Return the top-level keys and the other VMs in which ``draft`` differs from ``deployed``."""
    old, new = without(deployed, vms), without(draft, vms)
    before, after = old.pop("vms"), new.pop("vms")
    keys = (key for key in old | new if digest({key: old.get(key)}) != digest({key: new.get(key)}))
    return [*keys, *(f"VM {vm}" for vm in before | after if before.get(vm) != after.get(vm))]


def edits_naming(deployed: Document, draft: Document, vms: Collection[str]) -> Iterator[str]:
    """Yield a reason for each edited section, such as ``placement``, that names one of ``vms``."""
    old, new = without(deployed, vms), without(draft, vms)
    for key in (key for key in old | new if key not in ("vms", "drills", "validate")):
        named = {*texts_in([old.get(key), new.get(key)])}.intersection(vms)
        if named and old.get(key) != new.get(key):
            yield f"{key} names {', '.join(sorted(named))}, and has changes that are not deployed"


def other_meanings(cluster: ClusterSpec, draft: ClusterSpec, vms: Collection[str]) -> Iterator[str]:
    """Yield a reason for each of ``vms`` whose entry means something else in ``draft``."""

    def meaning(spec: ClusterSpec, vm: Vm) -> object:
        defaults = spec.vm_defaults
        return vm, spec.folder_of(vm), defaults.os, defaults.cpu, defaults.machine

    wanted = {vm.name: meaning(draft, vm) for vm in draft.vms if vm.name in vms}
    for vm in cluster.vms:
        if vm.name in wanted and meaning(cluster, vm) != wanted[vm.name]:
            yield f"{vm.name} depends on changes that are not deployed, such as of vm_defaults"


def needs_of_hosts(before: ClusterSpec, after: ClusterSpec, vms: Collection[str]) -> Iterator[str]:
    """Yield a reason for each need of ``vms`` that only a deployment of the cluster can meet."""
    names = ", ".join(vms)
    for what, is_needed in (
        ("live migration", lambda spec: spec.moves),
        ("network filters", uses_network_filters),
        ("kvmha's watcher", is_wanted),
    ):
        if is_needed(after) and not is_needed(before):
            yield f"the hosts are not yet set up for {what}, which {names} would need"
    if is_expected(before) != is_expected(after):
        yield f"the disks of {names} decide whether the cluster has the fast failover"
    for vm, place, _ in sorted(_block_disks(after) - _block_disks(before)):
        yield f"the hosts must prepare {place} for {vm}"
    known = {vm.name for vm in before.vms}
    for renamed in (vm for vm in after.vms if vm.name in vms):
        for old in sorted(known.intersection(renamed.former_names) - {renamed.name}):
            yield f"{renamed.name} was last deployed as {old}"


def may_need_packages(before: ClusterSpec, after: ClusterSpec, vms: Collection[str]) -> bool:
    """Return True if ``vms`` may need a package that the hosts do not have yet."""
    known = {vm.name: (vm.os, vm.domain) for vm in before.vms}
    changed = (
        vm for vm in after.vms if vm.name in vms and known.get(vm.name) != (vm.os, vm.domain)
    )
    return bool({*features(after)} - {*features(before)}) or any(
        may_have(after, vm) for vm in changed
    )


def _block_disks(spec: ClusterSpec) -> set[tuple[str, str, int]]:
    """Return VM, place and size of each disk on a volume or a device."""
    return {(vm.name, it.place, it.size) for vm in spec.vms for it in vm.disks if it.is_block}

"""Finds each VM's current filesystem from its resource's ``config`` parameter.

This reads the node's own copy of the CIB, which needs neither a program nor a running Pacemaker.
"""

from __future__ import annotations

import re
from contextlib import suppress
from dataclasses import replace
from functools import partial
from pathlib import Path

from kvmha.core import files, limits
from kvmha.core.in_parallel import at_once
from kvmha.core.memo import cached_query
from kvmha.model.cluster import ClusterSpec
from kvmha.model.vms import Vm
from kvmha.stack.host import host

_CONFIG = re.compile(r'<nvpair(?=[^>]* name="config")[^>]* value="([^"]*)/([^"/]+)/\2\.xml"')
_ANY_CONFIG = re.compile(r'<nvpair(?=[^>]* name="config")[^>]* value="(/[^"]*\.xml)"')
_CHECK_SECONDS = 2.0


@cached_query
def with_current_filesystems(spec: ClusterSpec) -> ClusterSpec:
    """Return ``spec`` with each VM's filesystem set to the one that the CIB currently uses.

    If the pillar puts a VM on another filesystem, the VM still has to move. Its unchanged pillar
    entry is then listed in the result's ``moving_vms``.
    """
    shared = {item.mount: item.name for item in spec.storage.filesystems if item.is_shared}
    if len(shared) <= 1:
        return spec
    text, entries = _saved_cib(), [wanted(spec, vm) for vm in spec.vms]
    mounts, behind, looks = configured(text), {}, {}
    for vm in entries:
        old, new = mounts.get(vm.name, ""), spec.filesystem_of(vm)
        if old in shared and new and new.is_shared and old != new.mount:
            has_begun = f'id="order-disk-{new.name}-{vm.resource}"' in text
            entry = _with_disks_on_target(spec, vm) if has_begun else vm
            behind[vm.name] = replace(entry, filesystem=shared[old])
            looks[vm.name] = partial(_is_moved_by_hand, vm.name, old, new.mount)
    if not (behind or spec.moving_vms):
        return spec
    by_hand, _ = at_once(looks, _CHECK_SECONDS)
    behind = {name: vm for name, vm in behind.items() if not by_hand.get(name)}
    return replace(
        spec,
        vms=tuple(behind.get(vm.name, vm) for vm in entries),
        moving_vms=tuple(vm for vm in entries if vm.name in behind),
    )


def under_way(spec: ClusterSpec) -> ClusterSpec:
    """Return ``spec`` with the disks of its ``moving_vms`` already on their target filesystems.

    ``spec`` must be a result of ``with_current_filesystems``. The returned value describes the
    middle of a move: a VM's disks move first, and its directory follows later.
    """
    ahead = {vm.name: _with_disks_on_target(spec, vm).disks for vm in spec.moving_vms}
    vms = (replace(vm, disks=ahead[vm.name]) if vm.name in ahead else vm for vm in spec.vms)
    return replace(spec, vms=tuple(vms)) if ahead else spec


def wanted(spec: ClusterSpec, vm: Vm) -> Vm:
    """Return the pillar's entry for ``vm``, with its target filesystem if the VM has to move."""
    return next((entry for entry in spec.moving_vms if entry.name == vm.name), vm)


@cached_query
def configured(cib: str | None = None) -> dict[str, str]:
    """Map each VM to the mount point of its XML file in ``cib`` (default: the saved CIB)."""
    return {vm: mount for mount, vm in _CONFIG.findall(_saved_cib() if cib is None else cib)}


def configs() -> set[str]:
    """Return the domain XML paths of all resources in the CIB, including those not from kvmha."""
    return set(_ANY_CONFIG.findall(_saved_cib()))


def _saved_cib() -> str:
    with suppress(PermissionError):
        return files.read(host.CIB, limits.CIB) or ""
    return ""


def _with_disks_on_target(spec: ClusterSpec, vm: Vm) -> Vm:
    home = vm.filesystem or spec.storage.filesystems[0].name
    disks = (
        it if it.is_block else replace(it, filesystem=it.filesystem or home) for it in vm.disks
    )
    return replace(vm, disks=tuple(disks))


def _is_moved_by_hand(vm: str, old: str, new: str) -> bool:
    was, now = (Path(mount, vm, f"{vm}.xml") for mount in (old, new))
    return bool(host.type_at(old)) and not was.exists() and now.exists()

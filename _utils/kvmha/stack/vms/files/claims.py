"""Keeps a VM from getting another VM's UUID, MAC address or disk.

The other VM need not be in the pillar, so the check uses the stored domain XMLs. They are read only
when a VM is about to get a new UUID, MAC address or disk.

A VM that leaves the pillar keeps running, or can come back, so its XML owns these until it is
deleted. A node does not see the VMs on a filesystem that it has not mounted.
"""

from __future__ import annotations

import functools
import re
from collections.abc import Callable, Iterator
from contextlib import suppress
from pathlib import Path
from typing import NamedTuple

from kvmha.core.errors import KvmhaError, Refused
from kvmha.core.memo import cached_query, derived
from kvmha.core.plan import Plan
from kvmha.core.xml_text import select
from kvmha.model.cluster import ClusterSpec, xml_path
from kvmha.model.vms import Vm
from kvmha.stack.disks import disk_sources, owners
from kvmha.stack.host import homes, host
from kvmha.stack.vms.domain import format as domain
from kvmha.stack.vms.domain import overlays
from kvmha.stack.vms.domain.desired import complete, parse_stored
from kvmha.stack.vms.files import names
from kvmha.stack.vms.files.places import as_placed, read_xml

_UUID, _MAC, _DISK = "UUID", "MAC address", "disk"
_SHARED = "boolean(readonly or shareable or @device='cdrom' or @device='floppy')"
_MAY_GAIN = re.compile(r"$|uuid|interface|disk")  # parts of a domain; none for a new one
_SETTINGS = {_UUID: "domain.uuid", _MAC: "mac", _DISK: "disk"}


class _Claim(NamedTuple):
    """A UUID, MAC address or disk that a VM uses.

    Two VMs may use the same disk only if both mark it as shared.
    """

    kind: str
    value: str
    is_shared: bool = False


class _Owner(NamedTuple):
    """An existing VM: its name, the path of its domain XML, and the UUID, MACs and disks in it."""

    name: str
    path: str
    claims: tuple[_Claim, ...]


def guarded(spec: ClusterSpec, vm: Vm, plan: Callable[[], Plan]) -> Plan:
    """Return the result of ``plan()`` for ``vm``, after checking for conflicts with other VMs.

    Raises Refused if ``vm`` would get another VM's UUID, MAC address or disk, or a rename is due.
    """
    names.require_renamed(spec, vm)
    try:
        todo = plan()
    except Refused:  # its hint may be to overwrite the other VM's disk
        require_own(spec, vm)
        raise
    if any(_MAY_GAIN.match(change.at.key) for change in todo.changes):
        require_own(spec, vm)
    return todo


def require_own(spec: ClusterSpec, vm: Vm) -> None:
    """Raise Refused if the pillar gives ``vm`` the UUID, a MAC address or a disk of another VM."""
    text = read_xml(xml_path(spec, vm))
    if text is None and not (_owners(spec) or _renames(spec)):
        return
    stored = None if text is None else parse_stored(spec, vm, text)
    refuse_taken(spec, vm, complete(spec, as_placed(spec, vm), stored, None), stored)


def refuse_taken(
    spec: ClusterSpec, vm: Vm, root: domain.Element, stored: domain.Element | None
) -> None:
    """Raise Refused if the new domain XML ``root`` takes another VM's UUID, MAC address or disk.

    Values that the existing XML ``stored`` already has are not checked. A new VM, for which
    ``stored`` is None, is also refused if its name is the former name of a renamed VM.
    """
    if stored is None:
        _refuse_former_name(spec, vm)
    had = () if stored is None else tuple(_claims(spec, stored))
    gained = [it for it in _claims(spec, root) if it not in had]
    others = [it for it in _owners(spec) if it.name != vm.name] if gained else []
    for claim in gained:
        for owner in _rivals(spec, others, claim):
            place = "" if owner.name in _listed(spec) else ", which is not deployed from the pillar"
            raise Refused(
                f"{vm.name} would get the {claim.kind} {claim.value} of {owner.name}{place}",
                hint=_hint(spec, vm, owner, claim, is_new=stored is None),
            )


def _refuse_former_name(spec: ClusterSpec, vm: Vm) -> None:
    for it in _renames(spec):
        if vm.name in it.former_names and it.new != vm.name:
            back = f"; to rename it back, set {names.setting((*it.former_names, it.new))}"
            raise Refused(
                f"{vm.name} was renamed to {it.new}",
                hint=f"use the name {it.new}, with {names.setting(it.former_names)}"
                f"{back if it.is_done else ''}; see {names.HOW_TO}",
            )


def _rivals(spec: ClusterSpec, others: list[_Owner], claim: _Claim) -> Iterator[_Owner]:
    """Yield the VMs in ``others`` that use the UUID, MAC address or disk in ``claim``.

    A VM is left out if its pillar entry takes that value away. The disks of VMs in the pillar are
    not checked here, but in ``disk_owners``.
    """
    listed = _listed(spec)
    for owner in others:
        if owner.name not in listed:
            if any(_collide(spec, claim, other) for other in owner.claims):
                yield owner
        elif claim.kind != _DISK and claim in owner.claims:  # ``disk_owners`` checks their disks
            stored = domain.parse(read_xml(owner.path) or "", where=owner.path)
            if claim in _claims(spec, complete(spec, listed[owner.name], stored, None)):
                yield owner


def _collide(spec: ClusterSpec, one: _Claim, other: _Claim) -> bool:
    if one.kind != other.kind or (one.is_shared and other.is_shared):
        return False
    return owners.overlap(spec, one.value, other.value) if one.kind == _DISK else one == other


def _hint(spec: ClusterSpec, vm: Vm, owner: _Owner, claim: _Claim, *, is_new: bool) -> str:
    steps, folder = [f"set another {_SETTINGS[claim.kind]} for {vm.name}"], Path(owner.path).parent
    if owner.name in _listed(spec) or str(folder) not in _folders(spec):
        return steps[0]
    if is_new:
        record = names.read(folder)
        former = names.setting((*(record.former_names if record else ()), owner.name))
        rename = f"to rename {owner.name}, set {former} for {vm.name}, then"
        steps.insert(0, f"{rename} {names.command(vm.name)}")
    deletion = f"salt-run kvmha.delete_disks {owner.name} test=True"
    return "; or ".join([*steps, f"first deploy {owner.name} with state: absent, then {deletion}"])


def _claims(spec: ClusterSpec, root: domain.Element) -> Iterator[_Claim]:
    """Yield the UUID, MAC addresses and disks of a domain, normalised as libvirt writes them."""
    if digits := re.sub(r"[\s-]", "", root.findtext("uuid", "")).lower():
        yield _Claim(_UUID, re.sub(r"^(.{8})(.{4})(.{4})(.{4})", r"\1-\2-\3-\4-", digits))
    for mac in select(root, "devices/interface/mac/@address"):
        yield _Claim(_MAC, ":".join(byte.zfill(2) for byte in mac.lower().split(":")))
    for disk in select(root, "devices/disk[source]"):
        for path in disk_sources.paths_in(spec, disk.find("source").attrib):
            yield _Claim(_DISK, overlays.base_of(path), bool(select(disk, _SHARED)))


@cached_query
def _listed(spec: ClusterSpec) -> dict[str, Vm]:
    return {vm.name: vm for vm in spec.vms}


@cached_query
def _folders(spec: ClusterSpec) -> list[str]:
    mounts = (Path(it.mount) for it in spec.storage.filesystems if host.type_at(it.mount))
    return sorted(str(it) for mount in mounts for it in mount.glob("[!.]*"))


@cached_query
def _renames(spec: ClusterSpec) -> list[names.Rename]:
    found = []
    for folder in _folders(spec):
        with suppress(KvmhaError, OSError):  # damage to one VM holds up no other
            found.append(names.read(folder))
    return [it for it in found if it]


@cached_query
def _owners(spec: ClusterSpec) -> list[_Owner]:
    """Return the VMs that have a folder or a resource."""
    paths = {f"{folder}/{folder.rpartition('/')[2]}.xml" for folder in _folders(spec)}
    found = []
    for path in sorted(paths | homes.configs()):
        with suppress(KvmhaError, OSError):
            if text := read_xml(path):
                found.append(_reader(spec)(path, text))
    return found


@derived
def _reader(spec: ClusterSpec) -> Callable[[str, str], _Owner]:
    """Return a caching parser that turns the path and text of a domain XML into an ``_Owner``.

    A run that creates many VMs parses each XML once, and not once for each of them.
    """

    @functools.cache
    def read(path: str, text: str) -> _Owner:
        root = domain.parse(text)
        return _Owner(root.findtext("name", "").strip(), path, (*_claims(spec, root),))

    return read

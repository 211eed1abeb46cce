"""What an import does, and the pillar entry of its VM."""

from __future__ import annotations

import json
import re
import shlex
import unicodedata
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from kvmha.core import values
from kvmha.core.plan import Action, Change, Plan
from kvmha.operations.vm_import.machine import LINUX, WINDOWS, Machine
from kvmha.spec.cluster import ClusterSpec

NAME = re.compile(r"[A-Za-z0-9_][A-Za-z0-9_.-]{0,63}")
Networks = str | Mapping[str, Any]


@dataclass(frozen=True)
class Request:
    """What to import, and where to. ``uses_v2v``: virt-v2v installs drivers in the guest."""

    path: str
    name: str = ""
    filesystem: str = ""
    uses_v2v: bool = False


@dataclass(frozen=True)
class Drivers:
    """The disk bus and network card that the guest can use, and if virt-v2v has found UEFI."""

    bus: str = "virtio"
    card: str = "virtio"
    is_uefi: bool = False
    warnings: tuple[str, ...] = ()


@dataclass(frozen=True)
class Survey:
    """What a node says of an import. ``stamp`` identifies the files that it has read.

    ``unverified`` are files whose checksums the run verifies, ``copied`` the disks that an earlier
    run has finished, and ``imported`` is set once the VM's folder exists.
    """

    machine: Machine
    name: str
    folder: str
    stamp: str
    obstacles: tuple[str, ...] = ()
    unverified: tuple[str, ...] = ()
    copied: tuple[str, ...] = ()
    imported: Drivers | None = None


@dataclass(frozen=True)
class Abilities:
    """What a node has for an import; ``filesystems`` are those that it has mounted."""

    has_v2v: bool
    bridges: tuple[str, ...]
    filesystems: tuple[str, ...]


def default_name(text: str) -> str:
    """Return a name for the pillar from the one that a VM had."""
    plain = re.sub(r"[\u0300-\u036f]", "", unicodedata.normalize("NFKD", text))
    return re.sub(r"[^A-Za-z0-9_.]+", "-", plain)[:64].strip("-.")


def disk_files(machine: Machine) -> list[str]:
    """Return the names of the disks in the VM's folder."""
    return [f"disk{index}.qcow2" for index in range(len(machine.disks))]


def hardware(machine: Machine) -> Iterator[str]:
    """Yield the lines that describe ``machine``."""
    firmware = "UEFI" if machine.is_uefi else "BIOS"
    yield (
        f"{machine.name or 'VM'}: {machine.guest or 'unknown guest'}, {machine.vcpus} vCPU, "
        f"{values.size(machine.memory)}, {firmware}"
        f"{' with Secure Boot' if machine.has_secure_boot else ''}"
    )
    for disk in machine.disks:
        size = f", {values.rounded_size(disk.size)}" if disk.size else ""
        yield f"disk {disk.place}: {disk.file or 'blank'}{size}"
    for card in machine.cards:
        yield f"card on {card.network}: {card.mac or 'the source has no MAC, so it gets a new one'}"
    if machine.left_out:
        yield f"not imported: {', '.join(machine.left_out)}"
    if machine.has_tpm:
        yield "the TPM is replaced by an empty one: have the guest's recovery keys at hand"
    if machine.system == WINDOWS and not machine.is_uefi:
        yield "the entry gets os: linux, because os: windows would switch it from BIOS to UEFI"
    if machine.is_uefi:
        yield "UEFI boot entries are not imported: the guest boots from its default loader"


def obstacles(machine: Machine, *, has_drivers: bool) -> Iterator[str]:
    """Yield what speaks against ``machine``; ``has_drivers``: it has or gets those for virtio."""
    if not machine.memory:
        yield "the descriptor has no memory size (hint: export the VM again)"
    if not machine.disks:
        yield "the VM has no disk (hint: add it to vms in the pillar; there is nothing to import)"
    if not has_drivers and machine.system != LINUX:
        yield (
            f"the guest ({machine.guest or 'unknown'}) may lack virtio drivers, and no node has "
            "virt-v2v (hint: install virt-v2v on one node; if the guest has them, add virtio=True)"
        )


def connections(
    cluster: ClusterSpec, machine: Machine, networks: Networks, nodes: Mapping[str, Abilities]
) -> tuple[list[dict[str, Any]], list[str]]:
    """Return where each card is connected, as keys of ``interfaces[]``; and the obstacles."""
    sources = list(dict.fromkeys(card.network for card in machine.cards))
    given = dict.fromkeys(sources, networks) if isinstance(networks, str) else networks
    given = {str(source): target for source, target in given.items() if target}
    own = [network.name for network in cluster.libvirt.networks]
    known = [*own, *sorted({name for node in nodes.values() for name in node.bridges})]
    example = json.dumps(dict.fromkeys(sources, next(iter(known), "br0")), ensure_ascii=False)
    hint = (
        f"add networks={shlex.quote(example)}; bridges and networks: {', '.join(known) or 'none'}"
    )
    problems = [f"the VM has no network {n!r} (hint: {hint})" for n in given if n not in sources]
    places: dict[str, dict[str, Any]] = {}
    for source in sources:
        target = given.get(source, source if source in known else "")
        if not target:
            problems.append(f"the network {source!r} is not mapped (hint: {hint})")
            continue
        kind = "network" if target in own else "bridge"
        places[source] = place = dict(target) if isinstance(target, Mapping) else {kind: target}
        lacking = [name for name, node in nodes.items() if place.get("bridge") not in node.bridges]
        if "bridge" in place and lacking and not place.get("openvswitch"):
            text = f"bridge {place['bridge']} is missing on {', '.join(lacking)}"
            problems.append(f"{text} (hint: create it there, or {hint})")
    return [places.get(card.network, {"bridge": "br0"}) for card in machine.cards], problems


def entry(
    survey: Survey, filesystem: str, places: Sequence[Mapping[str, Any]], drivers: Drivers
) -> dict[str, Any]:
    """Return the item of ``vms``. ``places`` are those of ``connections``."""
    machine = survey.machine
    is_uefi = machine.is_uefi or drivers.is_uefi
    bus = {} if drivers.bus == "virtio" else {"bus": drivers.bus}
    model = {} if drivers.card == "virtio" else {"model": drivers.card}
    item = {
        "name": survey.name,
        "filesystem": filesystem,
        # The hardware of os: windows includes UEFI.
        "os": WINDOWS if machine.system == WINDOWS and is_uefi else LINUX,
        "memory": values.size(machine.memory or values.MIB),
        "vcpus": machine.vcpus,
        "disks": [
            {"file": file, "size": values.size(disk.size or values.MIB), "format": "qcow2", **bus}
            for file, disk in zip(disk_files(machine), machine.disks, strict=True)
        ],
        "interfaces": [
            {**({"mac": card.mac} if card.mac else {}), **model, **place}
            for card, place in zip(machine.cards, places, strict=True)
        ],
        "domain": _domain(machine, is_uefi=is_uefi),
    }
    return {key: value for key, value in item.items() if value}


def _domain(machine: Machine, *, is_uefi: bool) -> dict[str, Any]:
    domain: dict[str, Any] = {}
    is_windows = machine.system == WINDOWS
    if is_uefi:  # left to itself, libvirt enforces Secure Boot on some hosts only
        keys = {"name": "enrolled-keys", "enabled": "yes" if machine.has_secure_boot else "no"}
        domain["os"] = {"firmware": "efi", "firmware_features": [keys]}
    if machine.has_secure_boot:
        domain["os"]["loader_options"] = {"secure": "yes"}
        domain["features"] = {"smm": {"state": "on"}}
    if is_windows and not is_uefi:
        domain["clock"] = {"offset": "localtime"}
    if machine.has_tpm and not (is_windows and is_uefi):
        tpm = {"model": "tpm-crb", "backend": {"type": "emulator", "version": "2.0"}}
        domain["devices"] = {"tpms": [tpm]}
    return domain


def plan(survey: Survey, *, uses_v2v: bool) -> Plan:
    """Return what the run does."""
    address, machine = f"import:{survey.name}", survey.machine
    changes = [
        Change(Action.RUN, f"{address}:checksum[{name}]", None, "verify")
        for name in survey.unverified
    ]
    changes += [
        Change(Action.CREATE, f"{address}:{file}", None, disk.file or "blank")
        for file, disk in zip(disk_files(machine), machine.disks, strict=True)
        if file not in survey.copied
    ]
    if uses_v2v:
        changes.append(Change(Action.RUN, f"{address}:drivers", None, "install them with virt-v2v"))
    changes.append(Change(Action.CREATE, f"{address}:folder", None, survey.folder))
    return Plan(tuple(changes), survey.stamp)

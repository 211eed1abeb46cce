"""The plan of an import, and the pillar entry of its VM."""

from __future__ import annotations

import json
import re
import shlex
import unicodedata
import uuid
from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from kvmha.core import values
from kvmha.core.immutable import immutable
from kvmha.core.plan import Action, Change, Plan
from kvmha.core.printable import counted
from kvmha.model.cluster import ClusterSpec
from kvmha.operations.vm.importing.machine import LINUX, WINDOWS, Machine, SourceDisk
from kvmha.stack.vms.domain.identity import derived_mac

NAME = re.compile(r"[A-Za-z0-9_][A-Za-z0-9_.-]{0,63}")
Networks = str | Mapping[str, Any]


@immutable
class Request:
    """An import's source and target. ``uses_v2v``: virt-v2v installs drivers in the guest."""

    path: str
    name: str = ""
    filesystem: str = ""
    uses_v2v: bool = False


@immutable
class Drivers:
    """The disk bus and NIC model that the guest supports, and whether virt-v2v detected UEFI."""

    bus: str = "virtio"
    card: str = "virtio"
    is_uefi: bool = False
    warnings: tuple[str, ...] = ()


@immutable
class Survey:
    """A node's findings about the VM to import, and the progress of earlier runs.

    ``stamp`` identifies the source files. ``unverified`` lists the files whose checksums have not
    been verified yet. ``copied`` lists the disks that an earlier run has finished. ``imported`` is
    set once the VM's folder exists. ``twin`` names another VM that already has the source's UUID.
    In that case the UUID is left out of ``machine``.
    """

    machine: Machine
    name: str
    folder: str
    stamp: str
    obstacles: tuple[str, ...] = ()
    unverified: tuple[str, ...] = ()
    copied: tuple[str, ...] = ()
    imported: Drivers | None = None
    twin: str = ""


@immutable
class Abilities:
    """A node's means for an import: virt-v2v, its bridges, and its mounted cluster filesystems."""

    has_v2v: bool
    bridges: tuple[str, ...]
    filesystems: tuple[str, ...]


def default_name(text: str) -> str:
    """Convert the source VM's name to a name that is valid in the pillar."""
    plain = re.sub(r"[\u0300-\u036f]", "", unicodedata.normalize("NFKD", text))
    return re.sub(r"[^A-Za-z0-9_.]+", "-", plain)[:64].strip("-.")


def disk_files(machine: Machine) -> dict[str, SourceDisk]:
    """Map file names in the VM's folder to the source's disks, with the boot disk first."""
    numbered = sorted(enumerate(machine.disks), key=lambda pair: pair[0] != machine.boot)
    return {f"disk{index}.qcow2": disk for index, disk in numbered}


def own_drivers(machine: Machine) -> Drivers:
    """Return the disk bus and NIC model for a guest that virt-v2v has not converted.

    Windows gets SATA, because it boots only from a bus that it has used before.
    """
    return Drivers(bus="sata") if machine.system == WINDOWS else Drivers()


def unchanged(machine: Machine) -> str:
    """Return the note for an import without virt-v2v."""
    if machine.system == WINDOWS:
        return (
            "the disks are copied unchanged, and get bus: sata, from which Windows boots; "
            "to switch to virtio afterwards, see docs/how-to/existing-vms.md#drivers"
        )
    return "the disks are copied unchanged: the guest needs virtio drivers, also in its initrd"


def _cores(machine: Machine) -> int:
    """Return the cores of a socket. Windows uses only as many sockets as its licence permits."""
    if machine.cores and not machine.vcpus % machine.cores:
        return machine.cores
    return machine.vcpus if machine.system == WINDOWS else 1


def _identity(survey: Survey) -> Iterator[str]:
    machine = survey.machine
    why = f"{survey.twin} has that of the source" if survey.twin else "the source has none"
    yield f"UUID: {machine.uuid or f'a new one, because {why}'}"
    if machine.genid or machine.system == WINDOWS:
        yield f"generation ID: {machine.genid or 'a new one'}"
    yield "the CPU model, and the serial numbers of the machine and its disks, are not imported"


def hardware(survey: Survey) -> Iterator[str]:
    """Yield lines that describe the imported VM's hardware, and how it differs from the source."""
    machine, cores = survey.machine, _cores(survey.machine)
    firmware = "UEFI" if machine.is_uefi else "BIOS"
    yield (
        f"{machine.name or 'VM'}: {machine.guest or 'unknown guest'}, {machine.vcpus} vCPU, "
        f"{values.size(machine.memory)}, {firmware}"
        f"{' with Secure Boot' if machine.has_secure_boot else ''}"
    )
    if machine.vcpus > 1:
        chosen = "" if cores == machine.cores else "; the source has no usable layout"
        sockets = counted(machine.vcpus // cores, "socket")
        yield f"CPU: {sockets} of {counted(cores, 'core')}{chosen}"
    for index, disk in enumerate(disk_files(machine).values()):
        size = f", {values.rounded_size(disk.size)}" if disk.size else ""
        yield f"disk {disk.place}: {disk.file or 'blank'}{size}{'' if index else ', boots'}"
    for card in machine.cards:
        mac = card.mac or "the source has no MAC, so it gets a new one"
        yield f"card on {card.network}{'' if card.is_connected else ', link down'}: {mac}"
    yield from _identity(survey)
    if machine.left_out:
        yield f"not imported: {', '.join(machine.left_out)}"
    if machine.has_tpm:
        yield "the TPM is replaced by an empty one: have the guest's recovery keys at hand"
    if machine.system == WINDOWS and not machine.is_uefi:
        yield "the entry gets os: linux, because os: windows would switch it from BIOS to UEFI"
    if machine.is_uefi:
        yield "UEFI boot entries are not imported: the guest boots from its default loader"


def obstacles(machine: Machine, *, has_drivers: bool) -> Iterator[str]:
    """Yield the reasons why ``machine`` cannot be imported.

    ``has_drivers`` is True if the guest has virtio drivers, or gets them during the import.
    """
    if not machine.memory:
        yield "the descriptor has no memory size (hint: export the VM again)"
    if not machine.disks:
        yield "the VM has no disk (hint: add it to vms in the pillar; there is nothing to import)"
    if not has_drivers and machine.system != LINUX:
        other = (
            "or add virtio=True, boot it on bus: sata, and then switch to virtio"
            if machine.system == WINDOWS
            else "if the guest has them, add virtio=True"
        )
        yield (
            f"the guest ({machine.guest or 'unknown'}) may lack virtio drivers, and no node has "
            f"virt-v2v (hint: install virt-v2v on one node; {other})"
        )


def connections(
    cluster: ClusterSpec, machine: Machine, networks: Networks, nodes: Mapping[str, Abilities]
) -> tuple[list[dict[str, Any]], list[str]]:
    """Map each NIC to a bridge or network; return their ``interfaces[]`` entries, and problems."""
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
    """Return the VM's entry for the pillar's ``vms``. ``places`` comes from ``connections``."""
    machine = survey.machine
    is_uefi = machine.is_uefi or drivers.is_uefi
    bus = {} if drivers.bus == "virtio" else {"bus": drivers.bus}
    model = {} if drivers.card == "virtio" else {"model": drivers.card}
    interfaces, unplugged = [], []
    for index, (card, place) in enumerate(zip(machine.cards, places, strict=True)):
        mac = place.get("mac") or card.mac
        if not card.is_connected:  # domain.devices finds a card by its MAC
            mac = mac or derived_mac(survey.stamp, survey.name, index)
            unplugged.append({"mac": mac, "link": "down"})
        interfaces.append({**({"mac": mac} if mac else {}), **model, **place})
    domain = _identity_and_topology(survey) | _domain(machine, is_uefi=is_uefi)
    if unplugged:
        domain.setdefault("devices", {})["interfaces"] = unplugged
    item = {
        "name": survey.name,
        "filesystem": filesystem,
        # The hardware of os: windows includes UEFI.
        "os": WINDOWS if machine.system == WINDOWS and is_uefi else LINUX,
        "memory": values.size(machine.memory or values.MIB),
        "vcpus": machine.vcpus,
        "disks": [
            {"file": file, "size": values.size(disk.size or values.MIB), "format": "qcow2", **bus}
            for file, disk in disk_files(machine).items()
        ],
        "interfaces": interfaces,
        "domain": domain,
    }
    return {key: value for key, value in item.items() if value}


def _identity_and_topology(survey: Survey) -> dict[str, Any]:
    machine, cores = survey.machine, _cores(survey.machine)
    domain: dict[str, Any] = {"uuid": machine.uuid, "genid": machine.genid}
    is_windows = machine.system == WINDOWS
    if is_windows and not (machine.genid or machine.is_uefi):  # os: windows would bring one
        domain["genid"] = str(uuid.uuid5(uuid.NAMESPACE_URL, survey.stamp + survey.folder))
    if cores > 1 or (is_windows and machine.vcpus > 1):
        layout = {"sockets": machine.vcpus // cores, "cores": cores, "threads": 1}
        domain["cpu"] = {"topology": layout}
    return {key: value for key, value in domain.items() if value}


def _domain(machine: Machine, *, is_uefi: bool) -> dict[str, Any]:
    domain: dict[str, Any] = {}
    is_windows = machine.system == WINDOWS
    if is_uefi:  # by default, libvirt enforces Secure Boot on some hosts only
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
    """Return the plan of the import."""
    address, machine = f"import:{survey.name}", survey.machine
    changes = [
        Change(Action.RUN, f"{address}:checksum[{name}]", None, "verify")
        for name in survey.unverified
    ]
    changes += [
        Change(Action.CREATE, f"{address}:{file}", None, disk.file or "blank")
        for file, disk in disk_files(machine).items()
        if file not in survey.copied
    ]
    if uses_v2v:
        changes.append(Change(Action.RUN, f"{address}:drivers", None, "install them with virt-v2v"))
    changes.append(Change(Action.CREATE, f"{address}:folder", None, survey.folder))
    return Plan(tuple(changes), survey.stamp)

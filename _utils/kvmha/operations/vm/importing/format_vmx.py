"""Parses VMware's VMX configuration file into the description of a VM to import."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from dataclasses import replace

from kvmha.core.values import MIB
from kvmha.operations.vm.importing.format_text import decode, settings
from kvmha.operations.vm.importing.machine import (
    BUSES,
    WINDOWS,
    Card,
    Machine,
    SourceDisk,
    mac_address,
    number,
    outside,
    uuid_in,
)

_DRIVE = re.compile(rf"({'|'.join(BUSES)})([0-9]{{1,3}}):([0-9]{{1,3}})")
_CARD = re.compile(r"ethernet([0-9]{1,3})")
_LEFT_OUT = re.compile(r"(floppy|serial|parallel|pcipassthru|sharedfolder|nvdimm)[0-9:]+|sound|usb")
_TRUE, _FALSE = ("true", "yes", "1"), ("false", "no", "0")
_SWITCH = re.compile(r".*\.present|ethernet\d+\.startconnected|uefi\.secureboot\.enabled")
_FIRST_WITH_SMBIOS_27 = 13  # of the hardware versions
Settings = Mapping[str, str]


def parse(data: bytes, name: str) -> Machine:
    """Return the VM in the VMX file ``name``."""
    text = decode(data)
    keys = settings(text)
    devices = [
        key.removesuffix(".present") for key in keys if key.endswith(".present") and _on(keys, key)
    ]
    drives = _drives(keys, devices)
    disks = [place for place in drives if _is_disk(keys, place)]
    cards = sorted((int(match[1]), match[0]) for match in map(_CARD.fullmatch, devices) if match)
    is_uefi = keys.get("firmware", "").strip().lower() == "efi"
    machine = Machine(
        name=keys.get("displayname", ""),
        guest=keys.get("guestos", ""),
        memory=number(keys.get("memsize", "")) * MIB,
        vcpus=number(keys.get("numvcpus", "")) or 1,
        is_uefi=is_uefi,
        has_secure_boot=is_uefi and _on(keys, "uefi.secureboot.enabled"),
        has_tpm="vtpm" in devices,
        disks=tuple(SourceDisk(place, _file(keys, place)) for place in disks if _file(keys, place)),
        cards=tuple(_card(keys, card) for _, card in cards),
        left_out=(
            *(_other_drive(keys, place) for place in drives if place not in disks),
            *filter(_LEFT_OUT.fullmatch, devices),
        ),
        obstacles=(
            *_truncation(text, name),
            *_unreadable(keys, name),
            *_obstacles(keys, name, disks),
        ),
    )
    return with_settings(machine, keys)


def with_settings(machine: Machine, keys: Settings) -> Machine:
    """Return ``machine`` with the boot disk, CPU layout and IDs from VMware's settings ``keys``.

    An OVF descriptor can contain these settings, too.
    """
    places = [disk.place for disk in machine.disks]
    named, kinds = (
        re.findall(r"[\w:]+", keys.get(key, "").lower())
        for key in ("bios.hddorder", "bios.bootorder")
    )
    from_network = ["booting from the network"] if kinds and _CARD.fullmatch(kinds[0]) else []
    # Linux swaps the bytes of the UUID since SMBIOS 2.6 (VMware KB 53609); Windows always does.
    is_recent = number(keys.get("virtualhw.version", "")) >= _FIRST_WITH_SMBIOS_27
    swaps = machine.system == WINDOWS or _on(keys, "acpi.smbiosversion2.7", str(is_recent))
    return replace(
        machine,
        boot=next((places.index(place) for place in named if place in places), 0),
        cores=number(keys.get("cpuid.corespersocket", "")),
        uuid=uuid_in(keys.get("uuid.bios", ""), swapped=swaps),
        genid=_generation(keys),
        left_out=(*machine.left_out, *from_network),
    )


def _generation(keys: Settings) -> str:
    """Convert VMware's two halves of the VM generation ID to a UUID for QEMU, as virt-v2v does."""
    halves = [keys.get(key, "").strip() for key in ("vm.genid", "vm.genidx")]
    if not all(re.fullmatch("-?[0-9]{1,20}", half) for half in halves):
        return ""
    data = b"".join((int(half) % (1 << 64)).to_bytes(8, "little") for half in halves)
    return uuid_in(data.hex(), swapped=True)


def _truncation(text: str, name: str) -> Iterator[str]:
    if re.fullmatch(r'[\w.:-]+ *(= *("[^"]*)?)?', text.rpartition("\n")[2]):
        yield f"{name} is incomplete: it ends within a setting (hint: copy it again)"


def _on(keys: Settings, key: str, default: str = "false") -> bool:
    return keys.get(key, default).strip().lower() in _TRUE


def _drives(keys: Settings, devices: list[str]) -> list[str]:
    """Return the addresses of all drives, such as ``scsi0:0``: the boot drive, then by bus."""
    first = keys.get("bios.hddorder", "").lower().split(",")[0].strip()
    drives = [
        (match[0] != first, BUSES.index(match[1]), int(match[2]), int(match[3]), match[0])
        for match in map(_DRIVE.fullmatch, devices)
        if match and _on(keys, f"{match[1]}{match[2]}.present", "true")
    ]
    return [drive[-1] for drive in sorted(drives)]


def _file(keys: Settings, place: str) -> str:
    return keys.get(f"{place}.filename", "")


def _is_disk(keys: Settings, place: str) -> bool:
    kind, file = keys.get(f"{place}.devicetype", "").lower(), _file(keys, place).lower()
    return "disk" in kind or file.endswith(".vmdk") or not (kind or file.endswith(".iso"))


def _other_drive(keys: Settings, place: str) -> str:
    is_scsi = keys.get(f"{place}.devicetype", "").lower() == "scsi-passthru"
    return f"{'SCSI device' if is_scsi else 'CD drive'} {place}"


def _card(keys: Settings, card: str) -> Card:
    kind = keys.get(f"{card}.connectiontype", "bridged").lower()
    names = ["networkname", "dvs.portgroupid", "opaquenetwork.id"]
    names += ["vnet"] if kind == "custom" else []
    network = next(filter(None, (keys.get(f"{card}.{name}") for name in names)), kind)
    fixed, generated = keys.get(f"{card}.address", ""), keys.get(f"{card}.generatedaddress", "")
    is_fixed = keys.get(f"{card}.addresstype", "").lower() == "static"
    mac = mac_address((fixed or generated) if is_fixed else (generated or fixed))
    return Card(network, mac, keys.get(f"{card}.startconnected", "").strip().lower() not in _FALSE)


def _unreadable(keys: Settings, name: str) -> Iterator[str]:
    """Yield an obstacle for each invalid value, which would otherwise be read as its default."""
    for key, value in keys.items():
        word = value.strip().lower()
        if _SWITCH.fullmatch(key) and word not in ("", *_TRUE, *_FALSE):
            yield f'{name}: {key} is {value!r} (hint: write "TRUE" or "FALSE")'
        elif key == "firmware" and word not in ("", "bios", "efi"):
            yield f'{name}: {key} is {value!r} (hint: write "bios" or "efi")'
        elif key == "numvcpus" and word and not number(word):
            yield f"{name}: {key} is {value!r} (hint: write a whole number)"


def _obstacles(keys: Settings, name: str, disks: list[str]) -> Iterator[str]:
    if "encryption.data" in keys and "memsize" not in keys:
        yield f"{name} is encrypted (hint: decrypt the VM in VMware, and copy it again)"
    if keys.get("checkpoint.vmstate"):
        yield "the VM is suspended (hint: resume it in VMware, shut it down, and copy it again)"
    if keys.get("guestos", "").lower().startswith("arm"):
        yield f"the guest {keys['guestos']} is for ARM; only x86 guests can be imported"
    for place in disks:
        yield from outside(f"{name}: {place}", _file(keys, place))
        sharing = keys.get(f"{place.partition(':')[0]}.sharedbus", "none").lower()
        if sharing != "none" or keys.get(f"{place}.sharing", "").lower() == "multi-writer":
            yield f"disk {place} is shared with other VMs (hint: end the sharing in VMware)"

"""What a domain needs of the host that it runs on, read from its XML; and what a host offers.

Sources: https://libvirt.org/formatdomain.html, formatdomaincaps.html and formatcaps.html.
"""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import field
from typing import Any

from kvmha.core import xml_text
from kvmha.core.immutable import immutable
from kvmha.stack.vms.domain.defaults import UNITS, size_of

DEFAULT_PAGE = "0"  # in the place of a size: the host's default for huge pages
_X86 = ("x86_64", "i686")
_OVS = "virtualport/@type='openvswitch'"
# The running domain also names the bridge or device that its network has chosen on this host.
_CARD = "devices/interface[not(source/@network)]"
_DISK = "devices/disk[not(source/@startupPolicy='optional')]"  # libvirt starts without the others
# What a domain names, by kind.
_NAMED = {
    "disks": f"{_DISK}//source/@file | {_DISK}//source/@dev",
    "files": "devices/emulator/text() | os/*[self::loader or self::kernel or self::initrd]/text()"
    " | devices/filesystem/source/@dir | devices/*/rom/@file | devices/tpm/backend/device/@path"
    " | devices/*[@type='dev']/source/@path | devices/input/source/@evdev",
    "bridges": f"{_CARD}[not({_OVS})]/source/@bridge",
    "switches": f"{_CARD}[{_OVS}]/source/@bridge",
    "interfaces": f"{_CARD}[@type='direct']/source/@dev",
    "networks": "devices/interface/source/@network",
    "pools": f"{_DISK}/source/@pool",
    "filters": "devices/interface/filterref/@filter",
    "secrets": "devices//secret/@uuid | devices//secret/@usage | devices//encryption/@secret",
    "addresses": "devices/graphics/@listen | devices/graphics/listen[@type='address']/@address",
    "machines": "os/type/@machine",
}


@immutable
class Cpu:
    """A domain's CPU: ``model``, with features that it ``requires`` or ``disables``.

    ``mode`` is custom, host-model, host-passthrough or maximum, empty where the XML leaves the CPU
    to QEMU. If it ``is_lenient``, the domain starts without the features that a host lacks.
    """

    mode: str = ""
    model: str = ""
    requires: tuple[str, ...] = ()
    disables: tuple[str, ...] = ()
    is_lenient: bool = False


@immutable
class Needs:
    """The names of ``things`` by kind, the CPU, and memory in bytes.

    ``virttype`` is kvm or qemu. ``huge_pages`` is the memory that is not in ``memory``, by the
    bytes of a page. ``tpm_state`` is where an emulated TPM keeps its state.
    """

    virttype: str
    arch: str = "x86_64"
    things: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    cpu: Cpu = Cpu()
    memory: int = 0
    huge_pages: Mapping[str, int] = field(default_factory=dict)
    tpm_state: str = ""


@immutable
class Cpus:
    """The named ``models`` that a host can give, all that it has a name for, and its own CPU."""

    models: tuple[str, ...] = ()
    known: tuple[str, ...] = ()
    host: Cpu = Cpu()


def needs(root: Any) -> Needs:
    """Return what the domain with the XML ``root`` needs."""
    virttype, arch = root.get("type", "kvm"), root.xpath("string(os/type/@arch)") or "x86_64"
    things: dict[str, Iterable[str]] = {kind: root.xpath(path) for kind, path in _NAMED.items()}
    logs = root.xpath("devices/*/log/@file | devices/*[not(self::disk)][@type='file']/source/@path")
    tpm_state = _tpm_state(root)
    things |= {
        "hypervisors": [virttype],
        "folders": [path.rpartition("/")[0] for path in logs],
        "devices": _devices(root),
        "usb": _usb(root),
        "programs": ["swtpm"] if tpm_state else [],
    }
    huge_pages = _huge_pages(root)
    memory = _size(root.find("currentMemory")) or _size(root.find("memory"))
    return Needs(
        virttype,
        str(arch),
        {kind: _distinct(names) for kind, names in things.items()},
        _cpu(root.find("cpu"), virttype) if arch in _X86 else Cpu(),
        max(memory - sum(huge_pages.values()), 0),
        huge_pages,
        tpm_state,
    )


def cpus(text: str) -> Cpus:
    """Return the CPUs in what ``virsh domcapabilities`` printed; raise KvmhaError if it is none."""
    root = xml_text.parse(text, "the output of virsh domcapabilities")
    named = "cpu/mode[@name='custom']/model"
    return Cpus(
        _distinct(root.xpath(f"{named}[@usable='yes']/text()")),
        _distinct(root.xpath(f"{named}/text()")),
        _cpu(root.find("cpu/mode[@name='host-model'][@supported='yes']"), ""),
    )


def guests(text: str, arch: str) -> dict[str, tuple[str, ...]]:
    """Return the ``hypervisors`` and ``machines`` for ``arch`` in ``virsh capabilities``."""
    root = xml_text.parse(text, "the output of virsh capabilities")
    guest = "guest/arch[@name=$arch]"
    return {
        "hypervisors": _distinct(root.xpath(f"{guest}/domain/@type", arch=arch)),
        "machines": _distinct(root.xpath(f"{guest}//machine/text()", arch=arch)),
    }


def _cpu(cpu: Any, virttype: str) -> Cpu:
    if cpu is None:
        return Cpu()
    model = (cpu.findtext("model") or "").strip()
    check = cpu.get("check") or ("none" if virttype == "qemu" else "partial")
    return Cpu(
        cpu.get("mode") or ("custom" if model else ""),
        model,
        _distinct(cpu.xpath("feature[not(@policy) or @policy='require']/@name")),
        _distinct(cpu.xpath("feature[@policy='disable' or @policy='forbid']/@name")),
        check == "none",
    )


def _tpm_state(root: Any) -> str:
    backend = root.find("devices/tpm/backend[@type='emulator']")
    if backend is None:
        return ""
    kind = "tpm1.2" if backend.get("version") == "1.2" else "tpm2"  # a link to the VM's folder
    default = f"/var/lib/libvirt/swtpm/{root.findtext('uuid') or ''}/{kind}"
    return str(backend.xpath("string(source/@path)") or default)


def _devices(root: Any) -> Iterator[str]:
    """Yield the folders below /sys of passed-through devices, and of pinned CPUs and memory."""
    passed = "devices/*[(self::hostdev and @type='pci') or @type='hostdev']/source/address[@slot]"
    for address in root.xpath(passed):
        parts = (_number(address.get(name, "0")) for name in ("domain", "bus", "slot", "function"))
        yield "/sys/bus/pci/devices/{:04x}:{:02x}:{:02x}.{:x}".format(*parts)
    for uuid in root.xpath("devices/hostdev[@type='mdev']/source/address/@uuid"):
        yield f"/sys/bus/mdev/devices/{uuid}"
    for pinned in root.xpath("vcpu/@cpuset | cputune/*/@cpuset"):
        yield from (f"/sys/devices/system/cpu/cpu{cpu}" for cpu in sorted(_numbers(pinned))[:1])
    for bound in root.xpath("numatune/*/@nodeset"):
        yield from (f"/sys/devices/system/node/node{node}" for node in sorted(_numbers(bound)))


def _usb(root: Any) -> Iterator[str]:
    """Yield ``vendor:product`` of the USB devices without which the domain does not run."""
    required = "devices/hostdev[@type='usb']/source[not(@startupPolicy='optional')][vendor]"
    for source in root.xpath(required):
        ids = (_number(source.xpath(f"string({tag}/@id)")) for tag in ("vendor", "product"))
        yield "{:04x}:{:04x}".format(*ids)


def _huge_pages(root: Any) -> dict[str, int]:
    backing = root.find("memoryBacking/hugepages")
    if backing is None:
        return {}
    pages = [(_numbers(page.get("nodeset", "")), _size(page, "size")) for page in backing]
    general = next((size for cells, size in pages if not cells), None) if pages else 0
    cells = {
        _number(cell.get("id", str(index))): _size(cell, "memory")
        for index, cell in enumerate(root.iterfind("cpu/numa/cell"))
    }
    needed: Counter[str] = Counter()
    for cell, memory in (cells or {0: _size(root.find("memory"))}).items():
        size = next((size for named, size in pages if cell in named), general)
        if size is not None:
            needed[str(size)] += memory
    return dict(needed)


def _size(element: Any, attribute: str = "") -> int:
    if element is None:
        return 0
    if not attribute:
        return size_of(element) or 0
    return _number(element.get(attribute, "")) * UNITS.get(element.get("unit", "KiB").lower(), 0)


def _number(text: str) -> int:
    """Return a number as libvirt reads it, in C's notation; 0 for one that it refuses."""
    try:
        return int(text, 16 if text.lower().startswith("0x") else 8 if text[:1] == "0" else 10)
    except ValueError:
        return 0


def _numbers(text: str) -> set[int]:
    """Return the numbers of a set such as ``0-3,^2,8``."""
    numbers: set[int] = set()
    for without, first, last in re.findall(r"(\^?)(\d{1,4})(?:-(\d{1,4}))?", text):
        named = set(range(int(first), int(last or first) + 1))
        numbers = numbers - named if without else numbers | named
    return numbers


def _distinct(names: Iterable[str]) -> tuple[str, ...]:
    return tuple(dict.fromkeys(filter(None, (str(name).strip() for name in names))))

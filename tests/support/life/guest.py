"""Looks at a VM, and writes as its guest, through a shell on its host and without kvmha."""

from __future__ import annotations

import hashlib
import re
import shlex
from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from pathlib import Path

from lxml import etree

from tests.support.life.driver import Driver

_VIRSH = "virsh --quiet"
_LOOK = """
cat {home}/{name}/{name}.xml; echo @@
if {virsh} list --name | grep -qx {name}; then
    {virsh} 'dumpxml {name}; echo @@; domstate {name}'
else echo @@; fi; echo @@
ls -d {home}/{name}/* {fast}/{name}/* 2>/dev/null || true; echo @@
cat {home}/{name}/.snapshots.json 2>/dev/null || true; echo @@
for it in $(pgrep -x virtlockd); do readlink /proc/$it/fd/* || true; done
"""
_READ = "qemu-img convert -U -f {} -O raw {} $bytes; stat -c %s $bytes; sha256sum <$bytes"


@dataclass(frozen=True)
class Disk:
    """``path`` is the top file, and ``device`` QEMU's name for a disk that runs."""

    target: str
    path: str
    format: str
    device: str

    @property
    def base(self) -> Path:
        return Path(re.sub(r"\.kvmha-\d+\.qcow2$", "", self.path))


@dataclass(frozen=True)
class Domain:
    """A disk is known by its letter, the first of its file's name."""

    disks: Mapping[str, Disk]
    cd: str
    number: str


@dataclass(frozen=True)
class Sight:
    """All that a refused command must leave as it is, but for the disks' data."""

    xml: str
    stored: Domain
    live: Domain | None
    state: str
    files: frozenset[str]
    catalogue: str
    unleased: frozenset[str]

    @property
    def disks(self) -> Mapping[str, Disk]:
        """Those of the running VM, or else those of its next start."""
        return (self.live or self.stored).disks


def look(driver: Driver, name: str) -> Sight:
    printed = driver.shell(
        _LOOK.format(home=driver.home, fast=driver.fast, name=name, virsh=_VIRSH)
    )
    xml, running, state, files, catalogue, leases = map(str.strip, printed.split("@@"))
    live = _domain(running) if running else None
    used = [disk.path for disk in live.disks.values()] if live else []
    unleased = frozenset(path for path in used if digest(path.encode()) not in leases)
    return Sight(xml, _domain(xml), live, state, frozenset(files.split()), catalogue, unleased)


def disks_of_copy(driver: Driver, name: str) -> list[Disk]:
    """Return the disks of a clone or of a restored VM, on whichever filesystem it is."""
    xml = driver.shell(
        f"cat {driver.home}/{name}/{name}.xml || cat {driver.fast}/{name}/{name}.xml"
    )
    return list(_disks(etree.XML(xml.encode())))


def read(driver: Driver, disks: Iterable[Disk]) -> list[tuple[int, str]]:
    """Return size and digest of each disk, as a start would find it."""
    lines = [_READ.format(disk.format, disk.path) for disk in disks]
    printed = driver.shell("\n".join(["bytes=$(mktemp)", *lines, "rm $bytes"]))
    return [(int(size), text) for size, text in re.findall(r"(\d+)\n(\w{64})", printed)]


def write(driver: Driver, name: str, requests: Mapping[Disk, str]) -> None:
    """Give each disk its request of ``qemu-io``, and flush it."""
    commands = (
        f"""qemu-monitor-command {name} --hmp 'qemu-io -d {disk.device} "{text}"'"""
        for disk, request in requests.items()
        for text in (request, "flush")
    )
    printed = driver.shell(f"{_VIRSH} {shlex.quote('; '.join(commands))} 2>&1")
    assert not printed.strip(), printed


def digest(data: bytes) -> str:
    return hashlib.sha256(data).hexdigest()


def _domain(xml: str) -> Domain:
    root = etree.XML(xml.encode())
    cd = root.xpath("string(devices/disk[@device='cdrom']/source/@file)")
    return Domain({it.base.name[0]: it for it in _disks(root)}, Path(cd).name, root.get("id", ""))


def _disks(root) -> Iterable[Disk]:
    for disk in root.xpath("devices/disk[not(@device='cdrom')]"):
        keys = ("target/@dev", "source/@file", "driver/@type", "alias/@name")
        target, path, form, device = (disk.xpath(f"string({key})") for key in keys)
        if target.startswith("vd"):
            device = f"/machine/peripheral/{device}/virtio-backend"
        yield Disk(target, path, form, device)

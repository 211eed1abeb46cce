"""Real images, cut at many offsets: each is refused, or has all the data of the whole one."""

from __future__ import annotations

import os
import random
import struct
import zlib
from pathlib import Path

import pytest

from kvmha.core.errors import KvmhaError
from kvmha.core.runner import Runner
from kvmha.core.values import MIB, SECTOR, rounded_up
from kvmha.operations.vm.importing import package as importing_package
from kvmha.operations.vm.importing import source
from kvmha.stack.pillar import load
from kvmha.stack.vms.files import images
from tests.support.real import disks
from tests.support.real.exported_vms import Importer, manifest, ova

GRAIN = 64 * 1024
SIZE = 32 * MIB + GRAIN + SECTOR  # two grain tables, and a part of a grain
VMX = 'memsize = "64"\nscsi0:0.present = "TRUE"\nscsi0:0.fileName = "d.vmdk"\n'
OVF = """<Envelope><References><File id="f" href="{file}" {more}/></References>
<DiskSection><Disk diskId="d" fileRef="f" capacity="{size}"/></DiskSection>
<VirtualSystem id="vm"><VirtualHardwareSection><Item><ResourceType>17</ResourceType>
<HostResource>ovf:/disk/d</HostResource></Item></VirtualHardwareSection></VirtualSystem></Envelope>"""
SUBFORMATS = (
    "monolithicSparse monolithicFlat twoGbMaxExtentSparse twoGbMaxExtentFlat streamOptimized"
)
LAYOUTS = {
    **{name: f"vmdk -o subformat={name}" for name in SUBFORMATS.split()},
    "qcow2": "qcow2",
    "qcow2 version 2": "qcow2 -o compat=0.10,cluster_size=4k",
    "qcow2 compressed": "qcow2 -c",
    "qcow2 subclusters": "qcow2 -o extended_l2=on",
    "raw": "raw",
}


@pytest.fixture(name="node")
def importer(example, tmp_path, monkeypatch):
    return Importer.make(example("lab"), tmp_path / "store", monkeypatch)


@pytest.fixture(name="raw")
def raw_disk(tmp_path):
    return written(tmp_path / "raw", SIZE)


def written(path: Path, size: int) -> Path:
    with path.open("wb") as stream:
        for offset in (0, 5 * GRAIN, size - GRAIN - SECTOR):
            stream.seek(offset)
            stream.write(random.Random(offset).randbytes((GRAIN + SECTOR) // 2).hex().encode())
    return path


def stream_with_footer(raw: Path) -> bytes:
    """A stand-in for VMware's export, by Virtual Disk Format 5.0: qemu-img writes no footer."""
    data, out, tables = raw.read_bytes(), bytearray(), []

    def put(part: bytes, marker: int = 0) -> int:
        if marker:
            put(struct.pack("<QII", rounded_up(len(part)) // SECTOR, 0, marker))
        sector = len(out) // SECTOR
        out.extend(part.ljust(rounded_up(len(part)), b"\0"))
        return sector

    def header(directory: int) -> bytes:
        numbers = 3, 0x30001, SIZE // SECTOR, 128, 1, 1, 512, 0, directory, 2
        return struct.pack("<4sIIQQQQIQqQx4sH", b"KDMV", *numbers, b"\n \r\n", 1)

    def grain(at: int) -> int:
        if not any(data[at : at + 1]):
            return 0
        packed = zlib.compress(data[at : at + GRAIN])
        return put(struct.pack("<QI", at // SECTOR, len(packed)) + packed)

    put(header(-1))
    put(b'CID=1\nparentCID=ffffffff\ncreateType="streamOptimized"\n')
    for first in range(0, SIZE, 512 * GRAIN):
        grains = [grain(first + index * GRAIN) for index in range(512)]
        tables.append(put(struct.pack("<512I", *grains), 1))
    put(header(put(struct.pack("<2I", *tables), 2)), 3)
    return bytes(out) + bytes(SECTOR)


def is_accepted(cluster, path: Path, raw: Path) -> bool:
    """Preview ``path``. Whatever passes must be read without an error, and be equal to ``raw``."""
    copy, has_passed = raw.with_name("copy"), False
    try:
        with importing_package.opened(cluster, str(path), lambda *_: None) as package:
            machine = source.examine(Runner(), package).machine
            if machine.obstacles or not machine.disks:
                return False
            has_passed = True
            (image,) = source.read(package).images.values()
            copy.touch()
            images.convert(Runner(), ["-O", "raw"], image.readable, copy, lambda _: None)
    except KvmhaError:
        assert not has_passed
        return False
    assert copy.stat().st_size == raw.stat().st_size
    disks.run("qemu-img", "compare", "-f", "raw", "-F", "raw", str(raw), str(copy))
    return True


def cut_each_file(node, path: Path, raw: Path, *, is_thorough: bool) -> None:
    cluster, kept = load(node.pillar), raw.with_name("kept")
    assert is_accepted(cluster, path, raw)
    for file in sorted(node.inbox.iterdir()):
        length = file.stat().st_size
        cuts = {0, 3, 40, SECTOR, length // 2, length - 1, length - SECTOR, length - GRAIN}
        if is_thorough:
            cuts |= set(random.Random(1).sample(range(length), 20))
            cuts |= set(range(length, length - 5 * SECTOR, -SECTOR))
            cuts |= set(range(0, min(length, MIB), 4096))
        if length < 4096:
            cuts.add(file.read_bytes().rfind(b"RW "))
        disks.run("cp", str(file), str(kept))
        for cut in sorted((cut for cut in cuts if 0 <= cut < length), reverse=True):
            os.truncate(file, cut)
            is_accepted(cluster, path, raw)
        kept.rename(file)


@pytest.mark.parametrize("is_thorough", [False, pytest.param(True, marks=pytest.mark.slow)])
@pytest.mark.parametrize("layout", [*LAYOUTS, "footer", "vmfs", "ova"])
def test_a_cut_source_is_refused_in_the_preview(node, raw, layout, is_thorough):
    is_vmdk = LAYOUTS.get(layout, "vmdk").startswith("vmdk")
    disk = node.inbox / ("d.vmdk" if is_vmdk else "d.img")
    if layout.startswith("twoGb"):
        written(raw, 2048 * MIB + 2 * GRAIN)
    if layout in LAYOUTS:
        disks.run("qemu-img", "convert", "-O", *LAYOUTS[layout].split(), str(raw), str(disk))
    elif layout == "vmfs":
        written(node.inbox / "d-flat.vmdk", SIZE)
        disk.write_text(f'createType="vmfs"\nRW {SIZE // SECTOR} VMFS "d-flat.vmdk"\n')
    elif layout == "footer":
        disk.write_bytes(stream_with_footer(raw))
    ovf = OVF.format(file=disk.name, size=SIZE, more="")
    if layout == "ova":
        members = {"vm.ovf": ovf.encode(), "d.vmdk": stream_with_footer(raw)}
        path = ova(node.inbox / "vm.ova", members)
    else:
        path = node.inbox / ("vm.vmx" if is_vmdk else "vm.ovf")
        path.write_text((VMX if is_vmdk else ovf).strip())
    cut_each_file(node, path, raw, is_thorough=is_thorough)


def test_the_stated_size_counts_unless_a_checksum_is_right(node, raw):
    disk = {"d.vmdk": stream_with_footer(raw)}
    length = len(disk["d.vmdk"])

    def obstacles(more, members=disk):
        ovf = OVF.format(file="d.vmdk", size=SIZE, more=more).encode()
        return "".join(node.survey(ova(node.inbox / "a.ova", members | {"a.ovf": ovf})).obstacles)

    assert f"it has {length} bytes, a.ovf states {length + 1}" in obstacles(f'size="{length + 1}"')
    assert not obstacles(f'size="{length + 1}"', disk | {"a.mf": manifest(disk)})
    assert not obstacles(f'size="{length - 1}"')
    assert "is incomplete" in obstacles("", {"d.vmdk": disk["d.vmdk"][:-2048]})
    for more in ('compression="gzip"', 'chunkSize="4096"'):
        assert "is compressed or split" in obstacles(more)

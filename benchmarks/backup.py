"""Backups of a VM's data, beside ``qemu-img convert`` and virtnbdbackup.

Each way is a process of its own, and its time ends when its files are on the disk.
"""

from __future__ import annotations

import os
import random
import shutil
import statistics
from collections import defaultdict
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from functools import partial
from pathlib import Path
from typing import Any

from benchmarks.figures import Target, ratio, table
from benchmarks.forked import forked
from kvmha.core import files
from kvmha.core.values import MIB
from tests.support.backup_site import Site, run, site

CONVERT, HASHED = "qemu-img convert", "qemu-img convert, SHA-256"
FULL, UNCHANGED = "kvmha, full", "kvmha, unchanged"
PEER_FULL, PEER_UNCHANGED = "virtnbdbackup, full", "virtnbdbackup, unchanged"


@dataclass(frozen=True)
class Figures:
    """``peak`` is the memory of the largest process, ``read`` what QEMU has read, both in MiB.

    ``cpu`` is the seconds of all processes, QEMU included.
    """

    seconds: float
    cpu: float
    peak: float
    read: float


@dataclass
class Measured:
    """The figures of each run, by the MiB of data on the disk and by way."""

    runs: dict[tuple[int, str], list[Figures]] = field(default_factory=lambda: defaultdict(list))

    def median(self, size: int, way: str, name: str = "seconds") -> float | None:
        """Return the median of one figure."""
        values = [getattr(figures, name) for figures in self.runs.get((size, way), ())]
        return statistics.median(values) if values else None

    def to_dict(self) -> dict[str, Any]:
        """Return plain data for the JSON."""
        return {f"{way}, {size} MiB": [*map(vars, runs)] for (size, way), runs in self.runs.items()}


def measure(results: Measured, sizes: Sequence[int], runs: int, say: Callable[[str], None]) -> None:
    """Fill ``results``. The disk is half full, and the VM is paused: it changes nothing."""
    disk = {"file": "disk.qcow2", "size": "1GiB", "format": "qcow2"}
    with site({"name": "measured", "memory": "32MiB", "disks": [disk]}, nas="") as vm:
        image, data = vm.files / "disk.qcow2", vm.folder / "data"
        files.write(data, random.randbytes(MIB))
        for size in sizes:
            run("qemu-img", "create", "-f", "qcow2", image, f"{2 * size}M")
            writes = (f"--cmd=write -s {data} {2 * at}M 16M" for at in range(0, size, 16))
            run("qemu-io", *writes, image)
            vm.virsh("create", "--paused")
            for number in range(runs):
                say(f"{size} MiB, run {number + 1}")
                for way, act in _ways(vm, image).items():
                    figures = _timed(vm, way, act)
                    results.runs[size, way].append(figures)
                for name in vm.virsh("checkpoint-list", "--name").split():  # virtnbdbackup's
                    vm.virsh("checkpoint-delete", name)
                for path in vm.nas.iterdir():
                    files.remove_folder(path)
            vm.virsh("destroy")


def _ways(vm: Site, image: Path) -> dict[str, Callable[[], object]]:
    """Like QEMU, qemu-img reads past the page cache. Like kvmha, OpenSSL uses the CPU's SHA."""

    def shell(script: str, name: str) -> Callable[[], object]:
        files.make_folder(folder := vm.nas / name)
        return partial(os.execvp, "sh", ["sh", "-ec", f"cd {folder}; {script}; sync ./* ."])

    convert = f"qemu-img convert -U -T none -O qcow2 {image} vda.qcow2"
    ways = {
        CONVERT: shell(convert, "plain"),
        HASHED: shell(f"{convert}; openssl sha256 vda.qcow2 > sums", "hashed"),
        FULL: partial(vm.back_up, full=True),
        UNCHANGED: vm.back_up,
    }
    if shutil.which("virtnbdbackup"):
        places = f"-o . -S {vm.folder} -f {vm.folder}/peer.sock"
        peer = f"virtnbdbackup -U '{vm.here.uri}' -d {vm.vm.name} {places} > {vm.folder}/peer 2>&1"
        peer += " -l {} || ! cat " + f"{vm.folder}/peer"
        ways[PEER_FULL] = shell(peer.format("full"), "peer")
        ways[PEER_UNCHANGED] = shell(peer.format("inc"), "peer")
    return ways


def _timed(vm: Site, way: str, act: Callable[[], object]) -> Figures:
    read, busy = _read_by_qemu(vm), _cpu_of_qemu(vm)
    seconds, usage = forked(way, act)
    cpu = usage.ru_utime + usage.ru_stime + _cpu_of_qemu(vm) - busy
    return Figures(seconds, cpu, usage.ru_maxrss / 1024, (_read_by_qemu(vm) - read) / MIB)


def _cpu_of_qemu(vm: Site) -> float:
    fields = Path(f"/proc/{vm.qemu()}/stat").read_text(encoding="ascii").rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def _read_by_qemu(vm: Site) -> int:
    counters = Path(f"/proc/{vm.qemu()}/io").read_text(encoding="ascii")
    return int(counters.partition("read_bytes: ")[2].split()[0])


def text(results: Measured) -> str:
    """Return the table, and the targets."""
    head = ["way", "MiB", "seconds", "to convert", "CPU seconds", "peak MiB", "MiB read by QEMU"]
    median, rows = results.median, []
    for size, way in results.runs:
        seconds = median(size, way)
        figures = (seconds, ratio(seconds, median(size, CONVERT)), median(size, way, "cpu"))
        more = (median(size, way, "peak"), median(size, way, "read"))
        rows.append(
            [way, str(size), *(f"{it:.2f}" for it in figures), *(f"{it:.1f}" for it in more)]
        )
    sizes = sorted({size for size, _ in results.runs}) or [0]
    least, most = sizes[0], sizes[-1]
    peaks = median(most, FULL, "peak"), median(least, FULL, "peak")
    targets = [
        Target(
            f"a full backup, to {CONVERT}", 1.2, ratio(median(most, FULL), median(most, CONVERT))
        ),
        Target(
            "a full backup, to virtnbdbackup", 1, ratio(median(most, FULL), median(most, PEER_FULL))
        ),
        Target("read without changes", 1, median(most, UNCHANGED, "read"), unit=" MiB"),
        Target(f"memory for {most} MiB, to that for {least} MiB", 1.1, ratio(*peaks)),
    ]
    return "\n".join([table(head, rows), "", *(target.line() for target in targets)])

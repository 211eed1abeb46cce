"""How long a guest stands still while a snapshot is taken and deleted, by the size of its disk.

The guest writes a sector and then a byte to its serial log, 18 times a second. Its longest silence
so includes both a paused CPU and a write that has to wait.
"""

from __future__ import annotations

import tempfile
import threading
import time
from collections import defaultdict
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from functools import partial
from pathlib import Path
from typing import Any

import yaml

from benchmarks.figures import Target, table
from kvmha.core import files
from kvmha.core.errors import KvmhaError
from kvmha.core.runner import Runner
from kvmha.core.values import MIB, rounded_size
from kvmha.core.wait import eventually, pause
from kvmha.operations.vm.snapshot import on_node as node
from kvmha.stack.vms.domain import overlays
from lab.guest import SECTOR, Label, To, assemble
from tests.support.real.snapshot_site import Site, opened

EXAMPLE = Path(__file__).parent.parent / "pillar/examples/lab.sls"
SMALL, LARGE = 64 * MIB, 1 << 40
IDLE, CREATE, OLDER, NEWEST = "no job", "create", "delete an older one", "delete the newest"
_GUEST = assemble([
    b"\x31\xc0\x8e\xc0\xfb\x89\xd6",  # es = 0; sti; si = dx, the drive that was booted
    Label("again"),
    b"\xf4\x89\xf2\xb6\x00",  # hlt until the next tick; dl = the drive, dh = head 0
    b"\xb8\x01\x03\xbb\x00\x7c\xb9\x02\x00\xcd\x13\x72", To("again"),  # write sector 2; jc
    b"\xba\xf8\x03\xb0\x2e\xee\xeb", To("again"),  # a dot to COM1
]).ljust(SECTOR - 2, b"\0") + b"\x55\xaa"  # fmt: skip


@dataclass
class Measured:
    """The longest silence of each run in seconds, by disk and by job."""

    pauses: dict[str, dict[str, list[float]]] = field(default_factory=dict)

    def to_dict(self) -> dict[str, Any]:
        """Return plain data for the JSON."""
        return dict(self.pauses)


def measure(results: Measured, data: int, runs: int, say: Callable[[str], None]) -> None:
    """Fill ``results``. The large disk has ``data`` MiB, and each overlay gets a quarter more."""
    for image in ("raw", "qcow2"):
        for size, mebibytes in ((SMALL, 16), (LARGE, data)):
            name = f"{rounded_size(size)}, {image}"
            pauses = results.pauses[name] = defaultdict(list)
            pillar = yaml.safe_load(files.read(EXAMPLE) or "")["kvmha"]
            disk = {"file": f"disk0.{image}", "size": f"{size // MIB}MiB", "format": image}
            pillar["vms"][0]["disks"] = [disk]
            with tempfile.TemporaryDirectory() as folder, opened(pillar, Path(folder)) as site:
                _boot(site, image, size, mebibytes)
                for number in range(runs):
                    say(f"{name}: run {number + 1}")
                    _run(site, pauses, _writes(size, mebibytes // 4))


def _writes(size: int, mebibytes: int) -> list[str]:
    """Return commands of qemu-io that spread data evenly over a disk."""
    step = size // (mebibytes + 1) // MIB
    return [f"write -q -P 85 {step * number}M 1M" for number in range(1, mebibytes + 1)]


def _boot(site: Site, image: str, size: int, mebibytes: int) -> None:
    path, sector, log = site.home / f"disk0.{image}", site.home / "sector", site.home / "serial.log"
    files.write(sector, _GUEST)
    writes = [f"write -s {sector} 0 {SECTOR}", *_writes(size, mebibytes)]
    Runner().run(["qemu-img", "create", "-f", image, str(path), str(size)])
    commands = (f"--cmd={write}" for write in writes)
    Runner().run(["qemu-io", "-t", "writeback", "-f", image, *commands, str(path)], timeout=900)
    site.start()
    eventually(lambda: "" if "." * 9 in (files.read(log) or "") else "no boot", timeout=120)


def _run(site: Site, pauses: dict[str, list[float]], writes: list[str]) -> None:
    silence = partial(_longest_silence, site.home / "serial.log")
    hmp = "qemu-monitor-command web1 --hmp 'qemu-io -d {}/virtio-backend \"{}\"'"
    (alias,) = site.guest.root().xpath("devices/disk/alias/@name")
    device = f"/machine/peripheral/{alias}"
    pauses[IDLE].append(silence(partial(pause, 2)))
    for name in ("older", "newest"):
        pauses[CREATE].append(silence(partial(node.create, site.here, "web1", name)))
        said = site.guest.run("; ".join(hmp.format(device, write) for write in writes))
        if (top := Path(overlays.file_of(site.disks()[0]))).stat().st_size < len(writes) * MIB:
            raise KvmhaError(f"QEMU has not filled {top}: {said.strip()}")
    for job, name in ((OLDER, "older"), (NEWEST, "newest")):
        pauses[job].append(silence(partial(node.delete, site.here, "web1", name)))


def _longest_silence(log: Path, job: Callable[[], object]) -> float:
    done = threading.Event()

    def listen() -> float:
        size, last, longest = log.stat().st_size, time.monotonic(), 0.0
        while True:
            is_done = done.is_set()
            pause(0.005)
            longest = max(longest, time.monotonic() - last)
            if (now := log.stat().st_size) != size:
                size, last = now, time.monotonic()
            if is_done and (last + 0.005 > time.monotonic() or longest > 60):
                return longest

    with ThreadPoolExecutor(max_workers=1) as pool:
        listener = pool.submit(listen)
        try:
            job()
        finally:
            done.set()
        return listener.result()


def text(results: Measured) -> str:
    """Return the table, and the target."""
    jobs, found = (IDLE, CREATE, OLDER, NEWEST), results.pauses
    rows = [
        [disk, *(f"{max(pauses[job]):.2f}" if pauses[job] else "-" for job in jobs)]
        for disk, pauses in found.items()
    ]
    every = (it for pauses in found.values() for job in jobs[1:] for it in pauses[job])
    target = Target("the longest pause", 1, max(every, default=None), unit=" s")
    return "\n".join([table(["disk", *jobs], rows), "", target.line()])

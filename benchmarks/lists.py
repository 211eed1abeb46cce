"""A node's longest lists, each beside a program that only reads the same files."""

from __future__ import annotations

import hashlib
import json
import random
import subprocess
import tempfile
import time
from collections import defaultdict
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import yaml

from benchmarks.figures import Cell, cells_to_dict, ratio, table
from kvmha.core import files, records
from kvmha.core.values import utc
from kvmha.stack.history import entry
from kvmha.stack.history.query import Query
from kvmha.stack.history.store import SIZE, Store
from kvmha.stack.notifications import node_history
from kvmha.stack.pillar import load
from kvmha.stack.vm_backup.format_records import Manifest, SavedDisk
from kvmha.stack.vm_backup.store import directory, store
from kvmha.stack.vms.domain import desired as domain
from kvmha.stack.vms.domain.format import render
from lab.model import CHECKOUT

_DAY, _VMS, _CHAIN, _DISK = 86_400, 100, 7, 1 << 30
_HISTORY, _BACKUPS = "a year's history of one VM", "the list of backups"


@dataclass
class Measured:
    """The seconds of kvmha, and of the ``reference`` that reads the files."""

    kvmha: dict[str, Cell] = field(default_factory=lambda: defaultdict(Cell))
    reference: dict[str, Cell] = field(default_factory=lambda: defaultdict(Cell))

    def to_dict(self) -> dict[str, Any]:
        """Return plain data for the JSON."""
        return {"kvmha": cells_to_dict(self.kvmha), "reference": cells_to_dict(self.reference)}


def measure(results: Measured, backups: int, runs: int, say: Callable[[str], None]) -> None:
    """Fill a history to its limit, write ``backups`` backups, and list both."""
    with tempfile.TemporaryDirectory(dir="/dev/shm") as top:
        root, now = Path(top), time.time()
        log = Store.of_host(root).folder / "0123abcd.log"
        files.write(log, "".join(_history(now)))
        folders = _save(root / "backups", backups)
        query = Query(("vm007",), now - 365 * _DAY)
        ways: dict[str, tuple[Callable[[], object], Callable[[], object]]] = {
            _HISTORY: (
                lambda: node_history.read(query, root),
                lambda: [json.loads(it[17:]) for it in log.read_text().splitlines()],
            ),
            _BACKUPS: (
                lambda: [directory.survey(it, lambda *_: None) for it in folders],
                lambda: [it.read_bytes() for it in root.glob("backups/*/*/*")],
            ),
        }
        for name, both in [*ways.items()] * runs:
            say(name)
            for cells, way in zip((results.kvmha, results.reference), both, strict=True):
                began = time.process_time()
                way()
                cells[name].seconds.append(time.process_time() - began)


def _history(now: float) -> Iterator[str]:
    """Yield the lines of a year in which commands and events each concern one of the VMs."""
    chance, count = random.Random(0), SIZE // 280
    for number in range(count):
        vm, moment = f"vm{chance.randrange(_VMS):03}", now - 365 * _DAY * (1 - number / count)
        kind = chance.choice((entry.COMMAND, entry.MOVED, "backup", "backup"))
        it = entry.Entry(f"{number:012x}", moment, "ha-host1", kind, f"{kind} of {vm}", (vm,))
        yield f"{moment * 1e6:016.0f} {records.text_of(it, indent=None)}"


def _save(top: Path, count: int) -> list[files.LinkFree]:
    """Write backups of an empty disk, a full one each week; return the folder of each VM."""
    cluster = load(yaml.safe_load((CHECKOUT / "pillar/examples/lab.sls").read_text())["kvmha"])
    xml = render(domain.build(cluster, cluster.vms[0])).encode()
    folders = [files.LinkFree(top, f"vm{number:03}") for number in range(_VMS)]
    parent = ""
    for day in range(count // _VMS):
        name, parent = utc(day * _DAY, "%Y%m%dT%H%M%SZ"), parent if day % _CHAIN else ""
        saved = {"domain.xml": xml, "vda.qcow2": _image(top, parent)}
        sums = {file: hashlib.sha256(data).hexdigest() for file, data in saved.items()}
        disks = (SavedDisk("vda", _DISK, "qcow2", bool(parent)),)
        for folder in folders:
            it = Manifest("alpha", folder.name, name, day * _DAY, disks, sums, parent)
            for file, data in {**saved, store.MANIFEST: records.text_of(it).encode()}.items():
                files.write(folder / name / file, data)
        parent = name
    shelf = directory.survey(folders[0], lambda *_: None)
    assert not [it.error for it in shelf.backups.values() if it.error], shelf
    return folders


def _image(top: Path, parent: str) -> bytes:
    path = top.with_name("empty.qcow2")
    backing = ["-u", "-F", "qcow2", "-b", f"../{parent}/vda.qcow2"] if parent else []
    create = ["qemu-img", "create", "-q", "-f", "qcow2", "-o", "cluster_size=4k", *backing]
    subprocess.run([*create, path, str(_DISK)], check=True)
    return path.read_bytes()


def text(results: Measured) -> str:
    """Return the medians for a person."""
    rows = []
    for name, ours in results.kvmha.items():
        times = ratio(ours.median, results.reference[name].median)
        rows.append([name, ours.shown(), results.reference[name].shown(), f"{times or 0:.1f}"])
    return table(["CPU seconds", "kvmha", "reading the files", "ratio"], rows)

"""One VM in a real libvirt and QEMU, and a model of the bytes that its disks and backups must have.

A history is a text such as ``start, write 7, back_up``: methods of ``World``, with a number that
chooses their details. Stand-ins: qemu-io in QEMU's monitor for the guest, folders for the cluster's
filesystems, a tmpfs for the NAS, and ``World`` itself for Pacemaker.
"""

from __future__ import annotations

import os
import random
import shutil
import signal
from collections import Counter
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import pytest
import yaml

from kvmha.core.plan import Plan
from kvmha.core.runner import Runner
from kvmha.core.values import MIB
from kvmha.core.wait import eventually
from kvmha.operations.vm.restore import on_node as restores
from kvmha.operations.vm.restore.survey import Request
from kvmha.operations.vm.snapshot import on_node as snapshots
from kvmha.stack.host import host
from kvmha.stack.node_calls import NodeContext
from kvmha.stack.pacemaker import pacemaker
from kvmha.stack.pacemaker.format_crm_mon import NOT_RUNNING
from kvmha.stack.pillar import load
from kvmha.stack.storage import answers
from kvmha.stack.vm_backup import on_node as backups
from kvmha.stack.vms import leftovers, running_disks, stalls, vm_power
from kvmha.stack.vms.domain import format as domain
from kvmha.stack.vms.domain import overlays, system_definition
from kvmha.stack.vms.domain.desired import Observed, desired_xml
from kvmha.stack.vms.libvirt.binding import Binding
from kvmha.stack.vms.libvirt.blocks import Blocks
from kvmha.stack.vms.libvirt.client import SYSTEM
from kvmha.stack.vms.snapshots.machine import Machine
from tests.conftest import ROOT
from tests.support.backup_site import Site, run

EXAMPLE = ROOT / "pillar/examples/lab.sls"
NAME, NODE = "model", "ha-host1"
VM = {"name": NAME, "memory": "32MiB", "type": "qemu"}
SECTOR, CLUSTER = 512, 65536
MINION = system_definition.Minion(NODE, str, str, str, lambda _: str)
BY_HAND = """<disk type='file'><driver type='qcow2' discard='unmap'/><source file='{}'/>
<target dev='sdg' bus='scsi'/></disk>"""


class PrivateRunner(Runner):
    """Sends all calls of virsh to the test's own libvirt."""

    def __init__(self, uri: str) -> None:
        super().__init__()
        self.uri = uri

    def run(self, argv, **options):
        return super().run([self.uri if word == SYSTEM else word for word in argv], **options)


class World:
    """A disk is known by its letter, the first of its file's name. Disk a is never removed."""

    def __init__(self, site: Site, counts: Counter[str]) -> None:
        self.site, self.counts, self.runner = site, counts, PrivateRunner(site.here.uri)
        self.blocks = Blocks(self.runner, site.here.uri)
        self.history: list[str] = []
        self.runs, self.keep = False, 99
        self.saved: dict[str, dict[str, bytes]] = {}  # by backup and target
        self.of_namesakes: set[str] = set()
        self._create()

    def _create(self) -> None:
        self.entries = {  # SCSI, because no guest has to agree when such a disk is unplugged
            letter: {"file": f"{letter}.{kind}", "format": kind, "size": MIB, "bus": "scsi"}
            for letter, kind in {"a": "qcow2", "b": "raw", "c": "qcow2"}.items()
        }
        self.in_pillar = {"a", "b"}
        self.data = dict.fromkeys("abch", bytes(MIB))
        self.snapshots: dict[str, dict[str, bytes]] = {}  # by name and letter
        self.own: list[str] = []  # backups
        self._load()
        self.site.files.mkdir(exist_ok=True)
        self.site.xml.write_text(desired_xml(self.here.cluster, self.here.vm(NAME), Observed()))

    def pillar(self) -> dict[str, Any]:
        pillar, folder = yaml.safe_load(EXAMPLE.read_text())["kvmha"], self.site.folder
        fast = {"name": "fast", "device": "/dev/disk/by-id/scsi-fast", "mount": f"{folder}/fast"}
        del pillar["validate"]
        pillar["storage"]["filesystems"][0]["mount"] = f"{folder}/vms"
        pillar["storage"]["filesystems"].append(fast)
        entries = (self.entries[letter] for letter in sorted(self.in_pillar))
        disks = [entry | {"size": f"{entry['size'] // MIB}MiB"} for entry in entries]
        settings = {"directory": str(self.site.nas), "keep": self.keep}
        return pillar | {"vms": [VM | {"disks": disks}], "vm_backups": settings}

    def _load(self) -> None:
        self.here = NodeContext(self.runner, load(self.pillar()), NODE, uri=self.runner.uri)

    def play(self, history: str) -> None:
        """Take the steps of ``history``. One that does not apply returns False, and is left out."""
        for step in history.split(","):
            name, _, number = step.strip().partition(" ")
            self.history.append(step.strip())
            if getattr(self, name)(int(number or 0)) is False:
                self.history.pop()
            else:
                self.counts.update(["steps", name])

    def _disks(self, *, stored: bool = False) -> dict[str, domain.Element]:
        is_live = self.runs and not stored
        root = domain.parse(self.site.virsh("dumpxml") if is_live else self.site.xml.read_text())
        return {Path(base).name[0]: disk for base, disk in overlays.disks(root).items()}

    # The guest

    def write(self, number: int) -> bool:
        dice = random.Random(number)
        offset, length = dice.randrange(1 << 20) * SECTOR, dice.choice((1, 8, 128, 300)) * SECTOR
        byte = 1 + len(self.history) % 255
        if number % 8 == 7:
            return self._fill("write -z", offset, length, 0)
        return self._fill(f"write -P {byte}", offset, length, byte)

    def discard(self, number: int) -> bool:
        """Whole clusters, which then read as zeros."""
        return self._fill("discard", number * CLUSTER, (1 + number % 7) * CLUSTER, 0)

    def _fill(self, verb: str, offset: int, length: int, byte: int) -> bool:
        if not self.runs:
            return False
        commands = []
        for letter, disk in self._disks().items():
            data, device = self.data[letter], disk.find("alias").get("name")
            start = (offset + ord(letter) * CLUSTER) % len(data)
            end = min(start + length, len(data))
            self.data[letter] = data[:start] + bytes([byte]) * (end - start) + data[end:]
            for text in (f"{verb} {start} {end - start}", "flush"):
                commands += [
                    f"""qemu-monitor-command {NAME} --hmp 'qemu-io -d {device} "{text}"'"""
                ]
        assert not self.blocks.run("; ".join(commands)).strip()
        return True

    # Power

    def start(self, _: int = 0) -> bool:
        if self.runs:
            return False
        self.site.virsh("create")
        self.runs = True
        return True

    def stop(self, _: int = 0) -> bool:
        """QEMU closes its files, as after a shutdown."""
        if not self.runs:
            return False
        self.runs = False
        self.site.virsh("destroy")
        return True

    def kill(self, _: int) -> bool:
        if not self.runs:
            return False
        self.runs = False
        os.kill(self.site.qemu(), signal.SIGKILL)
        eventually(lambda: self.blocks.run("list", "--name").strip(), timeout=120, interval=0.05)
        return True

    # Snapshots

    def snapshot(self, _: int) -> None:
        name = f"s{len(self.history)}"
        snapshots.create(self.here, NAME, name)
        self.snapshots[name] = {letter: self.data[letter] for letter in self._disks(stored=True)}

    def delete(self, number: int) -> bool:
        if name := _pick(list(self.snapshots), number):
            snapshots.delete(self.here, NAME, name)
            del self.snapshots[name]
        return bool(name)

    def revert(self, number: int) -> bool:
        """kvmha refuses to pass a later snapshot that has more disks."""
        names = list(self.snapshots)
        fit = [it for it in names if set(self.snapshots[it]) == set(self.snapshots[names[-1]])]
        if name := _pick(fit, number):
            snapshots.revert(self.here, NAME, name)
            self.data |= self.snapshots[name]
            self.snapshots = {it: self.snapshots[it] for it in names[: names.index(name) + 1]}
        return bool(name)

    # Disks

    def deploy(self, *, live: bool = True) -> None:
        """Without ``live``, the running VM keeps its set of disks until its next start."""
        self._load()
        cluster = self.here.cluster
        system_definition.apply(self.runner, MINION, cluster, self.here.vm(NAME), None, live=live)
        if self.runs:
            running_disks.apply(self.runner, self.blocks, cluster, str)
            for letter in self.in_pillar & set(self._disks()):
                self.data[letter] = self.data[letter].ljust(self.entries[letter]["size"], b"\0")

    def _entry(self, number: int) -> dict[str, Any]:
        """Start the VM, and return the pillar's entry for a disk that it has."""
        self.start()
        letters = self.in_pillar & set(self._disks()) & set(self._disks(stored=True))
        return self.entries[_pick(sorted(letters, reverse=True), number)]

    def grow(self, number: int) -> None:
        self._entry(number)["size"] += MIB
        self.deploy()

    def move(self, number: int) -> None:
        entry = self._entry(number)
        if not entry.pop("filesystem", ""):
            entry["filesystem"] = "fast"
        self.deploy()

    def convert(self, _: int) -> bool:
        if self.snapshots or (entry := self._entry(1))["format"] != "raw":
            return False
        entry |= {"file": entry["file"].replace("raw", "qcow2"), "format": "qcow2"}
        self.deploy()
        return True

    def add(self, number: int) -> bool:
        """A disk that was removed comes back with its data."""
        if letter := _pick(sorted(self.entries.keys() - self.in_pillar), number):
            self.in_pillar.add(letter)
            self.deploy(live=number % 3 != 2)
        return bool(letter)

    def remove(self, number: int) -> bool:
        if letter := _pick(
            sorted(self.in_pillar.difference("a", *self.snapshots.values())), number
        ):
            self.in_pillar.remove(letter)
            self.deploy(live=number % 3 != 2)
        return bool(letter)

    def attach_by_hand(self, _: int) -> bool:
        if not self.runs or "h" in self._disks():
            return False
        if not (path := self.site.files / "h.qcow2").exists():
            run("qemu-img", "create", "-f", "qcow2", path, MIB)
        self.blocks.run("attach-device", NAME, "/dev/stdin", xml=BY_HAND.format(path))
        return True

    def reuse_name(self, _: int) -> None:
        self.stop()
        self.of_namesakes = set(self.listed())
        without = load(self.pillar() | {"vms": []})
        leftovers.apply(without, NAME, leftovers.plan(self.runner, without, NAME))
        shutil.rmtree(self.site.folder / "fast" / NAME, ignore_errors=True)  # removed disks
        self._create()
        self.deploy()

    # Backups

    def back_up(self, full: int = 0) -> None:
        outcome = backups.back_up(self.here, {NAME: NODE}, bool(full))[NAME]
        assert not outcome.error, outcome.error
        self.check(self.note_backup())

    def note_backup(self) -> str:
        """Return the backup that has just been taken, and remember what it must hold."""
        listed = self.listed()
        (name,) = listed.keys() - self.saved.keys()
        disks = self._disks().items()
        self.saved[name] = {overlays.target_of(disk): self.data[letter] for letter, disk in disks}
        self.own = [*self.own, name][-self.keep :]
        lost = {*self.own, *self.of_namesakes} - listed.keys()
        assert not lost, f"expired too early: {lost}"
        self.counts["incremental" if listed[name].parent else "full"] += 1
        self.counts["expired"] += len(self.saved) - len(listed)
        self.saved = {it: self.saved[it] for it in listed}
        return name

    def expire(self, number: int) -> None:
        self.keep = 1 + number % 3
        self._load()
        self.back_up(full=number % 2)

    def restore(self, number: int) -> bool:
        """In place, which needs the same disks and no snapshot."""
        disks = self._disks(stored=True).items()
        letters = {overlays.target_of(disk): letter for letter, disk in disks}
        name = _pick([it for it in self.own if self.saved[it].keys() == letters.keys()], number)
        if self.snapshots or not name:
            return False
        self._restore(Request(NAME, name))
        for target, letter in letters.items():
            self.data[letter] = self.saved[name][target].ljust(self.entries[letter]["size"], b"\0")
        return True

    def listed(self) -> dict[str, backups.Entry]:
        entries = backups.listing(self.here, (NAME,)).backups
        assert not any(entry.error for entry in entries), entries
        return {entry.name: entry for entry in entries}

    def check(self, name: str) -> None:
        """Restore the backup ``name`` as a new VM, and compare its disks with the model."""
        self._restore(Request(NAME, name, to="clone"))
        folder, restored = next(self.site.folder.glob("*/clone")), {}  # on its first disk's mount
        for path, disk in overlays.disks(domain.parse((folder / "clone.xml").read_text())).items():
            run("qemu-img", "convert", "-f", overlays.format_of(disk), path, folder / "bytes")
            restored[overlays.target_of(disk)] = (folder / "bytes").read_bytes()
        wrong = {target for target, _ in restored.items() ^ self.saved[name].items()}
        assert not wrong, f"backup {name} restores other bytes than {sorted(wrong)} had"
        shutil.rmtree(folder)

    def _restore(self, request: Request) -> None:
        seen = restores.preview(self.here, request)
        restores.restore(self.here, request, seen.plan.digest)
        self.counts["restores"] += 1


def _pick(names: list[str], number: int) -> str:
    """0 is the last of ``names``."""
    return names[-1 - number % len(names)] if names else ""


def _stand_in_for_the_cluster(patch: pytest.MonkeyPatch, world: World) -> None:
    def status(*_: object, **__: object) -> dict[str, Any]:
        resource = {"id": f"vm-{NAME}", "active": world.runs, "nodes": [NODE]}
        resource |= {"managed": True, "blocked": False, "orphaned": False}
        return NOT_RUNNING | {"running": True, "quorate": True, "resources": [resource]}

    patch.setattr(pacemaker, "status", status)
    patch.setattr(pacemaker, "query", lambda *_: None)
    patch.setattr(Machine, "is_kept_stopped", lambda _: not world.runs)
    patch.setattr(vm_power, "plan_stop", lambda *_, **__: Plan())
    patch.setattr(vm_power, "stop", lambda *_, **__: (world.stop(), Plan())[1])
    patch.setattr(vm_power, "start", lambda *_, **__: (world.start(), Plan())[1])
    patch.setattr(leftovers, "_refuse_used", lambda *_: None)
    patch.setattr(host, "type_at", lambda _: "ocfs2")
    patch.setattr(answers, "before_reading", lambda *_: None)
    patch.setattr(stalls, "FOLDER", world.site.folder / "stalled")
    patch.setattr(Binding, "is_here", lambda: False)


@contextmanager
def new_world(site: Site, counts: Counter[str]) -> Iterator[World]:
    """Yield a stopped VM without backups. At the end, all that are listed must still restore."""
    for folder in (*site.nas.iterdir(), site.folder / "vms", site.folder / "fast"):
        shutil.rmtree(folder, ignore_errors=True)
    for name in ("vms", "fast"):
        (site.folder / name).mkdir()
    world = World(site, counts)
    with pytest.MonkeyPatch.context() as patch:
        _stand_in_for_the_cluster(patch, world)
        try:
            world.deploy()
            yield world
            for name in world.listed():
                world.check(name)
            counts["histories"] += 1
        finally:
            print(f"history: {', '.join(world.history)}")
            world.stop()

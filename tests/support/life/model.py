"""What a VM, its snapshots and its backups must hold after each step of a history.

Each command succeeds, or is refused and has changed nothing. The model then takes the next step
that the refusal names, and repeats the command.
"""

from __future__ import annotations

import random
import re
from collections import Counter
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from functools import partial
from typing import Any

from tests.support.life import guest
from tests.support.life.driver import Driver, Refusal

NAME, COPY = "life", "copy"
SECTOR, CLUSTER, MIB = 512, 65536, 1 << 20
SIZE = 2 * MIB
CDS = ("one.iso", "two.iso", "")
_VM = {"memory": "32MiB", "type": "qemu"}
_SCSI = {"type": "scsi", "index": 0, "model": "virtio-scsi"}
# The guest runs no program, so it could not release the controller with its last disk.
_VM |= {"domain": {"devices": {"controllers": [_SCSI]}}}
# Disk a has all defaults, and is never removed. No guest has to agree to unplug a SCSI disk.
_DISKS = {
    "a": {"file": "a.qcow2"},
    "b": {"file": "b.raw", "format": "raw", "bus": "scsi"},
    "c": {"file": "c.qcow2", "bus": "scsi"},
}
_ISO = "mkdir -p {0}/iso; (head -c 32769 /dev/zero; printf CD001%2042s) >{0}/iso/{1}"
_BY_HAND = """test -e {path} || qemu-img create -q -f qcow2 {path} {size}
virsh --quiet attach-device {name} /dev/stdin <<END
<disk type='file'><driver type='qcow2' discard='unmap' cache='none'/><source file='{path}'/>
<target dev='sdg' bus='scsi'/></disk>
END"""


class Life:
    """A step that does not apply returns False, and is left out of the history."""

    def __init__(self, driver: Driver, counts: Counter[str]) -> None:
        self.driver, self.counts = driver, counts
        self.history: list[str] = []
        self.keep, self.serial = 99, 0
        self.saved: dict[str, dict[str, bytes]] = {}  # by backup and target
        self.of_namesakes: set[str] = set()
        self.restored: set[str] = set()  # since the last expiry
        driver.shell("\n".join(_ISO.format(driver.home, iso) for iso in CDS if iso))
        self._create(by_command=False)

    def _create(self, *, by_command: bool) -> None:
        self.names, self.runs, self.medium = [NAME], False, CDS[0]
        self.entries = {letter: entry | {"size": SIZE} for letter, entry in _DISKS.items()}
        self.in_pillar = {"a", "b"}
        self.data = dict.fromkeys("abch", bytes(SIZE))
        self.snapshots: dict[str, tuple[dict[str, bytes], str]] = {}  # data by letter, and the CD
        self.own: list[str] = []  # backups
        self.driver.by_command = by_command
        if by_command:
            self.driver.create_by_command(self._vm(), self.keep)
        else:
            self._edit()
            self.driver.create()
        self.verify()

    @property
    def name(self) -> str:
        return self.names[-1]

    def play(self, history: str) -> None:
        """Take the steps of ``history``, and check the VM after each."""
        for step in map(str.strip, history.split(",")):
            kind, _, number = step.partition(" ")
            self.history.append(step)
            if kind in self.driver.lacks or getattr(self, kind)(int(number or 0)) is False:
                self.history.pop()
                continue
            self.counts.update(["steps", kind])
            if kind not in ("write", "discard"):
                self.verify()

    # Checks

    def verify(self) -> None:
        """The VM runs with its leases if it should, and a start would find all of its data."""
        self.seen = seen = guest.look(self.driver, self.name)
        assert seen.state == ("running" if self.runs else ""), f"the VM is {seen.state or 'off'}"
        assert not seen.unleased, f"the VM has no lease on {sorted(seen.unleased)}"
        for it in filter(None, (seen.stored, seen.live)):
            assert it.cd == self.medium, f"the drive has {it.cd!r}, not {self.medium!r}"
        for letter in seen.disks.keys() & seen.stored.disks.keys():
            assert seen.disks[letter].path == seen.stored.disks[letter].path, "the XML is outdated"
        disks = {**seen.stored.disks, **seen.disks}
        for letter, (size, digest) in zip(
            disks, guest.read(self.driver, disks.values()), strict=True
        ):
            self.data[letter] = self.data[letter].ljust(size, b"\0")  # it may have grown
            assert digest == guest.digest(self.data[letter]), f"disk {letter} has other data"

    def verify_backups(self) -> None:
        """Each listed backup restores to the bytes of its instant."""
        for name in sorted(self.driver.backups().keys() - self.restored):
            self._restore_copy(name)

    def _restore_copy(self, name: str) -> None:
        self.driver.restore(name, to=COPY)
        self._verify_copy(self.saved[name], f"backup {name}")
        self.restored.add(name)
        self.counts["backups restored"] += 1

    def _verify_copy(self, wanted: Mapping[str, bytes], source: str) -> None:
        disks = guest.disks_of_copy(self.driver, COPY)
        found = zip(disks, guest.read(self.driver, disks), strict=True)
        digests = {target: guest.digest(data) for target, data in wanted.items()}
        assert {it.target: digest for it, (_, digest) in found} == digests, f"{source} differs"
        self.driver.shell(f"rm -rf {self.driver.home}/{COPY} {self.driver.fast}/{COPY}")

    # Refusals

    def _command(
        self, command: Callable[[], None], instead: Callable[[], None] | None = None
    ) -> bool:
        """Return False if a refusal has offered another way, which ``instead`` takes."""
        followed = set()
        while True:
            try:
                command()
            except Refusal as refusal:
                text = str(refusal)
                assert guest.look(self.driver, self.name) == self.seen, f"failed halfway: {text}"
            else:
                return True
            self.verify()
            assert text not in followed, f"the next step has not helped: {text}"
            followed.add(text)
            self.counts["refusals"] += 1
            if instead and re.search("choose another backup.* or restore with to=NAME", text):
                instead()
                return False
            self._follow(text)

    def _follow(self, text: str) -> None:
        if later := re.search(r"first delete the later snapshots: ([\w, ]+)", text):
            self._delete_all(later[1].split(", "))
        elif re.search("(undo the edit|put the disk back.*), and delete the snapshots first", text):
            self._edit({letter: self._as_stored(letter) for letter in self.seen.stored.disks})
            self._delete_all(list(self.snapshots))
            self._edit()
        else:
            raise AssertionError(f"no next step to follow: {text}")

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
        requests = {}
        for letter, disk in self.seen.disks.items():
            data = self.data[letter]
            start = (offset + ord(letter) * CLUSTER) % len(data)
            end = min(start + length, len(data))
            self.data[letter] = data[:start] + bytes([byte]) * (end - start) + data[end:]
            requests[disk] = f"{verb} {start} {end - start}"
        guest.write(self.driver, self.name, requests)
        return True

    # Power and hosts

    def start(self, _: int) -> bool:
        return self._switch(self.driver.start, runs=True)

    def stop(self, _: int) -> bool:
        return self._switch(self.driver.stop, runs=False)

    def kill(self, _: int) -> bool:
        return self._switch(self.driver.kill, runs=False)

    def _switch(self, command: Callable[[], None], *, runs: bool) -> bool:
        if self.runs == runs:
            return False
        self._command(command)
        self.runs = runs
        return True

    def crash(self, _: int) -> bool:
        return self.runs and self._command(partial(self.driver.crash, moves=False))

    def failover(self, _: int) -> bool:
        return self.runs and self._command(partial(self.driver.crash, moves=True))

    def migrate(self, _: int) -> bool:
        return self.runs and self._command(self.driver.migrate)

    # Snapshots

    def snapshot(self, _: int) -> None:
        self.serial += 1
        self._command(partial(self.driver.snapshot, name := f"s{self.serial}"))
        self.snapshots[name] = {it: self.data[it] for it in self.seen.stored.disks}, self.medium

    def delete(self, number: int) -> bool:
        if name := _pick(list(self.snapshots), number):
            self._command(partial(self.driver.delete_snapshot, name))
            del self.snapshots[name]
        return bool(name)

    def _delete_all(self, names: Sequence[str]) -> None:
        for name in names:
            self.driver.delete_snapshot(name)
            del self.snapshots[name]
            self.verify()

    def revert(self, number: int) -> bool:
        if name := _pick(list(self.snapshots), number):
            self._command(partial(self.driver.revert, name))
            data, self.medium = self.snapshots[name]
            self.data |= data
            for later in list(self.snapshots)[list(self.snapshots).index(name) + 1 :]:
                del self.snapshots[later]
        return bool(name)

    # The pillar

    def _edit(self, entries: Mapping[str, dict[str, Any]] | None = None) -> None:
        self.driver.edit(self._vm(entries), self.keep)

    def _vm(self, entries: Mapping[str, dict[str, Any]] | None = None) -> dict[str, Any]:
        entries = entries or {letter: self.entries[letter] for letter in self.in_pillar}
        disks = [it | {"size": f"{it['size'] // MIB}MiB"} for _, it in sorted(entries.items())]
        vm = _VM | {"name": self.name, "disks": disks, "cdrom": f"{self.driver.home}/iso/{CDS[0]}"}
        former = {"former_names": self.names[:-1]} if self.names[:-1] else {}
        return vm | former

    def _deploy(self, *, live: bool = True) -> None:
        """A running VM then has each of its disks as the pillar says. A stopped one waits."""
        self._edit()
        self._command(partial(self.driver.deploy, live=live))
        self._verify_deployed()

    def _verify_deployed(self) -> None:
        self.verify()
        assert self.seen.stored.disks.keys() == self.in_pillar
        for letter in self.in_pillar & self.seen.disks.keys() if self.runs else ():
            assert str(self.seen.disks[letter].base) == self._path(letter)
            assert len(self.data[letter]) >= self.entries[letter]["size"], "it has not grown"

    def _path(self, letter: str) -> str:
        entry = self.entries[letter]
        mount = self.driver.fast if entry.get("filesystem") else self.driver.home
        return f"{mount}/{self.name}/{entry['file']}"

    def _as_stored(self, letter: str) -> dict[str, Any]:
        """Return the entry of a disk without the move or conversion that is still to come."""
        base, entry = self.seen.stored.disks[letter].base, dict(self.entries[letter])
        entry.pop("filesystem", None)
        entry |= {"filesystem": "fast"} if base.is_relative_to(self.driver.fast) else {}
        entry |= {"format": base.suffix[1:]} if "format" in entry else {}
        return entry | {"file": base.name}

    def _entry(self, number: int) -> dict[str, Any]:
        letters = self.in_pillar & self.seen.stored.disks.keys()
        return self.entries[_pick(sorted(letters), number)]

    def grow(self, number: int) -> None:
        self._entry(number)["size"] += MIB
        if not (self.driver.by_command and self.runs):
            self._deploy()
            return
        sizes = [disk["size"] for disk in self._vm()["disks"]]
        self._command(partial(self.driver.resize_by_command, sizes))
        self._verify_deployed()

    def move(self, number: int) -> None:
        if not (entry := self._entry(number)).pop("filesystem", ""):
            entry["filesystem"] = "fast"
        self._deploy()

    def convert(self, _: int) -> bool:
        if "b" not in self.in_pillar & self.seen.stored.disks.keys():
            return False
        form = "qcow2" if self.entries["b"]["format"] == "raw" else "raw"
        self.entries["b"] |= {"file": f"b.{form}", "format": form}
        self._deploy()
        return True

    def add(self, number: int) -> bool:
        """A disk that was removed comes back with its data, unless a rename has left it behind."""
        if letter := _pick(sorted(self.entries.keys() - self.in_pillar), number):
            if self._path(letter) not in self.seen.files:
                self.data[letter] = bytes(SIZE)
            self.in_pillar.add(letter)
            self._deploy(live=number % 3 != 2)
        return bool(letter)

    def remove(self, number: int) -> bool:
        if letter := _pick(sorted(self.in_pillar & self.seen.stored.disks.keys() - {"a"}), number):
            self.entries[letter] = self._as_stored(letter)
            self.in_pillar.remove(letter)
            self._deploy(live=number % 3 != 2)
        return bool(letter)

    def attach_by_hand(self, _: int) -> bool:
        if not self.runs or "h" in self.seen.disks:
            return False
        path = f"{self.driver.home}/{self.name}/h.qcow2"
        self.driver.shell(_BY_HAND.format(path=path, size=SIZE, name=self.name))
        return True

    def cd(self, number: int) -> None:
        iso = _pick([it for it in CDS if it != self.medium], number)
        self._command(partial(self.driver.change_cd, iso))
        self.medium = iso

    # Names and copies

    def rename(self, _: int) -> bool:
        if self.driver.by_command:  # no command gives its file another name
            return False
        self.names.append(f"{NAME}{len(self.names)}")
        self._edit()
        self.driver.rename()
        self.restored.clear()
        self.verify()
        self._deploy()
        return True

    def reuse_name(self, _: int) -> bool:
        """A new VM takes the place of this one, whose backups must stay."""
        return self._replace(by_command=self.driver.by_command)

    def create_vm(self, _: int) -> bool:
        """The same, and commands create, resize and delete the new VM."""
        return self._replace(by_command=True)

    def _replace(self, *, by_command: bool) -> bool:
        if self.name != NAME:
            return False
        self.of_namesakes = set(self.driver.backups())
        if self.driver.by_command:
            self._delete_by_command()
        else:
            self.stop(0)
            self.driver.delete_vm()
        self.driver.shell(f"rm -rf {self.driver.fast}/{NAME}")  # disks that were removed
        self._create(by_command=by_command)
        return True

    def _delete_by_command(self) -> None:
        """The preview names each disk, and the VM's folder is gone afterwards."""
        disks = {str(it.path) for it in self.seen.stored.disks.values()}
        assert disks <= {*self.driver.delete_by_command()}, "the preview lacks a disk"
        self.driver.shell(f"test ! -e {self.driver.home}/{NAME}")

    def clone(self, number: int) -> None:
        """Of the VM, or of a snapshot."""
        name = _pick([*self.snapshots, ""], number)
        self._command(partial(self.driver.clone, COPY, name))
        data = self.snapshots[name][0] if name else {it: self.data[it] for it in self.seen.disks}
        disks = self.seen.stored.disks if name else self.seen.disks
        self._verify_copy(
            {disks[it].target: data[it] for it in data}, f"the clone of {name or 'it'}"
        )

    # Backups

    def back_up(self, number: int) -> None:
        self._command(partial(self.driver.back_up, full=number % 10 == 9))
        self.note_backup()

    def note_backup(self) -> None:
        """Remember what the backup must hold that has just been taken."""
        listed = self.driver.backups()
        (name,) = listed.keys() - self.saved.keys()
        self.saved[name] = {disk.target: self.data[it] for it, disk in self.seen.disks.items()}
        self.own = [*self.own, name][-self.keep :]
        lost = {*self.own, *self.of_namesakes} - listed.keys()
        assert not lost, f"expired too early: {lost}"
        self.counts["incremental" if listed[name] else "full"] += 1
        if expired := len(self.saved) - len(listed):
            self.counts["expired"] += expired
            self.restored.clear()
        self.saved = {it: self.saved[it] for it in listed}

    def expire(self, number: int) -> None:
        """A backup with a lower ``keep``. Older ones are restored first, while they still exist."""
        self.verify_backups()
        keep, self.keep = self.keep, 1 + number % 3
        self._edit()
        self.back_up(9 * (number % 2))
        self.keep = keep
        self._edit()

    def restore(self, number: int) -> bool:
        """In place."""
        if not (name := _pick(self.own, number)):
            return False
        if self._command(partial(self.driver.restore, name), partial(self._restore_copy, name)):
            self.snapshots.clear()
            for letter, disk in self.seen.stored.disks.items():
                self.data[letter] = self.saved[name][disk.target]
        return True


def _pick(names: Sequence[str], number: int) -> str:
    """0 is the last of ``names``."""
    return names[-1 - number % len(names)] if names else ""


@contextmanager
def new_life(driver: Driver, counts: Counter[str] | None = None) -> Iterator[Life]:
    """Yield a stopped VM without backups. At the end, all that are listed must restore."""
    life = Life(driver, Counter() if counts is None else counts)
    try:
        yield life
        life.verify_backups()
        life.counts["histories"] += 1
    finally:
        print(f"KVMHA_MODEL_HISTORY='{', '.join(life.history)}'", flush=True)

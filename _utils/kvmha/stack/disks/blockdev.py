"""Block devices: what they carry, who uses them, and emptying one that may be emptied.

Everything works on regular files as well.
"""

from __future__ import annotations

import errno
import fcntl
import hashlib
import json
import os
import re
import shlex
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager, nullcontext
from functools import partial
from pathlib import Path
from typing import Any

from kvmha.core import records
from kvmha.core.consent import NO_NOTE, UNKNOWN, Note, Signature, described
from kvmha.core.errors import KvmhaError, StalePlan
from kvmha.core.immutable import immutable
from kvmha.core.runner import Runner
from kvmha.core.values import MIB
from kvmha.core.wait import eventually
from kvmha.stack.disks import disk_io, format_layout, format_sbd, identity, openers, samples, stack
from kvmha.stack.disks.samples import PAGE

NOTE_PREFIX = b"kvmha: "
_USED_SINCE = "data written after an interrupted run"
# Where a first partition begins: at 1 MiB today, at sector 63 on disks from before 2010.
_FIRST_PARTITIONS = (MIB, 63 * 512)
_READS_AT_ONCE = 8
_LOCK_TIMEOUT = 10.0  # seconds: udev locks a disk for moments, and looks at it


@immutable
class Held:
    """A device that this run has for itself.

    ``path`` is the kernel's own name for it, which cannot pass to another disk meanwhile;
    ``stamp`` stands for what it is and carried when it was taken.
    """

    path: str
    stamp: str


@immutable
class _StoredNote:
    """A ``Note``, with the ``identity`` of the disk that it was written to."""

    text: str
    gave_up: str
    identity: str


def probe(runner: Runner, path: str) -> tuple[Signature, ...]:
    """Return everything that ``path`` carries; empty means that it is blank.

    Asks wipefs, which knows filesystems, RAID, LVM and partition tables, and lists all of
    them where blkid gives up at two; looks itself for an SBD header, which wipefs does not
    know. Where both find nothing, bytes other than zero in any of the places of
    ``samples`` are content: that of a partition whose table is gone, or unknown data.
    A note of ours (``read_note``) is no content. With one, unknown data is what that run left only
    while the first page is blank: any other use of a disk writes there. Else it is called by
    another name, so that nobody takes it for the rest of a run. Changes nothing.
    """
    disk_io.require(path)
    known = _signatures(runner, path)
    if known or is_blank(path):
        return known
    if read_note(path).text:
        return (Signature(_USED_SINCE if any(disk_io.read(path, 0, PAGE)) else UNKNOWN),)
    return _first_partition(runner, path) or (Signature(UNKNOWN),)


def _signatures(runner: Runner, path: str) -> tuple[Signature, ...]:
    header, slots = read_sbd(path)
    if header:
        nodes = tuple(re.sub(r"[\s,]", "?", _printable(name)) for name in slots)
        return (Signature("sbd", uuid=header.uuid, nodes=nodes),)
    listed = runner.run(["wipefs", "--json", "--no-act", path]).stdout
    signatures = (json.loads(listed) if listed.strip() else {}).get("signatures") or ()
    return tuple(_signature(item) for item in signatures)


def read_sbd(path: str) -> tuple[format_sbd.Header | None, dict[str, str]]:
    """Return SBD's header on ``path``, None where there is none, and node -> message."""
    header = format_sbd.parse(disk_io.read(path, 0, PAGE))
    slots = format_sbd.parse_slots(disk_io.read(path, 0, header.length), header) if header else {}
    return header, slots


def stamp(path: str, *more: tuple[int, bytes]) -> str:
    """Return twelve digits that stand for the identity of ``path`` and for what it carries.

    They come from the places of ``kvmha.stack.disks.samples``. A note of ours counts as zeros. With
    ``more``, bytes by their offset, the stamp is that of the disk once they are written.
    """
    disk_io.require(path)
    checksum = hashlib.sha256(f"{identity.identity(path)} {disk_io.size(path)}".encode())
    for _, data in _samples(path, *more):
        checksum.update(data)
    return checksum.hexdigest()[:12]


def is_blank(path: str, behind: int = 0) -> bool:
    """Tell whether ``path`` has nothing but zeros where it is looked at, from ``behind`` on."""
    for offset, data in _samples(path):
        rest = data[max(behind - offset, 0) :]
        if rest.count(0) != len(rest):
            return False
    return True


@contextmanager
def held(path: str) -> Iterator[Held]:
    """Take ``path`` for this run, so that no second one on this node writes to it.

    Raises KvmhaError when another run has it for more than some seconds. Whoever is no run of
    ours is kept away by ``wipe`` alone: mkfs and its like want the device for themselves.
    """
    disk_io.require(path)
    # udev looks at a disk again when one who may write closes it, and by then finds no lock.
    with disk_io.opened(path, os.O_RDWR) as fd:
        lock(fd, f"{path} is being written by another run on this node")
        name = str(Path(f"/proc/self/fd/{fd}").readlink())
        yield Held(name, stamp(name))


def lock(fd: int, busy: str, timeout: float = _LOCK_TIMEOUT) -> None:
    """Lock an open file; raise TimedOut, saying ``busy``, when another has it for ``timeout`` s."""

    def taken() -> str:
        try:
            fcntl.flock(fd, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            return busy
        return ""

    eventually(taken, timeout=timeout, interval=0.2)


def in_use(path: str, *, alone: bool = False, held: bool = True) -> str:
    """Return who uses ``path`` on this node (``mounted at /x``, ``held by dm-3``), or nothing.

    Asks the kernel for exclusive use, as mkfs does; partitions of the device count, and unless it
    is meant ``alone``, so do other paths to the disk. Unless ``held`` counts, neither does a map
    that nobody uses. SBD and QEMU do not claim their disks: see ``openers``.
    """
    number = identity.number(path)
    if not number:
        return ""
    user = stack.user if held else stack.use
    try:
        os.close(os.open(path, os.O_RDONLY | os.O_EXCL))
    except OSError as error:
        if error.errno != errno.EBUSY:
            raise KvmhaError(f"{path} cannot be opened: {error.strerror}") from None
        is_free = not held and stack.holders(number)
        return user(number) or ("" if is_free else "in use by the kernel of this node")
    others = () if alone else stack.other_paths(number)
    # What a multipath map stands on is held by the map itself.
    users = (user(other) for other in others if number not in stack.above(other))
    return next(filter(None, users), "")


def wipe(runner: Runner, disk: Held, note: Note = NO_NOTE) -> None:
    """Destroy what ``disk`` carries, so that nothing is found on it but ``note``.

    While it is open for nobody else, it is compared with what it was when it was taken: what came
    to it since then was not judged. The note comes last, and one that was there goes first: it
    never stands beside what is left of somebody's data, so that a wipe cut short, which takes a
    second at most, has to be consented to anew. Partitions are taken from this node's kernel, so
    that nobody mounts one meanwhile. Raises KvmhaError when the disk or a part of it is in use,
    also by a program that has it open, as QEMU and sbd do; StalePlan when it is not the same.
    """
    path = disk.path
    _refuse_used(path)
    with disk_io.claimed(path) as fd:
        if stamp(path) != disk.stamp:
            raise StalePlan(
                f"{path} was modified while this run was checking it",
                hint="find out what is writing to the disk; check every host that has access to it",
            )
        if _is_noted(path):
            disk_io.write(fd, note_offset(path), bytes(PAGE))
            os.fsync(fd)
        if not is_blank(path):
            if stack.partitions(identity.number(path)):
                runner.run(
                    ["partx", "--delete", path],
                    hint=f"check whether its partitions are in use: lsblk {path}",
                )
            _zero(fd, path)
            # By force, since it is open for us alone.
            runner.run(["wipefs", "--all", "--force", "--quiet", path], timeout=300)
        if note.text:
            disk_io.write(fd, note_offset(path), _page(path, note))
            os.fsync(fd)


def _refuse_used(path: str) -> None:
    """Raise KvmhaError when the kernel or another program of this node uses ``path``."""
    # Longer than another run of ours waits for the disk, with it open.
    if busy := in_use(path) or openers.opener(path, patience=1.5 * _LOCK_TIMEOUT):
        raise KvmhaError(
            f"{path} is {busy}", hint="stop everything that uses the disk, then try again"
        )


def written_since(runner: Runner, path: str) -> str:
    """Return what somebody has put on a new volume of ours since lvcreate made it, or nothing.

    lvcreate leaves no signature and a blank first page (lvcreate(8), ``--wipesignatures`` and
    ``--zero``); what is behind that may be what the volume's extents held before.
    """
    head = disk_io.read(path, 0, PAGE)
    signatures = _signatures(runner, path)
    return described(signatures) or (UNKNOWN if head.count(0) != len(head) else "")


def empty(path: str) -> None:
    """Make ``path`` blank to ``probe``: for a device of ours that nobody has used yet."""
    with disk_io.claimed(path) as fd:
        _zero(fd, path)


def write_last(path: str, data: bytes) -> None:
    """Write ``data`` to the end of the device ``path``, from the place of the note on."""
    disk_io.write_at(path, note_offset(path), data)


def read_note(path: str) -> Note:
    """Return the note that ``wipe`` wrote to this very disk, an empty one when there is none.

    That on a copy of the disk, a snapshot or a clone, says nothing of the copy. Raises KvmhaError
    for a note that is newer or damaged.
    """
    offset = note_offset(path)
    data = disk_io.read(path, offset, PAGE)
    if not data.startswith(NOTE_PREFIX):
        return NO_NOTE
    text = data.removeprefix(NOTE_PREFIX).partition(b"\n")[0].decode(errors="replace")
    hint = (
        f"erase the note: dd if=/dev/zero of={shlex.quote(path)} bs={PAGE} seek={offset // PAGE} "
        "count=1 conv=notrunc,fsync"
    )
    note = records.parse(_StoredNote, text, f"kvmha's note on {path}", hint=hint)
    return Note(note.text, note.gave_up) if note.identity == identity.identity(path) else NO_NOTE


def leave_note(path: str, note: Note = NO_NOTE) -> None:
    """Put ``note`` in place of the one on ``path``, if there is one; zeros for an empty one."""
    if _is_noted(path):
        write_last(path, _page(path, note) if note.text else bytes(PAGE))


def note_offset(path: str) -> int:
    """Return where the note of ``path`` is, in bytes: 1 MiB before its end.

    No mkfs writes there: the filesystem ends before it, and mkfs.xfs clears the last 128 KiB.
    """
    whole = disk_io.size(path)
    return (whole - min(MIB, whole // 2)) // PAGE * PAGE


def _signature(item: dict[str, Any]) -> Signature:
    kind, label, uuid = (_printable(item.get(key) or "") for key in ("type", "label", "uuid"))
    return Signature(kind or UNKNOWN, label, uuid)


def _printable(text: str) -> str:
    return "".join(char if char.isprintable() else "?" for char in text)


def _first_partition(runner: Runner, path: str) -> tuple[Signature, ...]:
    """Return what is where a first partition would begin, on a disk that has none any more."""
    for offset in _FIRST_PARTITIONS:
        argv = ["blkid", "--probe", "--output", "export", "--offset", str(offset), path]
        lines = runner.run(argv, ok=(0, 2, 8)).stdout.splitlines()
        properties = dict(line.partition("=")[::2] for line in lines)
        if properties.get("TYPE"):
            return (_signature({key.lower(): value for key, value in properties.items()}),)
    return ()


def _is_noted(path: str) -> bool:
    return disk_io.read(path, note_offset(path), PAGE).startswith(NOTE_PREFIX)


def _page(path: str, note: Note) -> bytes:
    stored = _StoredNote(note.text, note.gave_up, identity.identity(path))
    return (NOTE_PREFIX + records.text_of(stored, indent=None).encode()).ljust(PAGE, b"\0")


def _samples(path: str, *more: tuple[int, bytes]) -> Iterator[tuple[int, bytes]]:
    """Yield offset and bytes of each place that is looked at.

    A note of ours is all zeros; ``more`` is as if it were written already.
    """
    written = [(note_offset(path), bytes(PAGE)), *more] if _is_noted(path) else more

    def place(offset: int, length: int) -> bytes:
        data = disk_io.read(path, offset, length)
        for at, new in written:
            data = _with(data, at - offset, new)
        return data

    places = list(_places(path, place))
    executor = ThreadPoolExecutor(_READS_AT_ONCE) if identity.number(path) else nullcontext()
    with executor as pool:
        contents = (pool.map if pool else map)(lambda sample: place(*sample), places)
        yield from zip((offset for offset, _ in places), contents, strict=True)


def _places(path: str, reader: format_layout.Reader) -> Iterator[tuple[int, int]]:
    whole = disk_io.size(path)
    return samples.places(whole, format_layout.edges(reader, whole))


def _with(data: bytes, at: int, written: bytes) -> bytes:
    """Return ``data`` with ``written`` at the place ``at``, as far as that lies in it."""
    start, end = max(at, 0), min(at + len(written), len(data))
    return data[:start] + written[start - at : end - at] + data[end:] if start < end else data


def _zero(fd: int, path: str) -> None:
    """Make every place zero that is looked at.

    The first one at the end: by it the others are known, also to the run after one cut short.
    """
    for offset, length in reversed(list(_places(path, partial(disk_io.read, path)))):
        disk_io.write(fd, offset, bytes(length))
    os.fsync(fd)

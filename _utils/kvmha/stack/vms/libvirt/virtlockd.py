"""Releases and acquires the disk leases of running guests, by RPC to this host's virtlockd.

No libvirt command releases a lease in a former lockspace, on a disk's copy or on a backing file. So
this sends the requests of libvirt's own lock plugin: src/locking/lock_protocol.x.
"""

from __future__ import annotations

import hashlib
import re
import struct
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import replace
from pathlib import Path
from uuid import UUID

from kvmha.core import files, xml_text
from kvmha.core.errors import KvmhaError
from kvmha.core.immutable import immutable
from kvmha.core.plan import DEPLOY
from kvmha.stack.host.processes import handles, link, name, processes
from kvmha.stack.vms.libvirt import rpc

RUN = Path("/run/libvirt")
_PROGRAM = 0xEA7BEEF
_REGISTER, ACQUIRE, RELEASE, _CREATE_LOCKSPACE = 1, 6, 7, 8
_SHARED, CREATE = 1, 2
_KEY = re.compile("[0-9a-f]{64}")  # without a lockspace, a disk's file is its own lease
_SECONDS = 600  # a lock waits until a dead host is fenced
_HINT = f"see journalctl -u virtlockd, then repeat {DEPLOY}"


@immutable
class Guest:
    """A guest on this host, as an owner of virtlockd leases.

    ``owner`` is its encoded identity in virtlockd's protocol. ``sources`` maps the path of each
    writable disk to the flags of its lease.
    """

    name: str
    owner: bytes
    state: str
    sources: Mapping[str, int]
    pid: int

    @property
    def disks(self) -> dict[str, int]:
        """The lease flags of each disk, keyed by the lease's name in the lockspace."""
        return {key_of(path): flags for path, flags in self.sources.items()}


def held() -> list[Path]:
    """Return the lease files that virtlockd has open."""
    return [path for path in open_files() if _KEY.fullmatch(path.name)]


def guest_names() -> set[str]:
    """Return the guests of this host, even while libvirt is down."""
    return {guest.name for guest in guests()}


def release(vm: str, path: str) -> None:
    """Release the lease that ``vm`` has on the file ``path``, if there is one."""
    for lease in (it for it in open_files() if it.name == key_of(path) or it == Path(path)):
        if not any(request(it.owner, RELEASE, lease, 0) for it in guests() if it.name == vm):
            raise KvmhaError(f"virtlockd does not release the lease of {vm} on {path}", hint=_HINT)


@contextmanager
def released(vm: str, paths: Sequence[str]) -> Iterator[None]:
    """Release the VM's leases on the backing files ``paths``, before and after the block.

    libvirt acquires a lease whenever it writes to a backing file, and never releases it. That
    leftover lease keeps libvirt from writing to the file again, and from resuming the guest on it.
    The release before the block removes any lease that a killed job has left.
    """
    for path in paths:
        release(vm, path)
    try:
        yield
    finally:
        for path in paths:
            release(vm, path)


def retake(old: Sequence[Path], new: Path) -> None:
    """Move all guests' leases from the lockspaces ``old`` to ``new``. Safe to repeat."""
    before: list[Guest] = []
    while (current := list(guests())) != before:  # one may pause or end meanwhile
        owners = {guest.owner for guest in current}
        ended = [replace(guest, state="") for guest in before if guest.owner not in owners]
        for key in {path.name for path in held()}.union(*(guest.disks for guest in current)):
            _retake(key, [*current, *ended], old, new)
        before = current


def _retake(key: str, guests: Sequence[Guest], old: Sequence[Path], new: Path) -> None:
    """Release the lease ``key`` in all lockspaces, and acquire it again in ``new``.

    If the lease is for a guest's disk, it is acquired only while that guest runs, and not while it
    is paused. Any other lease, such as for the copy of a disk, goes back to the guest that held it.
    """
    users = [guest for guest in guests if key in guest.disks]
    released = {
        guest.owner
        for guest in users or guests
        for folder in (*old, new)
        if request(guest.owner, RELEASE, folder / key, 0)
    }
    for guest in users or guests:
        is_due = guest.state == "running" if users else guest.state and guest.owner in released
        flags = guest.disks.get(key, 0) | CREATE
        if is_due and not request(guest.owner, ACQUIRE, new / key, flags):
            raise KvmhaError(f"{guest.name} runs without its lease {new / key}", hint=_HINT)


def guests() -> Iterator[Guest]:
    """Yield the guests whose QEMU process is running, from libvirt's status files."""
    for path in sorted(RUN.glob("qemu/*.xml")):
        status = xml_text.parse(files.read(path) or "<ended/>", str(path))
        domain, pid = status.find("domain"), int(status.get("pid", 0))
        if domain is None or not Path(f"/proc/{pid}").exists():
            continue
        disks = {
            str(source): _SHARED if disk.xpath("shareable") else 0
            for disk in domain.xpath("devices/disk[not(readonly)]")
            for source in disk.xpath("source/@file | source/@dev")
        }
        numbers = struct.pack(">iI", int(domain.get("id")), pid)
        owner = UUID(domain.findtext("uuid")).bytes + rpc.string(path.stem) + numbers
        yield Guest(path.stem, owner, status.get("state"), disks, pid)


def open_files() -> list[Path]:
    """Return all files that virtlockd has open."""
    daemons = (process for process in processes() if name(process) == "virtlockd")
    return [Path(link(it).removesuffix(" (deleted)")) for of in daemons for it in handles(of)]


def key_of(path: str) -> str:
    """Return the name of a disk's lease in a lockspace."""
    return hashlib.sha256(path.encode()).hexdigest()


def request(owner: bytes, procedure: int, lease: Path, flags: int, seconds: int = _SECONDS) -> bool:
    """Ask virtlockd to acquire or release ``lease`` for ``owner``; return True on success.

    The lease belongs to the QEMU process, and outlasts our connection.
    """
    space, key = (str(lease.parent), lease.name) if _KEY.fullmatch(lease.name) else ("", str(lease))
    arguments = rpc.string(space) + rpc.string(key) + struct.pack(">I", flags)
    return _send(seconds, (_REGISTER, owner + bytes(4)), (procedure, arguments))


def register_lockspace(folder: str, seconds: int) -> None:
    """Register ``folder`` with virtlockd, as libvirt does only at its start. Safe to repeat."""
    if not _send(seconds, (_CREATE_LOCKSPACE, rpc.string(folder))):
        raise KvmhaError(f"virtlockd refuses the lockspace {folder}", hint=_HINT)


def _send(seconds: int, *calls: tuple[int, bytes]) -> bool:
    try:
        with rpc.connected(RUN / "virtlockd-sock", seconds) as daemon:
            return all(rpc.call(daemon, _PROGRAM, *call) is not None for call in calls)
    except OSError as error:
        raise KvmhaError(f"virtlockd does not respond: {error}", hint=_HINT) from None

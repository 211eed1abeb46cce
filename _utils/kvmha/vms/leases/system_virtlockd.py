"""Has this host's virtlockd release the leases of running guests, and acquire them elsewhere.

No command of libvirt releases a lease in a former lockspace, or that of a disk's copy. So these are
the requests of its own plugin: src/locking/lock_protocol.x.
"""

from __future__ import annotations

import hashlib
import re
import socket
import struct
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from pathlib import Path
from uuid import UUID

from kvmha.core import files, xml_text
from kvmha.core.errors import KvmhaError
from kvmha.core.plan import DEPLOY
from kvmha.host.system_processes import handles, link, name, processes

RUN = Path("/run/libvirt")
_PROGRAM, _VERSION = 0xEA7BEEF, 1
_REGISTER, _ACQUIRE, _RELEASE = 1, 6, 7
_SHARED, _CREATE = 1, 2
_KEY = re.compile("[0-9a-f]{64}")  # without a lockspace, a disk's file is its own lease
_HEADER = struct.Struct(">7I")  # length, program, version, procedure, type, serial, status
_SECONDS = 600  # a lock waits until a dead host is fenced
_HINT = f"see journalctl -u virtlockd, then repeat {DEPLOY}"


@dataclass(frozen=True)
class _Guest:
    """``owner`` is how virtlockd knows it. ``disks`` has the flags of each lease, by its key."""

    name: str
    owner: bytes
    state: str
    disks: Mapping[str, int]


def held() -> list[Path]:
    """Return the lease files that virtlockd has open."""
    return [path for path in _open_files() if _KEY.fullmatch(path.name)]


def guest_names() -> set[str]:
    """Return the guests of this host, even while libvirt is down."""
    return {guest.name for guest in _guests()}


def release(vm: str, path: str) -> None:
    """Release the lease that ``vm`` has on the file ``path``, if there is one."""
    for lease in (it for it in _open_files() if it.name == _key(path) or it == Path(path)):
        if not any(_request(guest, _RELEASE, lease, 0) for guest in _guests() if guest.name == vm):
            raise KvmhaError(f"virtlockd does not release the lease of {vm} on {path}", hint=_HINT)


def retake(old: Sequence[Path], new: Path) -> None:
    """Give each guest its leases in ``new``, and none in ``old``; safe to repeat."""
    before: list[_Guest] = []
    while (guests := list(_guests())) != before:  # one may pause or end meanwhile
        owners = {guest.owner for guest in guests}
        ended = [replace(guest, state="") for guest in before if guest.owner not in owners]
        for key in {path.name for path in held()}.union(*(guest.disks for guest in guests)):
            _retake(key, [*guests, *ended], old, new)
        before = guests


def _retake(key: str, guests: Sequence[_Guest], old: Sequence[Path], new: Path) -> None:
    """A paused guest has no lease on its disks. Others, such as a copy's, keep their holder."""
    users = [guest for guest in guests if key in guest.disks]
    released = {
        guest.owner
        for guest in users or guests
        for folder in (*old, new)
        if _request(guest, _RELEASE, folder / key, 0)
    }
    for guest in users or guests:
        is_due = guest.state == "running" if users else guest.state and guest.owner in released
        if is_due and not _request(guest, _ACQUIRE, new / key, guest.disks.get(key, 0) | _CREATE):
            raise KvmhaError(f"{guest.name} runs without its lease {new / key}", hint=_HINT)


def _guests() -> Iterator[_Guest]:
    for path in sorted(RUN.glob("qemu/*.xml")):
        status = xml_text.parse(files.read(path) or "<ended/>", str(path))
        domain, pid = status.find("domain"), int(status.get("pid", 0))
        if domain is None or not Path(f"/proc/{pid}").exists():
            continue
        disks = {
            _key(source): _SHARED if disk.xpath("shareable") else 0
            for disk in domain.xpath("devices/disk[not(readonly)]")
            for source in disk.xpath("source/@file | source/@dev")
        }
        numbers = struct.pack(">iI", int(domain.get("id")), pid)
        owner = UUID(domain.findtext("uuid")).bytes + _string(path.stem) + numbers
        yield _Guest(path.stem, owner, status.get("state"), disks)


def _open_files() -> list[Path]:
    daemons = (process for process in processes() if name(process) == "virtlockd")
    return [Path(link(it).removesuffix(" (deleted)")) for of in daemons for it in handles(of)]


def _key(path: str) -> str:
    return hashlib.sha256(path.encode()).hexdigest()


def _request(guest: _Guest, procedure: int, lease: Path, flags: int) -> bool:
    """Return True if virtlockd has done it. A lease belongs to QEMU, and outlasts our call."""
    space, key = (str(lease.parent), lease.name) if _KEY.fullmatch(lease.name) else ("", str(lease))
    arguments = _string(space) + _string(key) + struct.pack(">I", flags)
    try:
        with socket.socket(socket.AF_UNIX) as daemon:
            daemon.settimeout(_SECONDS)
            daemon.connect(str(RUN / "virtlockd-sock"))
            is_known = _call(daemon, _REGISTER, guest.owner + bytes(4))
            return is_known and _call(daemon, procedure, arguments)
    except (OSError, struct.error) as error:
        raise KvmhaError(f"virtlockd does not respond: {error}", hint=_HINT) from None


def _call(daemon: socket.socket, procedure: int, arguments: bytes) -> bool:
    header = _HEADER.pack(_HEADER.size + len(arguments), _PROGRAM, _VERSION, procedure, 0, 0, 0)
    daemon.sendall(header + arguments)
    with daemon.makefile("rb") as reply:
        length, *_, status = _HEADER.unpack(reply.read(_HEADER.size))
        reply.read(length - _HEADER.size)
    return not status


def _string(text: str) -> bytes:
    data = text.encode()
    return struct.pack(">I", len(data)) + data + bytes(-len(data) % 4)

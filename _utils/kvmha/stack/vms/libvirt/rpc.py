"""Requests to libvirt's daemons without starting a program: src/rpc/virnetprotocol.x.

All functions raise OSError if the daemon is gone, and TimeoutError if it does not answer.
"""

from __future__ import annotations

import socket
import struct
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

_HEADER = struct.Struct(">7I")  # length, program, version, procedure, type, serial, status
_VERSION, _CALL, _MESSAGE = 1, 0, 2
_KEEPALIVE, _PING = 0x6B656570, 1
_REMOTE, _OPEN, _CLOSE, _COUNT_DOMAINS, _AUTH_LIST = 0x20008086, 1, 2, 51, 66
_NO_AUTHENTICATION = struct.pack(">2I", 1, 0)


@contextmanager
def connected(path: Path, seconds: float) -> Iterator[socket.socket]:
    """Yield a connection that waits ``seconds`` for each answer. systemd may start the daemon."""
    with socket.socket(socket.AF_UNIX) as daemon:
        daemon.settimeout(seconds)
        try:
            daemon.connect(str(path))
        except BlockingIOError:  # its queue is full
            raise TimeoutError("timed out") from None
        yield daemon


def call(
    daemon: socket.socket, program: int, procedure: int, arguments: bytes = b"", kind: int = _CALL
) -> bytes | None:
    """Return the result of a request; None if the daemon refuses it."""
    header = _HEADER.pack(_HEADER.size + len(arguments), program, _VERSION, procedure, kind, 0, 0)
    daemon.sendall(header + arguments)
    length, *_, status = _HEADER.unpack(_receive(daemon, _HEADER.size))
    result = _receive(daemon, length - _HEADER.size)
    return None if status else result


def ping(daemon: socket.socket) -> None:
    """Wait for an answer from the event loop of any of the daemons."""
    call(daemon, _KEEPALIVE, _PING, kind=_MESSAGE)


def has_qemu_driver(daemon: socket.socket) -> bool:
    """Count the domains, which waits for the lock of each. Assume True behind a password."""
    if call(daemon, _REMOTE, _AUTH_LIST) != _NO_AUTHENTICATION:
        return True
    name = struct.pack(">I", 1) + string("qemu:///system")
    if call(daemon, _REMOTE, _OPEN, name + bytes(4)) is None:
        return False
    call(daemon, _REMOTE, _COUNT_DOMAINS)
    call(daemon, _REMOTE, _CLOSE)  # or it logs an error
    return True


def string(text: str) -> bytes:
    """Return ``text`` in XDR."""
    data = text.encode()
    return struct.pack(">I", len(data)) + data + bytes(-len(data) % 4)


def _receive(daemon: socket.socket, size: int) -> bytes:
    """Reads no further, since a file descriptor may follow."""
    data = b""
    while len(data) < size:
        if not (part := daemon.recv(size - len(data))):
            raise ConnectionResetError("it has closed the connection")
        data += part
    return data

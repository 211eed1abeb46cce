"""A client for QEMU's NBD server, and a qemu-nbd for images that nobody serves yet.

Source: https://github.com/NetworkBlockDevice/nbd/blob/master/doc/proto.md
"""

from __future__ import annotations

import errno
import os
import socket
import struct
import tempfile
import threading
from collections import deque
from collections.abc import Iterator
from concurrent.futures import CancelledError, ThreadPoolExecutor
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path

from kvmha.core.errors import CommandFailed, KvmhaError
from kvmha.core.runner import Runner
from kvmha.core.values import MIB
from kvmha.core.wait import eventually
from kvmha.stack.host.room import NoRoom
from kvmha.stack.vm_backup.transfer.clusters import SPAN, Extent, Extents, pieces
from kvmha.stack.vms.files.guard import guard
from kvmha.stack.vms.files.tasks.tasks import STALL_SECONDS

Options = guard.Options
_EXPORT_NAME, _STRUCTURED_REPLY, _SET_META_CONTEXT = 1, 8, 10  # options
_ACK, _META_CONTEXT = 1, 4  # their replies
_READ, _WRITE, _DISCONNECT, _FLUSH, _WRITE_ZEROES, _BLOCK_STATUS = 0, 1, 2, 3, 6, 7
_REQUEST, _SIMPLE_REPLY = 0x25609513, 0x67446698
_FIXED_NEWSTYLE_NO_ZEROES, _DONT_FRAGMENT, _DONE, _OFFSET_DATA, _ERROR = 3, 4, 1, 1, 1 << 15
_AT_ONCE = 16  # as many requests as QEMU works on
_READ_AHEAD = 4 * MIB
_SECONDS = int(0.9 * STALL_SECONDS)  # a disk that hangs must not be taken for a NAS that does


class Client:
    """A connection to the disk ``name``, which has ``size`` bytes."""

    def __init__(self, link: socket.socket, image: Options, context: str) -> None:
        self.name: str = image["export"]
        self._link, self._cookie = link, 0
        self._replies: dict[int, bytes] = {}
        self._writes: deque[int] = deque()
        with self._talking():
            link.connect(image["server"]["path"])
        self._receive(18)
        self._send(struct.pack(">I", _FIXED_NEWSTYLE_NO_ZEROES))
        self._option(_STRUCTURED_REPLY, b"")
        self._expect(_ACK, "structured replies")
        if context:
            self._option(_SET_META_CONTEXT, _text(self.name) + b"\0\0\0\1" + _text(context))
            self._expect(_META_CONTEXT, context)
            self._expect(_ACK, context)
        self._option(_EXPORT_NAME, self.name.encode())
        self.size = int.from_bytes(self._receive(10)[:8], "big")

    def status(self, extent: Extent) -> Iterator[tuple[int, int, int]]:
        """Yield offset, length and the context's flags for all parts of ``extent``."""
        for start, size in pieces([extent], self.size, SPAN):
            offset, end = start, start + size
            while offset < end:
                reply = self._reply(self._request(_BLOCK_STATUS, offset, end - offset))
                for length, flags in struct.iter_unpack(">II", reply[4:]):
                    yield offset, min(length, end - offset), flags
                    offset += length

    def read(self, extents: Extents) -> Iterator[bytes]:
        """Yield the bytes of ``extents``, in ``pieces``.

        A thread reads ahead, and takes all replies even if the caller hangs. With one left unread,
        all of QEMU would hang as soon as its guest stops.
        """
        parts = pieces(extents, self.size)
        with ThreadPoolExecutor(max_workers=1) as thread:
            ahead = thread.submit(self._read_some, parts)
            while blocks := ahead.result():
                ahead = thread.submit(self._read_some, parts)
                yield from blocks

    def write(self, offset: int, data: memoryview) -> None:
        """Begin to write ``data``. Writes may overtake each other."""
        self._begin(_WRITE, offset, len(data))
        self._send(data)

    def zero(self, offset: int, length: int) -> None:
        """Begin to write zeros, which take no room on a thin disk."""
        self._begin(_WRITE_ZEROES, offset, length)

    def flush(self) -> None:
        """Begin to make the finished writes durable."""
        self._begin(_FLUSH, 0, 0)

    def wait(self, but: int = 0) -> None:
        """Wait for all that was begun, ``but`` the latest."""
        while len(self._writes) > but:
            self._reply(self._writes.popleft())

    def leave(self) -> None:
        """Without this, QEMU logs an error."""
        with suppress(KvmhaError):
            self._request(_DISCONNECT, 0, 0)

    def _read_some(self, parts: Iterator[Extent]) -> list[bytes]:
        asked, blocks, size = deque[int](), [], 0
        while size < _READ_AHEAD and (part := next(parts, None)):
            asked.append(self._request(_READ, *part, flags=_DONT_FRAGMENT))
            size += part[1]
            if len(asked) == _AT_ONCE:
                blocks.append(self._reply(asked.popleft()))
        return [*blocks, *map(self._reply, asked)]

    def _begin(self, command: int, offset: int, length: int) -> None:
        self.wait(but=_AT_ONCE - 1)
        self._writes.append(self._request(command, offset, length))

    def _option(self, option: int, data: bytes) -> None:
        self._send(b"IHAVEOPT" + struct.pack(">II", option, len(data)) + data)

    def _expect(self, reply: int, subject: str) -> None:
        kind, length = struct.unpack(">12xII", self._receive(20))
        self._receive(length)
        if kind != reply:
            raise self._failed(f"QEMU offers no {subject}")

    def _request(self, command: int, offset: int, length: int, *, flags: int = 0) -> int:
        self._cookie += 1
        self._send(struct.pack(">IHHQQI", _REQUEST, flags, command, self._cookie, offset, length))
        return self._cookie

    def _reply(self, wanted: int) -> bytes:
        """Each of our requests has a single reply, but they come in any order."""
        while wanted not in self._replies:
            magic, flags, kind, cookie = struct.unpack(">IHHQ", self._receive(16))
            data, error = b"", kind
            if magic != _SIMPLE_REPLY:
                skipped = 8 if kind == _OFFSET_DATA else 0
                length = int.from_bytes(self._receive(4 + skipped)[:4], "big")
                data = self._receive(length - skipped)
                error = int.from_bytes(data[:4], "big") if kind & _ERROR else 0
                error = error or (0 if flags & _DONE else errno.EPROTO)
            if error == errno.ENOSPC:
                raise NoRoom(f"there is no space left for {self.name}", hint="see: df -h")
            if error:
                raise self._failed(os.strerror(error))
            self._replies[cookie] = data
        return self._replies.pop(wanted)

    def _send(self, data: bytes | memoryview) -> None:
        with self._talking():
            self._link.sendall(data, socket.MSG_NOSIGNAL)

    def _receive(self, length: int) -> bytes:
        data = b""
        with self._talking():
            while len(data) < length:
                if not (more := self._link.recv(length - len(data), socket.MSG_WAITALL)):
                    raise ConnectionError
                data += more
        return data

    @contextmanager
    def _talking(self) -> Iterator[None]:
        try:
            yield
        except BlockingIOError:
            raise self._failed(f"it has not responded for {_SECONDS} s") from None
        except (ConnectionError, FileNotFoundError):
            raise self._failed("QEMU has ended its export") from None

    def _failed(self, why: str) -> KvmhaError:
        hint = "repeat the command; if the VM was neither stopped nor moved, see: dmesg"
        return KvmhaError(f"cannot copy disk {self.name}: {why}", hint=hint)


def over_nbd(path: str, export: str) -> Options:
    """Return the image that an NBD server offers on the socket ``path``."""
    return {"driver": "nbd", "server": {"type": "unix", "path": path}, "export": export}


@contextmanager
def connected(image: Options, context: str = "") -> Iterator[Client]:
    """Yield a client of an image ``over_nbd``, whose ``status`` tells about ``context``."""
    with socket.socket(socket.AF_UNIX) as link:
        link.settimeout(None)  # Python's own limit takes many system calls for each block
        for option in (socket.SO_RCVTIMEO, socket.SO_SNDTIMEO):
            link.setsockopt(socket.SOL_SOCKET, option, struct.pack("ll", _SECONDS, 0))
        client = Client(link, image, context)
        yield client
        client.leave()


@contextmanager
def served(
    runner: Runner, image: Options, *options: str, sockets: Path | None = None
) -> Iterator[Options]:
    """Yield ``image`` over NBD: itself, or by a qemu-nbd that ends with the block or process.

    The socket is made below the folder ``sockets``, in which the caller may then rename it.
    """
    if image["driver"] == "nbd":
        yield image
        return
    is_over = threading.Event()

    def watch(_output: str) -> None:
        if is_over.is_set():  # a client that hangs on the NAS never leaves
            raise CancelledError

    with ExitStack() as stack:
        private = stack.enter_context(tempfile.TemporaryDirectory(prefix="kvmha-", dir=sockets))
        path, name = f"{private}/nbd", str(image.get("file", image).get("filename", ""))
        words = ["--shared=2", f"--socket={path}", *options, f"--export-name={name}"]
        thread = stack.enter_context(ThreadPoolExecutor(max_workers=1))
        stack.callback(is_over.set)
        server = thread.submit(
            guard.serve, runner, [*words, image], watch, sockets or Path(private)
        )

        def connect() -> str:
            if server.done():
                error = server.exception()
                output = error.output if isinstance(error, CommandFailed) else str(error)
                why = output.rpartition("}': ")[2]  # QEMU quotes all options before its reason
                hint = f"see: qemu-img info -U {name}"
                if not why:
                    why, hint = "qemu-nbd ended without a message", "see who killed it: dmesg"
                raise KvmhaError(f"cannot open {name}: {why}", hint=hint)
            try:
                stack.enter_context(connected(over_nbd(path, name)))  # it ends with its last client
            except KvmhaError:
                return f"qemu-nbd has not opened {name}"
            return ""

        eventually(connect, timeout=_SECONDS, interval=0.02)
        yield over_nbd(path, name)


def _text(text: str) -> bytes:
    return struct.pack(">I", len(text.encode())) + text.encode()

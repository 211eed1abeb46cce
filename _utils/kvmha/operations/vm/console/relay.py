"""The forced command of a console's key: joins stdin and stdout to one console of one VM.

Usage: relay.py URI VM DEVICE UNTIL. DEVICE is ``serial``, or the index of a VNC screen. UNTIL is
the key's expiry as epoch time. See ADR 116.

A copy of this file runs without the library, on Python 3.6 or newer. It calls libvirt's C library,
because the binding for Python is optional.
"""

import ctypes
import os
import select
import sys
import threading
import time
from contextlib import suppress
from ctypes import CFUNCTYPE, c_char_p, c_int, c_size_t, c_void_p
from typing import Any

LIBRARY = "libvirt.so.0"
SERIAL = "serial"
# These precede the console's bytes on stdout. The user's shell may print something before them.
LOGGED_IN, OPENED = b"\0kvmha: logged in\n", b"\0kvmha: opened\n"
LEFT, FAILED, GONE, TAKEN = 0, 1, 75, 76  # exit statuses

_CHUNK = 65536
# From include/libvirt:
_FORCE = _SKIPAUTH = _NONBLOCK = _AFFECT_LIVE = _READABLE = 1
_READABLE_OR_ENDED = 1 | 4 | 8
_WOULD_BLOCK, _OPERATION_TIMEOUT = -2, 68
# The types of the result and the arguments of each function:
_TYPES = {"i": c_int, "p": c_void_p, "s": c_char_p, "z": c_size_t, "-": None}
_FUNCTIONS = {
    "virConnectIsAlive": "ip",
    "virConnectOpen": "ps",
    "virDomainGetID": "ip",
    "virDomainGetIOThreadInfo": "ippi",
    "virDomainLookupByName": "pps",
    "virDomainOpenConsole": "ipspi",
    "virDomainOpenGraphicsFD": "ipii",
    "virEventAddHandle": "iiippp",
    "virEventAddTimeout": "iippp",
    "virGetLastErrorMessage": "s",
    "virSetErrorFunc": "-pp",
    "virStreamEventAddCallback": "ipippp",
    "virStreamNew": "ppi",
    "virStreamRecv": "ippz",
    "virStreamSend": "ipsz",
}
# libvirt's own handler would print each error, and a timer only has to wake the event loop.
_IGNORE = CFUNCTYPE(None)(lambda: None)


class Guest:
    """The QEMU process that runs the VM ``name`` now; ``domain`` is None if there is none."""

    def __init__(self, libvirt: Any, connection: int, name: str) -> None:
        self.libvirt, self.connection, self._name = libvirt, connection, name.encode()
        self.domain = libvirt.virDomainLookupByName(connection, self._name)
        self._id = libvirt.virDomainGetID(self.domain)

    def still_runs(self) -> bool:
        """Ask QEMU itself: its consoles close before libvirt has noticed its end."""
        libvirt, unused = self.libvirt, ctypes.byref(c_void_p())
        if libvirt.virDomainGetIOThreadInfo(self.domain, unused, _AFFECT_LIVE) < 0:
            return False
        now = libvirt.virDomainLookupByName(self.connection, self._name)
        return bool(libvirt.virDomainGetID(now) == self._id)

    def failure(self) -> int:
        """Report why a console has not opened, and return the exit status."""
        is_busy = self.libvirt.virGetLastErrorCode() == _OPERATION_TIMEOUT  # as in a migration
        _report(self.libvirt)
        return FAILED if not is_busy and self.still_runs() else GONE

    def ending(self) -> int:
        """Return the exit status for a console that was closed from the VM's side."""
        return TAKEN if self.still_runs() else GONE


class Serial:
    """The serial console. libvirt's streams need its event loop."""

    def __init__(self, guest: Guest) -> None:
        self._guest, self._libvirt = guest, guest.libvirt
        self._stream = self._libvirt.virStreamNew(guest.connection, _NONBLOCK)
        self._is_left = self._is_closed = False

    def relay(self) -> int:
        """Take the console from any other user, copy until it ends, and return the exit status."""
        libvirt, guest = self._libvirt, self._guest
        if libvirt.virDomainOpenConsole(guest.domain, None, self._stream, _FORCE) < 0:
            return guest.failure()
        _write(1, OPENED)
        on_output = CFUNCTYPE(None, c_void_p, c_int)(self._show)
        on_input = CFUNCTYPE(None)(self._type)
        libvirt.virStreamEventAddCallback(self._stream, _READABLE_OR_ENDED, on_output, None, None)
        libvirt.virEventAddHandle(0, _READABLE, on_input, None, None)
        libvirt.virEventAddTimeout(1000, _IGNORE, None, None)
        while not (self._is_left or self._is_closed):
            if libvirt.virEventRunDefaultImpl() < 0 or not libvirt.virConnectIsAlive(
                guest.connection
            ):
                return GONE
        return LEFT if self._is_left else guest.ending()

    def _show(self, _stream: int, events: int) -> None:
        buffer = ctypes.create_string_buffer(_CHUNK)
        size = self._libvirt.virStreamRecv(self._stream, buffer, _CHUNK)
        if size > 0:
            self._is_left |= not _write(1, buffer.raw[:size])
        elif size != _WOULD_BLOCK or events != _READABLE:
            self._is_closed = True

    def _type(self) -> None:
        data = _read(0)
        self._is_left |= not data
        while data and not self._is_closed:
            sent = self._libvirt.virStreamSend(self._stream, data, len(data))
            self._is_closed |= sent < 0
            data = data[sent:]


def _screen(guest: Guest, index: int) -> int:
    screen = guest.libvirt.virDomainOpenGraphicsFD(guest.domain, index, _SKIPAUTH)
    if screen < 0:
        return guest.failure()
    _write(1, OPENED)

    def send() -> None:
        if _copy(0, screen):
            os._exit(LEFT)

    threading.Thread(target=send, daemon=True).start()
    return guest.ending() if _copy(screen, 1) else LEFT


def _copy(source: int, target: int) -> bool:
    """Return True at the end of ``source``, and False at that of ``target``."""
    return all(_write(target, data) for data in iter(lambda: _read(source), b""))


def _read(descriptor: int) -> bytes:
    with suppress(OSError):
        select.select([descriptor], [], [])
        return os.read(descriptor, _CHUNK)
    return b""


def _write(descriptor: int, data: bytes) -> bool:
    with suppress(OSError):
        while data:
            select.select([], [descriptor], [])
            data = data[os.write(descriptor, data) :]
    return not data


def _report(libvirt: Any) -> None:
    sys.stderr.write(libvirt.virGetLastErrorMessage().decode("ascii", "replace") + "\n")


def _load() -> Any:
    libvirt = ctypes.CDLL(LIBRARY)
    for name, letters in _FUNCTIONS.items():
        function = getattr(libvirt, name)
        function.restype, *function.argtypes = (_TYPES[letter] for letter in letters)
    libvirt.virSetErrorFunc(None, _IGNORE)
    return libvirt


def main(uri: str, vm: str, device: str, until: str) -> int:
    """Relay one console, and return the exit status."""
    if time.time() > int(until):  # in summer, some versions of sshd accept a key an hour longer
        sys.stderr.write("the key has expired\n")
        return FAILED
    _write(1, LOGGED_IN)
    libvirt = _load()
    if device == SERIAL:
        libvirt.virEventRegisterDefaultImpl()
    connection = libvirt.virConnectOpen(uri.encode())
    if not connection:
        _report(libvirt)
        return FAILED
    guest = Guest(libvirt, connection, vm)
    if not guest.domain:
        return GONE
    return Serial(guest).relay() if device == SERIAL else _screen(guest, int(device))


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))

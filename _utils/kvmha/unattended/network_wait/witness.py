"""The third party that tells two hosts which of them has lost its own connection."""

from __future__ import annotations

import socket
import struct
import threading
from contextlib import suppress
from pathlib import Path

from kvmha.core import files

_ROUTES = Path("/proc/net/route")


class Witness:
    """The address of the qdevice's server, or else of the default gateway; empty without one.

    The last address stays: name service and routes may be lost together with the network.
    """

    def __init__(self) -> None:
        self.address = ""
        self._resolved = ""
        self._lookup = threading.Thread()

    def refresh(self, qnetd: str) -> None:
        """Find the address, without waiting for the name service."""
        if not qnetd:
            self.address, self._resolved = _gateway() or self.address, ""
        elif qnetd != self._resolved and not self._lookup.is_alive():
            self._lookup = threading.Thread(target=self._resolve, args=(qnetd,), daemon=True)
            self._lookup.start()

    def _resolve(self, name: str) -> None:
        with suppress(OSError):
            self.address, self._resolved = str(socket.getaddrinfo(name, None)[0][4][0]), name


def _gateway() -> str:
    for line in (files.read(_ROUTES) or "").splitlines()[1:]:
        _, destination, gateway, *_ = line.split()
        if int(destination, 16) == 0 and int(gateway, 16):
            return socket.inet_ntoa(struct.pack("=I", int(gateway, 16)))
    return ""

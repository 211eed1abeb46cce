"""Keep-alives for systemd, which restarts a service that hangs: see sd_notify(3)."""

from __future__ import annotations

import os
import socket
from collections.abc import Callable
from contextlib import suppress


def watchdog() -> Callable[[], None]:
    """Return the function that sends one. The programs that the service starts cannot send any."""
    address = os.environ.pop("NOTIFY_SOCKET", "")
    path = f"\0{address[1:]}" if address.startswith("@") else address

    def feed() -> None:
        if path:
            with suppress(OSError), socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as systemd:
                systemd.sendto(b"WATCHDOG=1", socket.MSG_DONTWAIT, path)

    return feed

"""ICMP echo requests in rounds. The peer's kernel answers, so a stalled corosync is no outage."""

from __future__ import annotations

import ipaddress
import os
import socket
import struct
import time
from collections.abc import Iterable
from contextlib import suppress

MISSES = 4  # rounds without an answer that make an address silent
_ECHO = struct.Struct("!BBHHH")  # type, code, checksum, identifier, sequence number
_FAMILIES = {
    4: (socket.AF_INET, socket.IPPROTO_ICMP),
    6: (socket.AF_INET6, socket.IPPROTO_ICMPV6),
}
_REQUEST, _REPLY = {4: 8, 6: 128}, {4: 0, 6: 129}
_MOST_PACKETS = 1000  # read in one round, so that a flood does not stop the service


class Pings:
    """Counts the rounds since each address has last answered."""

    def __init__(self) -> None:
        self._sockets: dict[int, socket.socket] = {}
        self._identifier = os.getpid() & 0xFFFF
        self._sequence = 0
        self._misses: dict[str, int] = {}
        self._first_miss: dict[str, float] = {}

    def send(self, addresses: Iterable[str]) -> None:
        """Begin a round. Addresses that are left out are forgotten."""
        self._sequence = (self._sequence + 1) & 0xFFFF
        self._misses = {address: self._misses.get(address, 0) + 1 for address in addresses}
        for address, misses in self._misses.items():
            if misses == 1:
                self._first_miss[address] = time.monotonic()
            version = ipaddress.ip_address(address).version
            with suppress(OSError):  # such as no route: that is silence too
                self._socket(version).sendto(self._request(version), (address, 0))

    def receive(self) -> None:
        """End a round. Late answers count too, so a host that was starved misses nobody."""
        for version, channel in self._sockets.items():
            with suppress(OSError):  # nothing more has arrived
                for _ in range(_MOST_PACKETS):
                    packet, (address, *_) = channel.recvfrom(128)
                    if address in self._misses and self._is_reply(version, packet):
                        self._misses[address] = 0

    def misses(self, addresses: Iterable[str]) -> int:
        """Return the number of rounds since any of ``addresses`` has answered."""
        return min((self._misses.get(address, 0) for address in addresses), default=0)

    def silent_since(self, addresses: Iterable[str]) -> float:
        """Return since when none of ``addresses``, which are silent, has answered."""
        return max(self._first_miss[address] for address in addresses)

    def _socket(self, version: int) -> socket.socket:
        if version not in self._sockets:
            family, protocol = _FAMILIES[version]
            kind = socket.SOCK_RAW | socket.SOCK_NONBLOCK
            self._sockets[version] = socket.socket(family, kind, protocol)
        return self._sockets[version]

    def _request(self, version: int) -> bytes:
        """The checksum is that of RFC 792. For IPv6, the kernel replaces it."""
        total = (_REQUEST[version] << 8) + self._identifier + self._sequence
        checksum = ~(total % 0xFFFF) & 0xFFFF
        return _ECHO.pack(_REQUEST[version], 0, checksum, self._identifier, self._sequence)

    def _is_reply(self, version: int, packet: bytes) -> bool:
        start = 4 * (packet[0] & 0x0F) if version == 4 else 0  # IPv4 includes its header
        if len(packet) < start + _ECHO.size:
            return False
        kind, _, _, identifier, _ = _ECHO.unpack_from(packet, start)
        return bool(kind == _REPLY[version] and identifier == self._identifier)

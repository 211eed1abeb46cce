"""SCSI persistent reservations (SPC-4, 5.13). A key is registered for one path of one host.

Keys alone restrict nobody. Under the reservation, only the paths that have a key can write.
"""

from __future__ import annotations

import struct

from kvmha.core.immutable import immutable
from kvmha.stack.disks import scsi

ALL_REGISTRANTS = 7  # the type "write exclusive, all registrants", which outlasts any one holder
_IN, _READ_KEYS, _READ_RESERVATION = 0x5E, 0, 1
_OUT = 0x5F
_REGISTER, _RESERVE, _RELEASE, _CLEAR, _PREEMPT_AND_ABORT, _REGISTER_ANEW = 0, 1, 2, 3, 5, 6
_APTPL = 1  # the array keeps keys and reservation through its own power loss
_REPLY_BYTES = 8192


@immutable
class Registry:
    """The keys of a LUN, one for each registered path, and the type of its reservation, or 0.

    ``generation`` changes with each registration and preemption.
    """

    generation: int
    keys: tuple[int, ...]
    reservation: int


def read(path: str) -> Registry:
    """Return the keys and the reservation as they were at one moment."""
    while True:
        generation, keys = _ask(path, _READ_KEYS)
        later, holder = _ask(path, _READ_RESERVATION)
        if later == generation:
            listed = struct.unpack_from(f">{len(keys) // 8}Q", keys)
            return Registry(generation, listed, holder[13] & 0x0F if holder else 0)


def register(path: str, key: int) -> None:
    """Give ``path`` this key, whichever it had; 0 removes it. No reservation prevents this."""
    _tell(path, _REGISTER_ANEW, 0, key)


def renew(path: str, key: int) -> None:
    """Change the LUN's generation. Like all that follow, it raises Conflict without ``key``."""
    _tell(path, _REGISTER, key, key)


def reserve(path: str, key: int) -> None:
    """Take the reservation, or join it."""
    _tell(path, _RESERVE, key, kind=ALL_REGISTRANTS)


def preempt(path: str, key: int, other: int) -> None:
    """Remove the key ``other`` from all paths, and abort their commands."""
    _tell(path, _PREEMPT_AND_ABORT, key, other, kind=ALL_REGISTRANTS)


def release(path: str, key: int) -> None:
    """End the reservation. The keys stay."""
    _tell(path, _RELEASE, key, kind=ALL_REGISTRANTS)


def clear(path: str, key: int) -> None:
    """Remove the reservation and all keys."""
    _tell(path, _CLEAR, key)


def _ask(path: str, action: int) -> tuple[int, bytes]:
    command = struct.pack(">BB5xHx", _IN, action, _REPLY_BYTES)
    reply = scsi.send(path, command, reply_bytes=_REPLY_BYTES)
    generation, length = struct.unpack_from(">II", reply)
    return generation, reply[8 : 8 + length]


def _tell(path: str, action: int, key: int, other: int = 0, kind: int = 0) -> None:
    flags = _APTPL if action in (_REGISTER, _REGISTER_ANEW) else 0
    parameters = struct.pack(">QQ4xB3x", key, other, flags)
    scsi.send(path, struct.pack(">BBB2xIx", _OUT, action, kind, len(parameters)), parameters)

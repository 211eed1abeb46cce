"""SCSI commands that go to the array on one path, past the page cache and multipath."""

from __future__ import annotations

import ctypes
import fcntl
import os
import struct
from contextlib import suppress

from kvmha.core.errors import KvmhaError
from kvmha.stack.disks import disk_io

_SG_IO, _TO_DEVICE, _FROM_DEVICE, _INFO_CHECK = 0x2285, -2, -3, 1  # scsi/sg.h
# struct sg_io_hdr: interface, direction, lengths and addresses, timeout, status, info.
_HEADER = struct.Struct("@iiBBxxIPPPI20xB15xI0P")
_CHECK_CONDITION, _RESERVATION_CONFLICT = 0x02, 0x18
_UNIT_ATTENTION, _SENSE_BYTES = 6, 32
_CAPACITY_BYTES = 32
_READ_CAPACITY_16 = struct.pack(">BB8xI2x", 0x9E, 0x10, _CAPACITY_BYTES)
_TIMEOUT_MS = 30_000  # as for the kernel's own commands: an earlier end would start its resets
_TRIES = 8  # after a resize, a reset or a release, each event answers one command


class Conflict(KvmhaError):
    """A reservation forbids the command on this path."""


def send(device: str, command: bytes, data: bytes = b"", reply_bytes: int = 0) -> bytes:
    """Send ``command`` with ``data``, or return its reply. Raises Conflict or KvmhaError."""
    block = ctypes.create_string_buffer(command, len(command))
    buffer = ctypes.create_string_buffer(data, len(data) or reply_bytes)
    sense = ctypes.create_string_buffer(_SENSE_BYTES)
    sizes = (len(block), len(sense), len(buffer))
    addresses = map(ctypes.addressof, (buffer, block, sense))
    direction = _TO_DEVICE if data else _FROM_DEVICE
    request = _HEADER.pack(ord("S"), direction, *sizes, *addresses, _TIMEOUT_MS, 0, 0)
    with disk_io.opened(device, os.O_RDONLY | os.O_NONBLOCK) as handle:
        for _ in range(_TRIES):
            try:
                *_, status, info = _HEADER.unpack(fcntl.ioctl(handle, _SG_IO, request))
            except OSError as error:
                raise KvmhaError(f"{device} takes no SCSI command: {error.strerror}") from None
            if not info & _INFO_CHECK:
                return buffer.raw
            if status == _RESERVATION_CONFLICT:
                raise Conflict(f"{device} reports a reservation conflict")
            if status != _CHECK_CONDITION:
                raise KvmhaError(f"{device} does not respond")
            key, code, qualifier = _cause(sense.raw)
            if key != _UNIT_ATTENTION:
                break
    raise KvmhaError(f"{device} rejects the command with sense {key:x}/{code:02x}/{qualifier:02x}")


def _cause(sense: bytes) -> tuple[int, int, int]:
    """Return the sense key, and the additional code with its qualifier."""
    is_descriptor = sense[0] & 0x7E == 0x72
    key, code, qualifier = sense[1:4] if is_descriptor else (sense[2], sense[12], sense[13])
    return key & 0x0F, code, qualifier


def capacity(device: str) -> int | None:
    """Return the bytes of the LUN behind the SCSI disk ``device``; None if it does not tell.

    Unlike a rescan, this leaves the kernel's view as it is.
    """
    with suppress(KvmhaError):
        reply = send(device, _READ_CAPACITY_16, reply_bytes=_CAPACITY_BYTES)
        last_block, block_size = struct.unpack_from(">QI", reply)
        return int((last_block + 1) * block_size)
    return None


def write_block(device: str, number: int, block: bytes) -> None:
    """Write one logical block."""
    send(device, struct.pack(">BxIxHx", 0x2A, number, 1), block)

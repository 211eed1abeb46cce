"""Asking the array for the size of a LUN. Unlike a rescan, this leaves the kernel's view as is."""

from __future__ import annotations

import ctypes
import fcntl
import os
import struct
from contextlib import suppress

from kvmha.core.errors import KvmhaError
from kvmha.stack.disks import disk_io

_SG_IO, _FROM_DEVICE, _INFO_CHECK = 0x2285, -3, 1  # scsi/sg.h
# struct sg_io_hdr: interface, direction, lengths and addresses, timeout, status, info.
_HEADER = struct.Struct("@iiB3xIPP8xI20xB15xI0P")
_CHECK_CONDITION, _REPLY_BYTES = 2, 32
_READ_CAPACITY_16 = struct.pack(">BB8xI2x", 0x9E, 0x10, _REPLY_BYTES)
_TIMEOUT_MS = 30_000  # as for the kernel's own commands: an earlier end would start its resets
_TRIES = 3  # the first command after a resize is answered with a unit attention


def capacity(device: str) -> int | None:
    """Return the bytes of the LUN behind the SCSI disk ``device``; None if it does not tell."""
    command = ctypes.create_string_buffer(_READ_CAPACITY_16, len(_READ_CAPACITY_16))
    reply = ctypes.create_string_buffer(_REPLY_BYTES)
    buffers = (len(command), len(reply), ctypes.addressof(reply), ctypes.addressof(command))
    request = _HEADER.pack(ord("S"), _FROM_DEVICE, *buffers, _TIMEOUT_MS, 0, 0)
    with suppress(KvmhaError, OSError), disk_io.opened(device, os.O_RDONLY | os.O_NONBLOCK) as fd:
        for _ in range(_TRIES):
            *_, status, info = _HEADER.unpack(fcntl.ioctl(fd, _SG_IO, request))
            if not info & _INFO_CHECK:
                last_block, block_size = struct.unpack_from(">QI", reply.raw)
                return int((last_block + 1) * block_size)
            if status != _CHECK_CONDITION:
                break
    return None

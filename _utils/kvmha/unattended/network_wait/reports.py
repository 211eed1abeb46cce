"""The reports that hosts exchange through the SBD disks while a member is silent.

sbd uses the first 511 sectors of a disk. A host's report is in sector 512 + its slot. Nothing is
written while the network works, and a report counts only while its counter is seen to change.
"""

from __future__ import annotations

import itertools
import logging
import mmap
import os
import struct
import threading
import time
from collections.abc import Mapping
from dataclasses import astuple

from kvmha.core.errors import KvmhaError
from kvmha.core.wait import pause
from kvmha.stack.disks import disk_io, identity
from kvmha.stack.disks.samples import PAGE
from kvmha.unattended.network_wait.decision import Report

log = logging.getLogger(__name__)

_HEADER = struct.Struct("!8s4xI")  # of sbd: its magic, and the size of a sector
_SBD_MAGIC = b"SBD_SBD_"
_FIRST_SECTOR, _SLOTS = 512, 255
_SECTOR = struct.Struct("!12sIQ4?")  # our magic, node ID, counter, and the fields of a Report
_MAGIC = b"kvmha-wait 1"
_INTERVAL = 0.25  # seconds between two exchanges
_VALID = 3.0  # seconds for which an exchange proves anything; sbd has the same timeout for I/O


class Exchange:
    """Writes this host's report and reads the others'. A disk may hang, so each has a thread."""

    def __init__(self, disk_count: int) -> None:
        self._disk_count = disk_count
        self._own: tuple[int, Report] | None = None
        self._threads: dict[str, threading.Thread] = {}
        self._worked: dict[str, float] = {}  # by disk
        self._seen: dict[int, tuple[float, Report]] = {}  # by node ID

    def publish(self, node_id: int, report: Report, slots: Mapping[str, int]) -> None:
        """Keep writing ``report`` to the disks in ``slots``, until the next call or ``stop``."""
        self._own = node_id, report
        for disk, slot in slots.items():
            if disk not in self._threads or not self._threads[disk].is_alive():
                thread = threading.Thread(target=self._serve, args=(disk, slot), daemon=True)
                self._threads[disk] = thread
                thread.start()

    def stop(self) -> None:
        """End the writing, and close the disks."""
        self._own = None

    def reports(self) -> dict[int, Report] | None:
        """Return the live hosts' reports by node ID; None if too few disks work for sbd.

        sbd needs one of two disks, or two of three.
        """
        oldest = time.monotonic() - _VALID
        working = [when for when in self._worked.copy().values() if when > oldest]
        if 2 * len(working) < self._disk_count:
            return None
        return {node: report for node, (when, report) in self._seen.copy().items() if when > oldest}

    def _serve(self, disk: str, slot: int) -> None:
        try:
            direct = os.O_DIRECT if identity.number(disk) else 0
            with disk_io.opened(disk, os.O_RDWR | direct) as handle:
                self._exchange(disk, handle, slot)
        except (KvmhaError, OSError) as error:
            log.warning("cannot exchange reports on %s: %s", disk, error)
            pause(_VALID)

    def _exchange(self, disk: str, handle: int, slot: int) -> None:
        size = _sector_size(handle)
        counters: dict[int, int] = {}
        with mmap.mmap(-1, size) as sector, mmap.mmap(-1, _SLOTS * size) as area:
            for counter in itertools.count(time.time_ns()):
                if (own := self._own) is None:
                    return
                _SECTOR.pack_into(sector, 0, _MAGIC, own[0], counter, *astuple(own[1]))
                began = time.monotonic()
                os.pwritev(handle, [sector], (_FIRST_SECTOR + slot) * size)
                os.preadv(handle, [area], _FIRST_SECTOR * size)
                self._worked[disk] = began
                for offset in range(0, len(area), size):
                    magic, node, count, *flags = _SECTOR.unpack_from(area, offset)
                    if magic == _MAGIC:
                        if counters.get(offset, count) != count:
                            self._seen[node] = began, Report(*flags)
                        counters[offset] = count
                pause(_INTERVAL)


def _sector_size(handle: int) -> int:
    """Raises KvmhaError unless this is an SBD disk with room for the reports."""
    with mmap.mmap(-1, PAGE) as first:
        os.preadv(handle, [first], 0)
        magic, size = _HEADER.unpack_from(first)
    if magic != _SBD_MAGIC:
        raise KvmhaError("it has no header of sbd")
    if os.lseek(handle, 0, os.SEEK_END) < (_FIRST_SECTOR + _SLOTS) * size:
        raise KvmhaError(f"it has fewer than {_FIRST_SECTOR + _SLOTS} sectors")
    return int(size)

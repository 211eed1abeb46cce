"""The reports that hosts exchange through the SBD disks.

sbd uses the first 511 sectors of a disk. A host's report is in sector 512 + its slot. Without the
fast failover, nothing is written while the network works. A report shows life only while its
counter is seen to change.
"""

from __future__ import annotations

import errno
import itertools
import logging
import math
import mmap
import os
import struct
import threading
import time
from collections.abc import Mapping
from dataclasses import astuple, replace

from kvmha.core.errors import KvmhaError
from kvmha.core.immutable import immutable
from kvmha.core.wait import pause
from kvmha.stack.disks import disk_io, identity
from kvmha.stack.disks.samples import PAGE
from kvmha.unattended.network_wait.decision import Report

log = logging.getLogger(__name__)

_HEADER = struct.Struct("!8s4xI")  # of sbd: its magic, and the size of a sector
_SBD_MAGIC = b"SBD_SBD_"
_FIRST_SECTOR, _SLOTS = 512, 255
# Our magic, node ID, counter, ``Exchange.readiness``, and the fields of a Report.
_SECTOR = struct.Struct("!12sIQI4?")
_MAGIC = b"kvmha-wait 2"
# In seconds:
_INTERVAL = 0.25  # between two exchanges
_STALL = 1.5  # between two exchanges, from which the disk was not steady
_VALID = 3.0  # for which an exchange proves anything; sbd has the same timeout for I/O


@immutable
class Sector:
    """A host's sector. Its counter last changed between the reads at ``after`` and ``before``."""

    counter: int
    readiness: int
    report: Report
    after: float = -math.inf
    before: float = -math.inf


@immutable
class View:
    """The sectors of one disk by node ID, from the exchange that began at ``time``."""

    disk: str
    time: float
    steady_since: float
    sectors: Mapping[int, Sector]


class Exchange:
    """Writes this host's report and reads the others'. A disk may hang, so each has a thread.

    ``readiness`` is written with the report: a digest of the LUNs that this host has its key on,
    or 0 if it is not ready for a fast failover.
    """

    def __init__(self, disk_count: int) -> None:
        self.readiness = 0
        self._disk_count = disk_count
        self._own: tuple[int, Report] | None = None
        self._threads: dict[str, threading.Thread] = {}
        self._views: dict[str, View] = {}
        self._progress = threading.Condition()
        self._wanted = -math.inf  # somebody waits for exchanges that begin after this time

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

    def reports(self, silent_since: Mapping[int, float]) -> dict[int, Report] | None:
        """Return the live hosts' reports by node ID; None if too few disks work.

        A silent host must have written since it fell silent.
        """
        oldest = time.monotonic() - _VALID
        if not self.works(oldest):
            return None
        sectors = (item for view in self._since(oldest) for item in view.sectors.items())
        return {
            node: sector.report
            for node, sector in sorted(sectors, key=lambda item: item[1].before)
            if sector.before > oldest and sector.after > silent_since.get(node, -math.inf)
        }

    def works(self, since: float) -> bool:
        """Return True if enough disks for sbd have worked: one of two, or two of three."""
        return 2 * len(self._since(since)) >= self._disk_count

    def most_disks(self, since: float) -> list[View]:
        """Return the exchanges that began after ``since``; none unless most disks have one."""
        views = self._since(since)
        return views if 2 * len(views) > self._disk_count else []

    def now(self) -> list[View]:
        """Write and read most disks at once. Raises KvmhaError if they do not respond in time."""
        with self._progress:
            self._wanted = asked = time.monotonic()
            self._progress.notify_all()
            if views := self._progress.wait_for(lambda: self.most_disks(asked), _VALID):
                return views
        raise KvmhaError("the SBD disks do not respond")

    def _since(self, oldest: float) -> list[View]:
        return [view for view in self._views.copy().values() if view.time > oldest]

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
        view = View(disk, -math.inf, math.inf, {})
        with mmap.mmap(-1, size) as sector, mmap.mmap(-1, _SLOTS * size) as area:
            for counter in itertools.count(time.time_ns()):
                began = time.monotonic()  # first, so that what is written is not older
                if (own := self._own) is None:
                    return
                fields = own[0], counter, self.readiness, *astuple(own[1])
                _SECTOR.pack_into(sector, 0, _MAGIC, *fields)
                if not _write(handle, sector, (_FIRST_SECTOR + slot) * size):
                    pause(_INTERVAL)
                    continue
                os.preadv(handle, [area], _FIRST_SECTOR * size)
                view = _next_view(view, began, area, size)
                self._rest_after(view)

    def _rest_after(self, view: View) -> None:
        with self._progress:
            self._views[view.disk] = view
            self._progress.notify_all()
            self._progress.wait_for(lambda: self._wanted >= view.time, _INTERVAL)


def _write(handle: int, sector: mmap.mmap, offset: int) -> bool:
    """Return False while a host reserves the disk for its proof."""
    try:
        os.pwritev(handle, [sector], offset)
    except OSError as error:
        if error.errno != errno.EBADE:
            raise
        return False
    return True


def _next_view(last: View, began: float, area: mmap.mmap, size: int) -> View:
    sectors: dict[int, Sector] = {}
    for offset in range(0, len(area), size):
        magic, node, counter, readiness, *flags = _SECTOR.unpack_from(area, offset)
        # A host that once had another slot has left an older sector there.
        if magic == _MAGIC and (node not in sectors or counter > sectors[node].counter):
            sectors[node] = Sector(counter, readiness, Report(*flags))
    for node in sectors.keys() & last.sectors.keys():
        new, old = sectors[node], last.sectors[node]
        is_same = new.counter == old.counter
        sectors[node] = old if is_same else replace(new, after=last.time, before=began)
    is_steady = time.monotonic() - last.time < _STALL
    return View(last.disk, began, last.steady_since if is_steady else time.monotonic(), sectors)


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

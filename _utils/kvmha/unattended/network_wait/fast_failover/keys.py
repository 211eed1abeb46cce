"""Keeps this host's key on every path of every LUN, and ends a reservation when it has served."""

from __future__ import annotations

import logging
import math
import time
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from typing import NamedTuple

from kvmha.core import files
from kvmha.core.errors import KvmhaError
from kvmha.stack.agents.state import RUN
from kvmha.stack.disks import reservations
from kvmha.stack.disks.luns import Lun, ScsiPath
from kvmha.stack.disks.reservations import ALL_REGISTRANTS, Registry
from kvmha.stack.services.fast_failover_settings import Settings

log = logging.getLogger(__name__)

_REGISTERED = Path(RUN, "registered-luns")  # since the boot, so it outlasts this process


class ShutOut(KvmhaError):
    """Another host has fenced this one."""


class _Entry(NamedTuple):
    paths: frozenset[ScsiPath]
    keys: int  # the number of this host's keys on the LUN


class Keys:
    """The registrations of this host.

    ``withdraw`` tells the other hosts that this one is not ready, or raises KvmhaError. Before each
    change it is called, and the LUN is read again: so the change sees a fencing, or the fencing
    sees the change.
    """

    def __init__(self, settings: Settings, hold: float, withdraw: Callable[[], None]) -> None:
        self._settings, self._hold, self._withdraw = settings, hold, withdraw
        self._key = settings.own_key
        self._since_boot = set((files.read(_REGISTERED) or "").splitlines())
        self.had_key_at = -math.inf  # on any LUN
        self._entries: dict[str, _Entry] = {}
        self.reserved: dict[str, tuple[int, float]] = {}  # by WWID: the generation, and since when

    def lacking(self, lun: Lun) -> list[ScsiPath]:
        """Return the paths that are not known to have the key."""
        entry = self._entries.get(lun.wwid)
        return [path for path in lun.paths if not entry or path not in entry.paths]

    def keep(self, lun: Lun, *, is_in_cluster: bool = True) -> None:
        """Read the LUN, and mend what is wrong. Raises ShutOut, or KvmhaError if it cannot.

        A host outside the cluster writes no reports, so it releases nothing.
        """
        found = self._read(lun)
        if self.lacking(lun):
            if lun.wwid in self._since_boot:
                self._withdraw()
                found = self._read(lun)
            self._register(lun, found)
        elif is_in_cluster and self._has_served(lun):
            self._withdraw()
            self._read(lun)
            if self._has_served(lun):
                reservations.release(lun.running()[0].device, self._key)
                del self.reserved[lun.wwid]
                log.info("released %s: SBD's reset is certain by now", lun.name)

    def _read(self, lun: Lun) -> Registry:
        began, found = time.monotonic(), reservations.read(lun.running()[0].device)
        count, entry = found.keys.count(self._key), self._entries.get(lun.wwid)
        if count:
            self.had_key_at = began
        if entry and count < entry.keys:
            del self._entries[lun.wwid]
        if not self._settings.owns(found.keys) or found.reservation not in (0, ALL_REGISTRANTS):
            self.reserved.pop(lun.wwid, None)
            raise KvmhaError(f"{lun.name} has the keys of another program: see sg_persist -k")
        if not found.reservation:
            self.reserved.pop(lun.wwid, None)
        elif not count and lun.wwid in self._since_boot:
            raise ShutOut(f"{lun.name} is reserved, and lacks the key of this host")
        elif self.reserved.get(lun.wwid, (-1, 0.0))[0] != found.generation:
            self.reserved[lun.wwid] = found.generation, time.monotonic()
        return found

    def _has_served(self, lun: Lun) -> bool:
        reserved = self.reserved.get(lun.wwid)
        return reserved is not None and time.monotonic() - reserved[1] > self._hold

    def _register(self, lun: Lun, found: Registry) -> None:
        running, lacking = lun.running(), self.lacking(lun)
        first, new = running[0].device, [path for path in lacking if path in running]
        if lun.wwid not in self._since_boot and self._key in found.keys and not found.reservation:
            # An array has room for few keys, and each boot may use new iSCSI sessions.
            reservations.register(first, self._key)
            with suppress(KvmhaError):  # not all arrays let a host preempt itself
                reservations.preempt(first, self._key, self._key)
        for path in new:
            reservations.register(path.device, self._key)
            log.info("registered %s of %s", path.device, lun.name)
        down = set(lacking) - set(new)
        count = reservations.read(first).keys.count(self._key)
        if count < len(lun.paths) - len(down):
            self._entries.pop(lun.wwid, None)
            raise KvmhaError(f"{lun.name} does not list a key for each path of this host")
        self._entries[lun.wwid] = _Entry(frozenset(lun.paths) - down, count)
        if lun.wwid not in self._since_boot:
            self._since_boot.add(lun.wwid)
            files.write(_REGISTERED, "".join(f"{wwid}\n" for wwid in sorted(self._since_boot)))
        if down:
            raise KvmhaError(f"{down.pop().device} of {lun.name} is down, and has no key yet")

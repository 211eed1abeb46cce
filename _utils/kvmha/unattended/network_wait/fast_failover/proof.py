"""The proof that an array enforces reservations, by a write that fails.

It runs on an SBD disk, which sbd only reads meanwhile. On a data LUN, an array that fails it could
fail the writes of guests.
"""

from __future__ import annotations

import logging
import random
import time
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path

from kvmha.core import files
from kvmha.core.errors import KvmhaError
from kvmha.core.wait import pause
from kvmha.stack.disks import disk_io, format_sbd, reservations, scsi
from kvmha.stack.disks.luns import Lun
from kvmha.stack.disks.samples import PAGE
from kvmha.stack.host.desired_runtime import FOLDER
from kvmha.stack.services.fast_failover_settings import Settings

log = logging.getLogger(__name__)

_PROVEN = Path(FOLDER, "proven-luns")
_SPARE_SECTOR = 511  # between those of sbd and the reports
_ABANDONED = 3.0  # seconds after which keys on an SBD disk are those of an interrupted proof
_RETRY = 3600.0  # seconds after a failed proof


class Postponed(KvmhaError):
    """A step cannot be done now, but probably in a moment."""


class Proofs:
    """Proves each LUN once for each firmware of its array, and remembers that on this host."""

    def __init__(self, settings: Settings) -> None:
        self._settings = settings
        self._proven = set((files.read(_PROVEN) or "").splitlines())
        self._failed: dict[str, tuple[float, str]] = {}  # by SBD disk: the next try, and the cause
        self._seen: dict[str, tuple[int, float]] = {}  # by SBD disk: its generation, and since when

    def require(self, luns: Sequence[Lun], sbd_luns: Sequence[Lun], *, is_calm: bool) -> None:
        """Prove the ``luns`` that need it. Raises Postponed, or KvmhaError with the cause."""
        new = [lun for lun in luns if _entry(lun) not in self._proven]
        if not new:
            return
        deputies = {(deputy := _deputy(lun, sbd_luns)).wwid: deputy for lun in new}
        for deputy in deputies.values():
            next_try, cause = self._failed.get(deputy.wwid, (0.0, ""))
            if time.monotonic() < next_try:
                raise KvmhaError(cause)
            if not is_calm:
                raise Postponed("the proof waits until all members report on the SBD disks")
            self._prove(deputy)
        self._proven |= set(map(_entry, new))
        files.write(_PROVEN, "".join(f"{entry}\n" for entry in sorted(self._proven)))

    def clear_abandoned(self, lun: Lun) -> None:
        """Free the SBD disk of a proof whose host has died: its reservation would stop SBD."""
        path, key = lun.running()[0].device, self._settings.own_key
        found = reservations.read(path)
        generation, since = self._seen.get(lun.wwid, (-1, 0.0))
        if generation != found.generation:
            self._seen[lun.wwid] = found.generation, time.monotonic()
            return
        is_ours = found.keys and self._settings.owns(found.keys)
        if is_ours and time.monotonic() - since > _ABANDONED:
            log.warning("clearing the keys of an interrupted proof from %s", lun.name)
            reservations.register(path, key)
            reservations.clear(path, key)

    def _prove(self, lun: Lun) -> None:
        paths = [path.device for path in lun.running()]
        if len(paths) < 2:
            raise KvmhaError(f"the proof needs two working paths to {lun.name}")
        try:
            _prove(self._settings, paths)
        except Postponed:
            raise
        except KvmhaError as error:
            cause = f"the array of {lun.name} fails the proof of reservations: {error.message}"
            self._failed[lun.wwid] = time.monotonic() + _RETRY, cause
            raise KvmhaError(cause) from None
        log.info("proven on %s: the array fails the write of a preempted path", lun.name)


def _entry(lun: Lun) -> str:
    return f"{lun.wwid} {lun.paths[0].attribute('rev')}"


def _deputy(lun: Lun, sbd_luns: Sequence[Lun]) -> Lun:
    """Return the SBD disk that this host reaches through the same ports as ``lun``."""
    for other in sbd_luns:
        if {path.port for path in lun.paths} <= {path.port for path in other.paths}:
            return other
    raise KvmhaError(f"the proof needs an SBD disk behind the same ports as {lun.name}")


def _prove(settings: Settings, paths: Sequence[str]) -> None:
    """The hosts take turns: one that sees another key after its own has registered steps back."""
    first, key = paths[0], settings.own_key
    header = format_sbd.parse(disk_io.read(first, 0, PAGE))
    if header is None:
        raise KvmhaError("SBD has only a part of that LUN")
    if not settings.owns(keys := reservations.read(first).keys):
        raise KvmhaError("it has the keys of another program")
    if not keys:
        reservations.register(first, key)
        if reservations.read(first).keys == (key,):
            try:
                _try_writes(settings, paths, bytes(header.sector_size))
            finally:
                reservations.register(first, key)
                reservations.clear(first, key)
            return
        reservations.register(first, 0)
    pause(random.random())
    raise Postponed("another host is proving the array")


def _try_writes(settings: Settings, paths: Sequence[str], block: bytes) -> None:
    (first, *others), key, victim = paths, settings.own_key, settings.key(0)
    for path in others:
        reservations.register(path, victim)
    generation = reservations.read(first).generation
    reservations.renew(first, key)
    if reservations.read(first).generation == generation:
        raise KvmhaError("it does not count a registration")
    reservations.reserve(first, key)
    if refused := [path for path in paths if not _can_write(path, block)]:
        raise KvmhaError(f"it refuses the write of {refused[0]}, which has a key")
    reservations.preempt(first, key, victim)
    if accepted := [path for path in others if _can_write(path, block)]:
        raise KvmhaError(f"it accepts the write of {accepted[0]}, whose key is preempted")
    if not _can_write(first, block):
        raise KvmhaError(f"it refuses the write of {first}, which has a key")


def _can_write(path: str, block: bytes) -> bool:
    with suppress(scsi.Conflict):
        scsi.write_block(path, _SPARE_SECTOR, block)
        return True
    return False

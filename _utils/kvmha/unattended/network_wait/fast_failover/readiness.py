"""The thread that makes this host ready for a fast failover, and tells the others when it is."""

from __future__ import annotations

import itertools
import logging
import math
import threading
import time
from collections.abc import Iterable, Iterator, Mapping
from contextlib import contextmanager, suppress
from pathlib import Path

from kvmha.core import files
from kvmha.core.errors import KvmhaError
from kvmha.stack.agents.state import RUN
from kvmha.stack.corosync import network_marks
from kvmha.stack.corosync.network_marks import PREPARING, READY, UNAVAILABLE
from kvmha.stack.disks import luns
from kvmha.stack.disks.luns import Lun, ScsiPath
from kvmha.stack.services.fast_failover_settings import Settings
from kvmha.unattended.network_wait.fast_failover import deaths, new_paths
from kvmha.unattended.network_wait.fast_failover.keys import Keys, ShutOut
from kvmha.unattended.network_wait.fast_failover.proof import Postponed, Proofs
from kvmha.unattended.network_wait.fast_failover.requests import FENCING_SECONDS
from kvmha.unattended.network_wait.reports import Exchange

log = logging.getLogger(__name__)

_WAS_READY = Path(RUN, "was-ready")
_HANG = 5.0  # seconds without a finished round, after which this host is not ready
_TURN = 2.0  # seconds for which a fencing waits for the round


class Readiness:
    """Each round reads one LUN in turn, and all that need something.

    The service's loop sets ``is_in_cluster`` while sbd runs, and ``is_calm`` while all members
    answer and report. ``unfenced_at`` is when this host last knew that nobody had shut it out;
    ``doubt`` asks for a new such time.
    """

    def __init__(self, settings: Settings, exchange: Exchange, *, is_in_cluster: bool) -> None:
        self._settings, self._exchange = settings, exchange
        self.hold = settings.msgwait + FENCING_SECONDS
        self._keys, self._proofs = Keys(settings, self.hold, self._withdraw), Proofs(settings)
        self._turns, self._lock = itertools.count(), threading.RLock()
        self._finished = time.monotonic()
        self.was_ready = _WAS_READY.exists()  # since the boot
        self._folders: frozenset[Path] = frozenset()
        self._errors: dict[str, str] = {}  # by WWID
        self._state = ("", "")
        self.luns: list[Lun] = []
        self._sbd_luns: list[Lun] = []
        self._unresolved = "the disks have not been looked for"
        self.is_in_cluster, self.is_calm = is_in_cluster, False
        self.unfenced_at, self.doubt = -math.inf, False
        self._enter(PREPARING, "the service is starting")

    @property
    def has_reservation(self) -> bool:
        """Whether a reservation stands that has to be released."""
        return bool(self._keys.reserved)

    def round(self) -> None:
        """Look, mend, and publish the result."""
        try:
            self._prepare()
        except KvmhaError as error:
            self._exchange.readiness = 0
            self._enter(PREPARING if isinstance(error, Postponed) else UNAVAILABLE, error.message)
        else:
            if not self.was_ready:
                files.write(_WAS_READY, "")
                self.was_ready = True
            new_paths.hold_back()
            self._exchange.readiness = deaths.readiness_for(lun.wwid for lun in self.luns)
            self._enter(READY, "")
        self._finished = time.monotonic()

    def expire(self) -> None:
        """Withdraw while a round hangs on a path, since it would miss a new one."""
        if time.monotonic() - self._finished > _HANG:
            self._exchange.readiness = 0

    @contextmanager
    def fencing(self) -> Iterator[None]:
        """Change no key during the block. If it fails because this host has lost a race, reset.

        Otherwise Pacemaker would go on to SBD, and reset the winner.
        """
        if not self._lock.acquire(timeout=_TURN):
            raise KvmhaError("a LUN does not respond")
        try:
            yield
        except KvmhaError:
            for lun in self.luns[:1]:
                self._keep(lun)
            raise
        finally:
            self._lock.release()

    def _prepare(self) -> None:
        if (folders := luns.disk_folders()) != self._folders or self._unresolved:
            self._resolve(luns.by_wwid(folders))
            self._folders = folders
        for lun in self._sbd_luns:
            with suppress(KvmhaError):  # then it has no reservation either
                self._proofs.clear_abandoned(lun)
        self._keep_keys()
        lacking = {path.folder for lun in self.luns for path in self._keys.lacking(lun)}
        new_paths.admit(folders - lacking)
        errors = (self._errors.get(lun.wwid) for lun in self.luns)
        if cause := self._unresolved or next(filter(None, errors), ""):
            raise KvmhaError(cause)
        self._proofs.require(self.luns, self._sbd_luns, is_calm=self.is_calm)

    def _resolve(self, groups: Mapping[str, tuple[ScsiPath, ...]]) -> None:
        """A disk that is missing must not keep the key from the others."""
        found, self._unresolved = _luns_of(self._settings.disks, groups)
        self._sbd_luns = _luns_of(self._settings.sbd_disks, groups)[0]
        of_sbd = {lun.wwid for lun in self._sbd_luns}
        if shared := [lun.name for lun in found if lun.wwid in of_sbd]:
            found, self._sbd_luns = [], []
            self._unresolved = f"{shared[0]} shares its LUN with an SBD disk"
        self.luns = found

    def _keep_keys(self) -> None:
        has_doubt, asked, turn = self.doubt, time.monotonic(), next(self._turns)
        if has_doubt:
            self._exchange.now()  # after this report, no fencing that is unfinished succeeds
        reported = time.monotonic()
        for number, lun in enumerate(self.luns):
            is_due = has_doubt or self.has_reservation or number == turn % len(self.luns)
            if is_due or lun.wwid in self._errors or self._keys.lacking(lun):
                self._keep(lun)
        if has_doubt and self._keys.had_key_at >= reported:
            self.unfenced_at = asked

    def _keep(self, lun: Lun) -> None:
        try:
            with self._lock:
                self._keys.keep(lun, is_in_cluster=self.is_in_cluster)
        except KvmhaError as error:
            if isinstance(error, ShutOut) and self.is_in_cluster:
                _reset(error.message)
            self._exchange.readiness, self._errors[lun.wwid] = 0, error.message
        else:
            self._errors.pop(lun.wwid, None)

    def _withdraw(self) -> None:
        self._exchange.readiness = 0
        if self.is_in_cluster:
            self._exchange.now()

    def _enter(self, state: str, reason: str) -> None:
        if (state, reason) != self._state:
            network_marks.record_fast_failover(state, reason)
            log.info("fast failover: %s", f"{state}: {reason}" if reason else state)
            self._state = state, reason


def _luns_of(
    devices: Iterable[str], groups: Mapping[str, tuple[ScsiPath, ...]]
) -> tuple[list[Lun], str]:
    """Return the LUNs in the order that all hosts agree on, and why some are missing."""
    found: dict[str, Lun] = {}
    cause = ""
    for device in devices:
        try:
            found |= {lun.wwid: lun for lun in luns.below(device, groups)}
        except KvmhaError as error:
            cause = error.message
    return [found[wwid] for wwid in sorted(found)], cause


def _reset(cause: str) -> None:
    """Unlike sbd, this does not flush the filesystems first, which may hang."""
    log.critical("resetting this host: %s", cause)
    files.set_value("/proc/sysrq-trigger", "b")

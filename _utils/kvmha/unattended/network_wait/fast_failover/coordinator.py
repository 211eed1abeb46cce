"""Joins the parts of the fast failover to the loop of the service."""

from __future__ import annotations

import logging
import os
import threading
import time
from collections.abc import Callable, Mapping, Sequence
from datetime import timedelta

from kvmha.core.errors import KvmhaError
from kvmha.core.values import SECOND, ZERO
from kvmha.core.wait import pause
from kvmha.stack.services.fast_failover_settings import Settings
from kvmha.unattended.network_wait.decision import Report
from kvmha.unattended.network_wait.fast_failover import deaths, requests
from kvmha.unattended.network_wait.fast_failover.fencing import Fencing
from kvmha.unattended.network_wait.fast_failover.guests import Guests
from kvmha.unattended.network_wait.fast_failover.readiness import Readiness
from kvmha.unattended.network_wait.guard import Sbd
from kvmha.unattended.network_wait.reports import Exchange

log = logging.getLogger(__name__)

# In seconds:
_ROUND = 1.0  # between two looks at the LUNs
_VERDICT = 30.0  # after its last sign of life, for which a host counts as dead; it boots no sooner


class FastFailover:
    """The loop calls ``round``. The LUNs and the fence agent have threads, since disks may hang."""

    def __init__(self, settings: Settings, exchange: Exchange, sbd: Sbd) -> None:
        self._settings, self._exchange = settings, exchange
        self._readiness = Readiness(settings, exchange, is_in_cluster=sbd.is_running)
        self._guests = Guests()
        self._members: Sequence[int] = ()
        self._dead: Mapping[int, float] = {}  # by node ID: the last sign of life
        self.is_cut_off = False  # from peers and SBD disks, so the others may count it as dead
        requests.announce_dead(())
        _start(self._keep_ready)
        _start(lambda: requests.serve(self._fence))

    @property
    def is_needed(self) -> bool:
        """Whether guests wait to continue, or a reservation to be released."""
        is_reserved = self._readiness.has_reservation and self._readiness.is_in_cluster
        return is_reserved or self._guests.halted_at is not None

    def round(
        self, sbd: Sbd, own: Report, members: Sequence[int], silent: Mapping[int, float]
    ) -> timedelta:
        """Return the short consensus timeout if all silent members are dead, or else zero.

        ``members`` are the other ones. ``silent`` has the time since which a member is silent.
        """
        if sbd.slots:
            self._exchange.publish(self._settings.node_id, own, sbd.slots)
        elif not sbd.is_running:
            self._exchange.stop()
        self._readiness.expire()
        views = self._exchange.most_disks(oldest := time.monotonic() - deaths.SILENCE)
        self._members, self._readiness.is_in_cluster = members, sbd.is_running
        self._readiness.is_calm = bool(views) and not silent and deaths.living(views) >= {*members}
        is_connected = own.hears_majority or self._exchange.works(oldest)
        self.is_cut_off = self._readiness.was_ready and not is_connected
        self._guard_guests()
        dead = {
            node: last
            for node, last in self._dead.items()
            if time.monotonic() - last < _VERDICT and deaths.last_sign(views, node) <= last
            if node in silent or node not in members
        }
        if own.hears_majority or len(members) == 1:
            new = (node for node, since in silent.items() if deaths.is_dead(views, node, since))
            dead |= {node: deaths.last_sign(views, node) for node in new}
        self._note(dead)
        if not silent or not views or silent.keys() - dead.keys():
            return ZERO
        readiness = self._exchange.readiness
        is_ready = readiness and not deaths.unready(views, readiness, members, dead)
        return self._settings.consensus * SECOND if is_ready else ZERO

    def _note(self, dead: Mapping[int, float]) -> None:
        before, self._dead = self._dead, dead
        if dead.keys() != before.keys():
            names = [name for name, node in self._settings.node_ids.items() if node in dead]
            requests.announce_dead(names)
            log.info("hosts that count as dead: %s", ", ".join(names) or "none")

    def _guard_guests(self) -> None:
        """A host that was fenced does not outlast the time of a verdict and SBD's ``msgwait``."""
        if self.is_cut_off:
            self._guests.halt()
        elif (halted_at := self._guests.halted_at) is not None:
            has_outlived = time.monotonic() - halted_at > _VERDICT + self._readiness.hold
            if self._readiness.unfenced_at > halted_at or has_outlived:
                self._guests.resume()
        self._readiness.doubt = self._guests.halted_at is not None

    def _keep_ready(self) -> None:
        while True:
            self._readiness.round()
            pause(_ROUND)

    def _fence(self, action: str, host: str, deadline: float) -> None:
        dead, luns = self._dead, self._readiness.luns
        if self._settings.node_ids.get(host) not in dead:
            raise KvmhaError("it does not count as dead")
        fencing = Fencing(self._settings, self._exchange, luns, self._members, dead, host, deadline)
        with self._readiness.fencing():
            fencing.run("off" if action == "off" else "reset")


def _start(work: Callable[[], None]) -> None:
    """Without its thread, the host would stay ready wrongly. systemd restarts the service."""

    def run() -> None:
        try:
            work()
        except Exception:
            log.exception("the fast failover has failed")
            os._exit(1)

    threading.Thread(target=run, daemon=True).start()

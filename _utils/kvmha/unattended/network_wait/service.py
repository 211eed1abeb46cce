"""The loop of the service.

Its arguments: the number of SBD disks, ``always`` or ``announced``, and for the fast failover the
file with its settings. The journal has each change between these states:

* ``off``: corosync does not respond.
* ``watching``: all members answer pings.
* ``asking``: a member has just fallen silent, and the hosts compare their reports.
* ``declining``: corosync drops the silent member after the normal timeouts.
* ``waiting``: the guard is armed, and the consensus timeout is long.
* ``hurrying``: the silent members are dead, and the consensus timeout is short.
* ``cut-off``: peers and SBD disks are lost, so the guests are halted and the guard is armed.
* ``restoring``: the timeout is normal again. The guard stays until corosync is seen not to wait.

Timeout and guard are read from corosync and sbd, so a restarted service continues.
"""

from __future__ import annotations

import logging
import math
import signal
import sys
import time
from collections.abc import Sequence
from datetime import timedelta

from kvmha.core.errors import KvmhaError
from kvmha.core.runner import Runner
from kvmha.core.values import SECOND, ZERO
from kvmha.core.wait import pause
from kvmha.stack.corosync import network_marks
from kvmha.stack.corosync.desired_network_wait import ANNOUNCED_WAIT
from kvmha.stack.services import fast_failover_settings
from kvmha.stack.services.fast_failover_settings import Settings
from kvmha.unattended import systemd
from kvmha.unattended.network_wait import guard, ring
from kvmha.unattended.network_wait.decision import Decision, Report, decide
from kvmha.unattended.network_wait.fast_failover.coordinator import FastFailover
from kvmha.unattended.network_wait.pings import MISSES, Pings
from kvmha.unattended.network_wait.reports import Exchange
from kvmha.unattended.network_wait.ring import Member, Ring, Token
from kvmha.unattended.network_wait.witness import Witness

log = logging.getLogger(__name__)

# In seconds:
_ROUND = 0.25  # between two pings
_CALM, _BUSY = 5.0, 1.0  # between two questions to corosync, while all answer and otherwise
_CERTAIN = 1.0  # for which all reports must agree before an outage is remembered
_UNSETTLED = 60.0  # after an outage, for which the hosts also wait for a single one
_QUIET = 60.0  # between two errors in the journal
_NO_WAIT = Decision(ZERO, "all members answer")


class Service:
    """Pings the members, and adjusts corosync's consensus timeout before the token is lost."""

    def __init__(
        self, runner: Runner, disk_count: int, fast: Settings | None, *, needs_announcement: bool
    ) -> None:
        self._runner, self._disk_count = runner, disk_count
        self._needs_announcement = needs_announcement
        self._pings, self._witness, self._exchange = Pings(), Witness(), Exchange(disk_count)
        self._ring: Ring | None = None
        self._sbd = guard.find()
        self._fast = FastFailover(fast, self._exchange, self._sbd) if fast else None
        self._hurry = ZERO
        self._next_look = 0.0
        self._silent: list[Member] = []
        self._blind: set[str] = set()
        self._decision = _NO_WAIT
        self._while_silent, self._since_shortened = Token(), Token()
        self._outage_began = math.inf
        self._has_seen_outage = False
        self._unsettled_until = self._token_lost_by = 0.0
        self._logged = ""
        self.is_armed = self._sbd.is_guarded
        self.is_ending = False

    def round(self) -> None:
        """Ping, decide and act."""
        self._pings.receive()
        silent = self._silent_members()
        is_due = silent != self._silent or time.monotonic() >= self._next_look
        if is_due:
            self._look()
        self._ping()
        before, self._decision = self._decision, self._decide()
        self._remember_outage()
        if self._ring and self._decision.wait and not before.wait:
            self._token_lost_by = time.monotonic() + self._ring.token.total_seconds()
        hurried, self._hurry = self._hurry, self._judge_deaths()
        if (before.wait, hurried) != (self._decision.wait, self._hurry) and not is_due:
            self._look()
        elif not is_due:
            return
        self._act()

    @property
    def may_end(self) -> bool:
        """Whether nothing is left that only this service undoes."""
        is_changed = self._ring and self._ring.is_changed
        return not (self.is_armed or is_changed or (self._fast and self._fast.is_needed))

    # --- observing -------------------------------------------------------------------------

    def _look(self) -> None:
        """Ask corosync and sbd. A member that has left cleanly is no longer missed after this."""
        self._ring = ring.read(self._runner)
        if self._ring and self._ring.node_count == 2:
            self._witness.refresh(self._ring.qnetd)
        self._note_blindness()
        self._silent = self._silent_members()
        is_busy = self._silent or self.is_armed or (self._ring and self._ring.is_changed)
        if is_busy or self._fast:
            self._sbd = guard.find()
        self._next_look = time.monotonic() + (_BUSY if is_busy else _CALM)

    def _others(self) -> Sequence[Member]:
        return self._ring.others if self._ring else ()

    def _misses(self, member: Member) -> int:
        return self._pings.misses(member.addresses)

    def _silent_members(self) -> list[Member]:
        audible = (member for member in self._others() if member.name not in self._blind)
        return [member for member in audible if self._misses(member) >= MISSES]

    def _note_blindness(self) -> None:
        """Stop missing the members that corosync reaches although pings do not.

        Until the token timeout, a broken ring seems to work, because the token is retransmitted.
        """
        blind = {it.name for it in self._others() if it.name in self._blind and self._misses(it)}
        rounds = 2 * self._ring.token.total_seconds() / _ROUND if self._ring else 0
        suspects = {it.name for it in self._silent_members() if self._misses(it) > rounds}
        if not suspects:
            self._while_silent = Token()
        elif self._ring and self._while_silent.goes_round(self._runner, self._ring):
            blind |= suspects
        if blind != self._blind:
            self._blind = blind
            log.warning("members whose pings are dropped: %s", ", ".join(sorted(blind)) or "none")
            network_marks.record_unanswered(blind)

    def _ping(self) -> None:
        """The witness is asked from a member's first miss, so its answer is known in time."""
        addresses = [address for member in self._others() for address in member.addresses]
        is_missing = any(self._misses(it) for it in self._others() if it.name not in self._blind)
        self._pings.send([*addresses, *(self._witnesses() if is_missing else ())])

    def _witnesses(self) -> list[str]:
        is_pair = self._ring and self._ring.node_count == 2
        return [self._witness.address] if is_pair and self._witness.address else []

    # --- deciding --------------------------------------------------------------------------

    def _decide(self) -> Decision:
        if not self._ring or self.is_ending:
            return self._without_reports(_NO_WAIT)
        if not self._silent:
            # corosync's links come up later than pings do, and may go down again meanwhile.
            if self._decision.wait and time.monotonic() < self._token_lost_by:
                return Decision(self._decision.wait, "corosync may still lose its token")
            return self._without_reports(_NO_WAIT)
        return self._decide_on_silence(self._ring)

    def _decide_on_silence(self, current: Ring) -> Decision:
        own, silent = self._report(), [member.name for member in self._silent]
        if self._needs_announcement and not own.is_announced:
            return self._without_reports(Decision(ZERO, "this cluster waits only if announced"))
        if not self._disk_count and not self._sbd.is_running:  # nothing shows who lives
            return Decision(ANNOUNCED_WAIT, f"no response from {', '.join(silent)} during the work")
        if not self._sbd.slots or not self._sbd.watcher:
            return self._without_reports(Decision(ZERO, "sbd watches no disk, or not corosync"))
        self._exchange.publish(current.node_id, own, self._sbd.slots)
        if (by_id := self._exchange.reports(self._silent_since(_ROUND))) is None:
            return decide(own, silent, None)
        reports = {it.name: by_id[it.node_id] for it in self._others() if it.node_id in by_id}
        return decide(own, silent, reports)

    def _report(self) -> Report:
        members, witnesses = 1 + len(self._others()), self._witnesses()
        return Report(
            hears_majority=2 * (members - len(self._silent)) > members,
            reaches_witness=bool(witnesses) and self._pings.misses(witnesses) < MISSES,
            is_unsettled=time.monotonic() < self._unsettled_until,
            is_announced=bool(self._silent) and network_marks.announced_seconds() > 0,
        )

    def _silent_since(self, margin: float = 0.0) -> dict[int, float]:
        """``margin`` is for a write that was on its way when a host died."""
        return {it.node_id: self._pings.silent_since(it.addresses) + margin for it in self._silent}

    def _without_reports(self, decision: Decision) -> Decision:
        if not self._fast:
            self._exchange.stop()
        return decision

    def _judge_deaths(self) -> timedelta:
        """Return the short consensus timeout if all silent members are dead, or else zero."""
        if not self._fast:
            return ZERO
        members = [member.node_id for member in self._others()]
        return self._fast.round(self._sbd, self._report(), members, self._silent_since())

    def _remember_outage(self) -> None:
        """Stay unsettled from an outage until a minute after the last member's return."""
        now = time.monotonic()
        self._outage_began = min(self._outage_began, now) if self._decision.is_outage else math.inf
        is_certain = now - self._outage_began >= _CERTAIN
        self._has_seen_outage = bool(self._silent) and (self._has_seen_outage or is_certain)
        if self._has_seen_outage:
            self._unsettled_until = now + _UNSETTLED

    # --- acting ----------------------------------------------------------------------------

    def _act(self) -> None:
        wait, reason = self._decision.wait, self._decision.reason
        if not self._ring:
            self.is_armed = self.is_armed and self._sbd.is_running
            self._enter("off", "corosync does not respond")
        elif self._fast and self._fast.is_cut_off:  # after a freeze, its quorum would last too long
            self._arm()
            self._enter("cut-off", reason)
        elif self._hurry:
            ring.set_timeout(self._runner, self._ring, self._hurry)
            self._enter("hurrying", reason)
        elif wait:
            self._arm()
            ring.set_timeout(self._runner, self._ring, wait)
            self._enter("waiting", f"up to {wait // SECOND} s: {reason}")
            network_marks.record_wait(wait // SECOND)
        elif not self._restore(self._ring):
            self._enter("restoring", reason)
        elif not self._silent:
            self._enter("watching", reason)
        elif max(map(self._misses, self._silent)) < 2 * MISSES:
            self._enter("asking", f"no response from {', '.join(it.name for it in self._silent)}")
        else:
            self._enter("declining", reason)

    def _arm(self) -> None:
        self.is_armed, self._since_shortened = True, Token()
        guard.arm(self._sbd)

    def _restore(self, current: Ring) -> bool:
        """Return True once all is normal. A wait that has begun keeps its length, and its guard."""
        if current.is_changed:
            self.is_armed, self._since_shortened = self.is_armed or current.is_long, Token()
            ring.restore(self._runner, current)
            return False
        if self.is_armed:
            if not self._since_shortened.goes_round(self._runner, current):
                guard.arm(self._sbd)  # sbd may have started a new watcher
                return False
            guard.release(self._sbd)
            self.is_armed = False
            network_marks.record_wait(0)
        return True

    def _enter(self, state: str, reason: str) -> None:
        if (line := f"[{state}] {reason}") != self._logged:
            log.info("%s", line)
            self._logged = line


def main(disk_count: str, when: str, settings: str = "") -> None:
    """Run until SIGTERM, and then until all is normal. A kill leaves the guard armed."""
    logging.basicConfig(level=logging.INFO, format="%(message)s")
    fast = fast_failover_settings.read(settings) if settings else None
    service = Service(Runner(), int(disk_count), fast, needs_announcement=when == "announced")
    feed_watchdog, quiet_until = systemd.watchdog(), 0.0
    signal.signal(signal.SIGTERM, lambda *_: setattr(service, "is_ending", True))
    network_marks.record_unanswered(())
    while not (service.is_ending and service.may_end):
        feed_watchdog()
        try:
            service.round()
        except (KvmhaError, OSError) as error:
            if time.monotonic() >= quiet_until:
                log.error("%s", error)
                quiet_until = time.monotonic() + _QUIET
        pause(_ROUND)


if __name__ == "__main__":
    main(*sys.argv[1:])

"""The watcher's care of its own host: examine, mend, and mark. See ADR 86."""

from __future__ import annotations

import logging
import time
from collections.abc import Callable
from pathlib import Path

from kvmha.core import files
from kvmha.core.runner import Runner
from kvmha.stack.agents.state import SICK
from kvmha.stack.host_health import daemons, disks, marks
from kvmha.stack.host_health.examination import examine
from kvmha.stack.host_health.verdict import Verdict
from kvmha.stack.pacemaker.format_crm_mon import NOT_RUNNING, ClusterState
from kvmha.unattended.watcher.guests import Guests

log = logging.getLogger(__name__)
_EXAMINE, _OTHERS = 5.0, 60.0  # seconds between two checks


class Care:
    """Another thread sets ``node`` and ``status``, and reads ``verdict`` once there is one."""

    def __init__(
        self, runner: Runner, root: Path, clock: Callable[[], float] = time.monotonic
    ) -> None:
        self._runner, self._root, self._clock = runner, root, clock
        self._guests = Guests(runner, root)
        self._next_examination = self._next_others = 0.0
        self._has_vms = files.below(root, marks.FOLDER).exists()
        self.node, self.status = "", NOT_RUNNING
        self.verdict: Verdict | None = None

    def step(self) -> None:
        """Do what is due. Call it every second: a crashed VM waits for its leases."""
        self._guests.release_ended()
        if not self.node or self._clock() < self._next_examination:
            return
        self._next_examination = self._clock() + _EXAMINE
        self._has_vms = self._has_vms or _has_vms(self.status)
        if self._has_vms:
            verdict = self._judge()
            try:
                self._mark(verdict)
            finally:
                self._mend(verdict)

    def _judge(self) -> Verdict:
        if self.status["running"] or any(files.below(self._root, daemons.RUN).glob("qemu/*.xml")):
            faults, answering = examine(self._root, daemons.ANSWER_SECONDS)
            faults += self._guests.restore(answering)
        else:  # the daemons of a host that is out of service are the administrator's
            faults = list(disks.faults(self._root))
        if any(fault.kind == "disk" for fault in faults):
            self._guests.check_logs_again()
        inherited = self.status["nodes"].get(self.node, {}).get(SICK, "")
        verdict = self.verdict or Verdict(inherited, self._clock())
        before = verdict.reason
        verdict.see(self._clock(), faults)
        if verdict.reason != before:
            log.warning(
                "this host is %s", f"sick: {verdict.reason}" if verdict.reason else "healthy"
            )
        self.verdict = verdict
        return verdict

    def _mark(self, verdict: Verdict) -> None:
        status, reason = self.status, verdict.reason
        refuses = verdict.refuses_vms(status, self.node)
        marks.write_file(self._root, "no-starts", reason if refuses else "")
        silent = (fault.text for fault in verdict.since if fault.part == "virtlogd")
        marks.write_file(self._root, "no-serial-logs", next(silent, ""))
        marks.set_attributes(self._runner, status, self.node, reason, refuses_vms=refuses)

    def _mend(self, verdict: Verdict) -> None:
        for fault in verdict.to_restart(self._clock()):
            if daemons.restart(self._runner, fault):
                verdict.restarted[fault.part] = self._clock()
                verdict.since = dict.fromkeys(verdict.since, self._clock())  # they may follow
        if self._clock() >= self._next_others:
            self._next_others = self._clock() + _OTHERS
            daemons.revive_others(self._runner)


def _has_vms(status: ClusterState) -> bool:
    return any((it["agent"] or "").endswith(":kvmha:VirtualDomain") for it in status["resources"])

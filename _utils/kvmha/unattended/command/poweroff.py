"""Starts a power-off for ``kvmha poweroff``, and runs each host's shutdown steps.

Hosts that shut down one by one would push their VMs onto the rest, and the last could not unmount
without quorum. ``kvmha.stop`` needs the master, and its masks would keep the cluster down when
power returns. So no host leads, and each keeps corosync, and with it its vote, until no member runs
Pacemaker. The writes to the cluster bypass ``transition``, whose waits could outlast a battery.
"""

from __future__ import annotations

import logging
import re
import time
from collections.abc import Callable, Collection, Mapping
from dataclasses import dataclass, field
from functools import partial
from pathlib import Path
from typing import Any

from kvmha.core import files
from kvmha.core.in_parallel import at_once
from kvmha.core.names import vm_name_of
from kvmha.core.runner import Runner
from kvmha.core.values import age
from kvmha.core.wait import pause
from kvmha.stack.agents.state import POWEROFF
from kvmha.stack.fencing.watchdog import nowayout
from kvmha.stack.notifications import outbox
from kvmha.stack.pacemaker import pacemaker
from kvmha.stack.storage.lockspaces import lockspaces
from kvmha.stack.vm_backup.desired import TIMER
from kvmha.stack.vms.files.tasks import tasks
from kvmha.stack.vms.libvirt.client import Libvirt
from kvmha.stack.vms.libvirt.processes import guest_processes
from kvmha.unattended import poweroff_request
from kvmha.unattended.command.timetable import Timetable
from kvmha.unattended.poweroff_request import Request

log = logging.getLogger(__name__)

_POLL, _ASK_AGAIN, _SYNC, _PATIENCE = 2.0, 15.0, 3.0, 30.0  # seconds


def preview(runner: Runner, node: str, seconds: int) -> list[str]:
    """Return which hosts would power off, and when."""
    status, times = pacemaker.status(runner), Timetable.of(0, seconds)
    hosts = _online(status) or [node]
    return [
        f"would power off {', '.join(hosts)}",
        *(f"cannot reach {name}" for name in status["nodes"] if name not in hosts),
        *([] if status["running"] else ["cannot reach other hosts: Pacemaker does not run here"]),
        "at once: tasks and migrations end, and guests shut down, tier by tier",
        f"after {age(times.ignore_tiers)}: all remaining guests shut down",
        f"after {age(times.cut_guests)}: guests that still run lose their power",
        f"after {age(seconds)} at the latest: the hosts are off",
    ]


def begin(runner: Runner, root: Path, node: str, seconds: int) -> list[str]:
    """Hand the power-off to systemd, without waiting for Pacemaker or anything else."""
    now, earlier = int(time.time()), poweroff_request.accepted(root)
    asked = Request(now + seconds, now)
    request = poweroff_request.accept(runner, root, asked)
    left = age(seconds if request == asked else request.left())
    sentence = f"All VMs and hosts that {node} can reach are powering off, within {left}."
    if not earlier:
        outbox.post("powering_off", sentence, root=root)
    return [sentence, f"To watch: journalctl -f -u {poweroff_request.UNIT}"]


@dataclass
class Shutdown:
    """The power-off sequence of this host: guests, storage, Pacemaker, and then the host.

    Each step depends only on the current state, so a killed run can start again.
    """

    runner: Runner
    root: Path
    node: str
    request: Request
    guests: Callable[[], list[tuple[str, int]]] = guest_processes
    _sent: dict[tuple[str, str], float] = field(default_factory=dict)  # (verb, guest) -> when
    _is_leaving: bool = False

    def run(self) -> None:
        """Power off this host: cleanly if everything has stopped in time, otherwise by force."""
        log.info("shutting down the guests and the storage")
        units = (TIMER.unit, f"{TIMER.name}.service")
        self._attempt(
            partial(self.runner.run, ["systemctl", "stop", "--no-block", *units], ok=None)
        )
        is_down = False
        while self.request.now() < self._times.power_off:
            self._attempt(self._hurry_guests)
            is_down = is_down or bool(self._attempt(self._stop_cluster))
            if is_down and self._attempt(self._all_have_left):
                break
            pause(_POLL)
        # A watchdog that cannot be stopped would reset the host during its shutdown.
        if is_down and not self._attempt(partial(nowayout, self.root)):
            log.info("powering off")
            self._attempt(partial(self.runner.run, ["systemctl", "poweroff", "--no-block", "-i"]))
            pause(max(self._times.force - self.request.now(), 0))
        log.warning("powering off by force")
        at_once({"sync": partial(self.runner.run, ["sync"])}, _SYNC)  # it may wait for DLM
        self.runner.run(["poweroff", "--force", "--force", "--no-sync"])

    @property
    def _times(self) -> Timetable:
        return Timetable.of(self.request.began, self.request.deadline)

    def _attempt(self, step: Callable[[], object]) -> object:
        """Run ``step`` and return its result; on failure or timeout, log that and return None.

        The timeout is shortened so that the step does not delay the next deadline of the power-off.
        """
        left = (moment - self.request.now() for moment in vars(self._times).values())
        seconds = min((each for each in left if each > 0), default=0.0)
        results, errors = at_once({"step": step}, min(max(seconds, 1), _PATIENCE))
        for error in errors.values():
            log.error("%s", error)
        return results.get("step")

    def _hurry_guests(self) -> None:
        """Shut down or kill the guests as their deadlines pass, independently of Pacemaker."""
        latest = poweroff_request.accepted(self.root) or self.request
        if latest != self.request and latest.left() < self.request.left():
            self.request, self._sent = latest, {}
        now, guests = self.request.now(), dict(self.guests())
        if now < self._times.cut_guests:
            self._send_to_guests("domjobabort", guests)  # a backup or a migration
            self._send_to_guests("shutdown", guests if now >= self._times.ignore_tiers else ())
        elif guests:
            log.warning("cutting the power of %s", ", ".join(guests))
            signal = "TERM" if now < self._times.kill_guests else "KILL"  # TERM flushes the disks
            self.runner.run(["kill", "-s", signal, *map(str, guests.values())], ok=None)
        tasks.end_all("for the power-off")

    def _send_to_guests(self, verb: str, guests: Collection[str]) -> None:
        """Send the virsh command ``verb`` to ``guests``, with a short wait.

        It is repeated at intervals, since a guest that is booting misses it.
        """
        now, send = self.request.now(), partial(Libvirt(self.runner).run, verb, "--domain")
        due = [name for name in guests if now >= self._sent.get((verb, name), 0) + _ASK_AGAIN]
        self._sent |= {(verb, name): now for name in due}
        at_once({name: partial(send, name) for name in due}, 1)

    def _stop_cluster(self) -> bool:
        """Advance the shutdown; return True once local guests, storage and Pacemaker are down."""
        status = pacemaker.status(self.runner)
        if status["running"] and not self._is_leaving and not self._park_nodes(status):
            return False
        guests = dict(self.guests())
        self._send_to_guests("shutdown", guests.keys() - _stopped_by_pacemaker(status))
        is_late = self.request.now() >= self._times.stop_pacemaker
        awaited = {self.node, *(() if is_late else poweroff_request.requests(status))}
        if (
            guests
            or awaited & _busy(status)
            or lockspaces(files.below(self.root, "/sys/kernel/dlm"))
        ):
            return False
        log.info("stopping Pacemaker")
        self._is_leaving = True
        self.runner.run(["systemctl", "stop", "pacemaker"])
        return True

    def _park_nodes(self, status: Mapping[str, Any]) -> bool:
        """Pass the power-off request to all online nodes, then put them in standby.

        Returns True when done. Without quorum and with no-quorum-policy freeze, the nodes are put
        in maintenance instead, because DLM would block the unmount.
        """
        asked, online = poweroff_request.requests(status), _online(status)
        if not status["dc"] or self.node not in online:
            return self.request.now() >= self._times.ignore_tiers
        if self.node not in asked or max(asked.values()) > self.request:
            poweroff_request.set_together(self.runner, online, POWEROFF, str(self.request))
            return False
        # Without quorum, DLM would block the unmount, and its timeout would reset the host.
        is_frozen = not status["quorate"] and status["options"].get("no_quorum_policy") == "freeze"
        state = "maintenance" if is_frozen else "standby"
        if all(status["nodes"][name][state] for name in asked):
            return True
        poweroff_request.set_together(self.runner, asked, state, "true")
        return False

    def _all_have_left(self) -> bool:
        """Return True if no member runs Pacemaker, so that none needs this host's vote."""
        groups = self.runner.run(["corosync-cpgtool"], ok=None).stdout
        return not re.search(r"^crmd", groups, re.MULTILINE)


def _online(status: Mapping[str, Any]) -> list[str]:
    return [name for name, node in status["nodes"].items() if node["online"]]


def _busy(status: Mapping[str, Any]) -> set[str]:
    """Return the nodes that run more than fencing devices."""
    items = (it for it in status["resources"] if not (it["agent"] or "").startswith("stonith:"))
    return {node for item in items for node in item["nodes"]}


def _stopped_by_pacemaker(status: Mapping[str, Any]) -> set[str]:
    """Return the VMs that Pacemaker itself shuts down when their node goes into standby.

    That excludes unmanaged and blocked VMs, and those with a failed migration.
    """
    managed = {it["id"] for it in status["resources"] if it["managed"] and not it["blocked"]}
    pinned = {item["resource"] for item in status["failed_migrations"]}
    return {vm_name_of(name) for name in managed - pinned}

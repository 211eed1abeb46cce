"""Tracks the state that the cluster watcher service keeps across reboots, and derives events."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import partial

from kvmha.core.values import timestamp, utc
from kvmha.stack.notifications import lasting
from kvmha.stack.notifications.condition import Condition
from kvmha.stack.notifications.events import BLACKOUT, VM_FAILED, Event, Memory
from kvmha.stack.notifications.look import Look
from kvmha.stack.notifications.tracking import Entry, Tracker

PLANNED, BATTERY = "planned", "battery"
_OWN = "cluster"  # the source of the conditions in ``lasting``
# In seconds:
_ELECTION = 10.0  # two partitions that merge have two DCs at first
_ABSENCE = 90.0  # without quorum: a problem may have ended unseen


@dataclass
class State:
    """The watcher's persistent state: open problems, fencings, and the last time with quorum.

    ``alive`` is the time when this node last had quorum. ``stopping`` is the reason why the cluster
    was stopping at that time, if it was. ``down_since`` is the value that ``alive`` had at the last
    boot. ``outage`` is a suspected outage of the whole cluster. It is set at boot, and cleared when
    the VMs run again, or when the cluster turns out to have kept running after ``down_since``.
    ``fencings`` has the last successful fencing of each host, as crm_mon reported it.
    """

    boot: str = ""
    alive: float = 0.0
    stopping: str = ""
    outage: Condition | None = None
    down_since: float = 0.0
    tracker: Tracker = field(default_factory=Tracker)
    fencings: dict[str, Mapping[str, str]] = field(default_factory=dict)

    @property
    def essence(self) -> object:
        """The fields whose change requires saving the state immediately."""
        entries = self.tracker.entries.items()
        told = {key: it.told for key, it in entries if it.told or it.condition.severity}
        return self.boot, bool(self.alive), self.stopping, self.outage, told, dict(self.fencings)

    def start(self, boot: str) -> None:
        """Detect a reboot by the boot ID ``boot``, and record a possible cluster outage."""
        if boot == self.boot:
            return
        self.boot, self.down_since, self.outage = boot, self.alive, None
        self.tracker.forget(lambda it: it.condition.kind == BLACKOUT)
        for entry in self.tracker.entries.values():
            if entry.source != _OWN:  # its agent needs time to find the problem again
                entry.relapses = max(entry.relapses, 1)
            if not entry.told:
                entry.since = entry.due = 0.0
        since = utc(self.alive, "%Y-%m-%d %H:%M UTC")
        if self.stopping == BATTERY:  # the command has announced the beginning
            ended = "The cluster is back after the shutdown on battery."
            self.outage = Condition(BLACKOUT, since, "", ended, _ELECTION)
        elif self.alive and not self.stopping:
            text = f"All hosts went down unplanned. The cluster last ran at {since}."
            ended = "The cluster is back after the blackout."
            self.outage = Condition(BLACKOUT, since, text, ended, _ELECTION)

    def keep_fencings(self, history: Sequence[Mapping[str, str]]) -> None:
        """Record each host's last fencing; Pacemaker loses its ``history`` if all nodes stop."""
        done = [it for it in history if it.get("status") == "success" and it.get("action") != "on"]
        events = [*self.fencings.values(), *(it for it in done if it.get("delegate") != "a human")]
        events.sort(key=lambda it: timestamp(it.get("completed")) or 0.0)
        self.fencings = {it["target"]: it for it in events}

    def see(
        self,
        node: str,
        look: Look,
        memory: Memory,
        found: Mapping[str, Sequence[Condition]],
        failed: Collection[str] = (),
    ) -> list[Event]:
        """Update the state from ``look``, one poll of the cluster, and return the new events.

        ``memory`` has the findings of earlier polls. ``found`` has the problems that other checks
        have detected, by the name of the check. ``failed`` names the checks that could not be
        completed; their earlier problems are not treated as resolved.
        """
        events, is_whole = memory.see(look), look.is_settled and look.quorate
        has_returned = is_whole and self._has_returned(node, look)
        sources = {**found, _OWN: list(self._conditions(node, look, memory))}
        usable = {
            name: [
                replace(it, sender=node) if it.is_local else it
                for it in conditions
                if it.is_local or is_whole
            ]
            for name, conditions in sources.items()
        }

        def is_known(entry: Entry) -> bool:
            is_visible = look.is_settled if entry.condition.is_local else is_whole
            return is_visible and entry.source not in failed

        if has_returned:  # the other nodes have reported that these problems ended
            present = {it.key for conditions in usable.values() for it in conditions}
            self.tracker.forget(
                lambda it: not (it.condition.is_local or it.condition.key in present)
            )
        events += self.tracker.see(look.time, usable, is_known, partial(lasting.ending, look))
        if is_whole:
            self.alive = look.time
            self.stopping = PLANNED if look.is_stopped or node in look.leaving else ""
        return events

    def _has_returned(self, node: str, look: Look) -> bool:
        was_away = self.alive == self.down_since or look.time > self.alive + _ABSENCE
        return was_away and look.dc != node and look.has_run_since(self.alive)

    def _conditions(self, node: str, look: Look, memory: Memory) -> Iterator[Condition]:
        if not look.is_settled:
            return
        yield from lasting.quorum(look, self.tracker, node, had_quorum=memory.had_quorum)
        if look.quorate:
            failures = memory.new_failures(look)
            yield from self._outage(look)
            yield from lasting.hosts(look, self.tracker, memory.away)
            yield from lasting.maintenance_mode(look)
            yield from lasting.lost_storage(look)
            yield from lasting.damaged_filesystems(look)
            yield from lasting.failed_storage(look, self.tracker, failures)
            yield from lasting.vms(look, self.tracker, failures)

    def _outage(self, look: Look) -> Iterator[Condition]:
        if not self.outage:
            return
        if any(it.told for it in self.tracker.present(BLACKOUT).values()):
            reported = {vm for vm, it in self.tracker.present(VM_FAILED).items() if it.told}
            is_over = not look.down or (bool(look.running) and {*look.down} <= reported)
        else:
            was_planned = look.is_stopped and bool(self.outage.sentence)
            is_over = was_planned or look.has_run_since(self.down_since)
        if is_over:
            self.outage = None
        else:
            yield self.outage

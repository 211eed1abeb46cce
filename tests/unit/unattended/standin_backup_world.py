"""The timers of three nodes on a simulated clock.

Real: dispatcher, schedule, retention, and the slots and tickets with their files and locks.
Stand-ins: systemd, Pacemaker, the histories' files, and the copies, which share one link.
"""

from __future__ import annotations

import os
from collections import defaultdict
from contextlib import ExitStack
from dataclasses import dataclass
from datetime import datetime
from types import SimpleNamespace

from kvmha.core.runner import Runner
from kvmha.core.values import utc
from kvmha.stack.node_calls import NodeContext
from kvmha.stack.vm_backup import schedule, slots
from kvmha.stack.vm_backup.desired import TICK_SECONDS
from kvmha.stack.vm_backup.format_records import BACKUP, PROOF, Attempt, History, Manifest
from kvmha.unattended import backup_schedule, backups_due

HOUR, DAY = 3600, 86_400
START = datetime(2027, 1, 8, 20).timestamp()  # a Friday evening
LINK, DAILY_CHANGE = 110e6, 0.02
IDLE_SECONDS = {BACKUP: 15, PROOF: 90}  # to freeze and publish, or to boot


@dataclass
class StandInCopy:
    vm: str
    kind: str
    slot: ExitStack
    began: float
    size: float
    left: float
    parent: str
    ended: float = 0.0

    def is_alive(self):
        return not self.ended


class StandInWorld:
    def __init__(self, spec, monkeypatch):
        self.spec, self.now, self.nas_error = spec, START, ""
        self.histories, self.backups = defaultdict(History), defaultdict(dict)
        self.copies, self.active, self.sizes, self.most_room = [], [], {}, 0
        nodes = [node.name for node in spec.nodes]
        self.ticks = {node: START + 130 * index for index, node in enumerate(nodes)}
        self.dispatchers = {}
        clock = SimpleNamespace(time=lambda: self.now, monotonic=lambda: self.now)
        for module in (backups_due, slots, backup_schedule):
            monkeypatch.setattr(module, "time", clock)
        store = SimpleNamespace(
            history=lambda _, vm: self.histories[vm.name],
            write_history=lambda _, vm, it: self.histories.update({vm.name: it}),
        )
        for module, name, standin in (
            (os, "fsync", lambda _: None),
            (backups_due, "store", store),
            (backups_due, "_own_vms", lambda here: spec.vms[nodes.index(here.node) :: 3]),
            *((backups_due, name, lambda *_: None) for name in ("clean_up", "latest", "holder")),
            (backup_schedule, "probe", lambda *_: self.nas_error),
            (backup_schedule, "start", self._start),
            (schedule, "policy", _remembered(schedule.policy)),
            (schedule, "_cycle", _remembered(schedule._cycle)),
        ):
            monkeypatch.setattr(module, name, standin)

    def run(self, seconds):
        """Skip from event to event; the polls in between would find nothing new."""
        end = self.now + seconds
        while self.now < end:
            count = len(self.copies)
            for node in self.ticks:
                self._step(node)
            waits = [min(self.ticks.values()) - self.now]
            waits += [it.left * len(self.active) / LINK for it in self.active]
            is_changing = len(self.copies) > count or (self.dispatchers and not self.active)
            self._pass(max(0 if is_changing else min(waits), backup_schedule.POLL_SECONDS))

    def _step(self, node):
        if self.now >= self.ticks[node]:
            self.ticks[node] += TICK_SECONDS
            dispatcher = backup_schedule.Dispatcher(lambda: NodeContext(Runner(), self.spec, node))
            self.dispatchers.setdefault(node, dispatcher)
        if node in self.dispatchers and not self.dispatchers[node].step():
            del self.dispatchers[node]

    def _start(self, here, run, slot):
        vm, parent = run.vm, ""
        chain, size = self._chain(vm, max(self.backups[vm], default="")), here.vm(vm).disks[0].size
        if run.kind == PROOF:
            size = sum(self.sizes[vm, it.name] for it in chain)
        elif not schedule.why_full(here.cluster, vm, chain, self.histories[vm], self.now):
            parent, size = chain[0].name, size * DAILY_CHANGE * (self.now - chain[0].time) / DAY
        left = size + IDLE_SECONDS[run.kind] * LINK
        copy = StandInCopy(vm, run.kind, slot, self.now, size, left, parent)
        self.copies.append(copy), self.active.append(copy)
        return copy

    def _pass(self, seconds):
        self.now += seconds
        for copy in self.active:
            copy.left -= seconds * LINK / len(self.active)
            if copy.left < 1 or self.nas_error:
                self._end(copy)
        self.active = [copy for copy in self.active if copy.is_alive()]

    def _end(self, copy):
        vm, attempt, copy.ended = copy.vm, Attempt(self.now, error=self.nas_error), self.now
        copy.slot.close()
        if copy.kind == BACKUP and not self.nas_error:
            name, backups = utc(copy.began, "%Y%m%dT%H%M%SZ"), self.backups[vm]
            backups[name] = Manifest("", vm, name, copy.began, (), {}, copy.parent)
            self.sizes[vm, name], attempt = copy.size, Attempt(copy.began, name)
            self.most_room = max(self.most_room, sum(self.sizes.values()))
            kept = schedule.kept(schedule.policy(self.spec, vm), list(backups.values()))
            for old in backups.keys() - {it.name for one in kept for it in self._chain(vm, one)}:
                del backups[old], self.sizes[vm, old]
        self.histories[vm] = self.histories[vm].after(copy.kind, attempt)

    def _chain(self, vm, name):
        it = self.backups[vm].get(name)
        return [it, *self._chain(vm, it.parent)] if it else []


def _remembered(function):
    """Save time on a pure function, whose first argument cannot be hashed."""
    results = {}

    def call(spec, *args):
        if (key := (id(spec), *args)) not in results:
            results[key] = spec, function(spec, *args)
        return results[key][1]

    return call

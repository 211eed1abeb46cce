"""The backups and proofs that this node owes: of its VMs, and on the leader of the stopped ones."""

from __future__ import annotations

import time
from collections.abc import Collection
from dataclasses import replace
from pathlib import Path

from kvmha.core.errors import KvmhaError
from kvmha.model.vms import Vm
from kvmha.observing.facts.crm import of_crm_mon
from kvmha.observing.facts.leader import leader
from kvmha.stack.node_calls import NodeContext
from kvmha.stack.pacemaker import pacemaker
from kvmha.stack.vm_backup import schedule
from kvmha.stack.vm_backup.format_records import BACKUP, PROOF, Attempt, Attempts, History
from kvmha.stack.vm_backup.on_node import clean_up
from kvmha.stack.vm_backup.schedule import Run
from kvmha.stack.vm_backup.store import store
from kvmha.stack.vm_backup.take.turn import hosts_of
from kvmha.stack.vms.files.tasks.lock import holder, vm_lock
from kvmha.stack.vms.files.tasks.record import DONE, RUNNING
from kvmha.stack.vms.files.tasks.tasks import latest

# After a task that has left no attempt in the history. A proof may have read for hours by then.
_REST_SECONDS = {BACKUP: 900, PROOF: 6 * 3600}


def runs(here: NodeContext, busy: Collection[str]) -> list[Run]:
    """Clean up after killed backups, and return the due runs in their order; none of ``busy``."""
    found = []
    for vm in (vm for vm in _own_vms(here) if vm.name not in busy):
        try:
            clean_up(here, vm.name)
        except (KvmhaError, OSError) as error:  # the backup tries again, and records its failure
            here.tell(str(error))
        try:
            found.append(_run(here, vm))
        except (KvmhaError, OSError) as error:
            here.tell(str(error))
    return sorted(filter(None, found), key=lambda run: run.rank)


def _own_vms(here: NodeContext) -> list[Vm]:
    status = pacemaker.status(here.runner)
    if not (status["running"] and status["quorate"]):
        return []
    seen = of_crm_mon(status)
    first = leader([node.name for node in here.cluster.nodes], seen.online, seen.flags)
    places = [[here.node], []] if first == here.node else [[here.node]]
    vms = (vm for vm in here.cluster.vms if hosts_of(status, vm.name) in places)
    return [vm for vm in vms if Path(here.cluster.folder_of(vm)).is_dir()]


def _run(here: NodeContext, vm: Vm) -> Run | None:
    spec, folder, now = here.cluster, here.cluster.folder_of(vm), time.time()
    history = store.history(spec, vm)
    if _amended(here, vm, history) != history and not holder(folder):
        with vm_lock(folder, f"the schedule on {here.node}", wait=False):
            history = _amended(here, vm, store.history(spec, vm))
            store.write_history(spec, vm, history)
    if not (run := schedule.next_run(spec, vm, history, now)) or holder(folder):
        return None
    task = latest(folder, run.kind)
    if task and task.state != DONE and task.began > history.of(run.kind).last.time:
        is_resting = now < (task.ended or task.began) + _REST_SECONDS[run.kind]
        return None if is_resting else run
    return run


def _amended(here: NodeContext, vm: Vm, history: History) -> History:
    """Note when a schedule begins, drop the failures of one that ends, and add a killed backup."""
    kinds = schedule.intervals(here.cluster, vm.name)
    for kind in (BACKUP, PROOF):
        attempts = history.of(kind)
        if kind in kinds and not attempts.scheduled:
            history = history.having(kind, replace(attempts, scheduled=time.time()))
        elif kind not in kinds and attempts.scheduled:
            history = history.having(kind, Attempts(attempts.good, attempts.good))
    task = latest(here.cluster.folder_of(vm), BACKUP) if BACKUP in kinds else None
    if task and task.state == RUNNING and task.began > history.backups.last.time:
        error = f"its process or its host {task.node} has died"
        return history.after(BACKUP, Attempt(task.began, error=error))
    return history

"""The schedule on this node: its timer, and one run of it, which needs neither Salt nor a master.

A node takes the VMs that run on it; the leader also takes the stopped ones.
"""

from __future__ import annotations

import sys
import time
from collections.abc import Callable, Mapping
from pathlib import Path
from typing import Any

from kvmha.core import files
from kvmha.core.errors import KvmhaError
from kvmha.core.plan import Plan
from kvmha.core.runner import Runner
from kvmha.health.leader import leader
from kvmha.health.system import of_crm_mon
from kvmha.host import system_timer as timer
from kvmha.host.desired_timer import Settings
from kvmha.jobs.system_node_calls import Here
from kvmha.pacemaker import system as pacemaker
from kvmha.vm_backup import desired, schedule
from kvmha.vm_backup.desired import TIMER
from kvmha.vm_backup.format_records import BACKUP, PROOF
from kvmha.vm_backup.proof.system import prove
from kvmha.vm_backup.store import system as store
from kvmha.vm_backup.system_node import clean_up
from kvmha.vm_backup.take.system import back_up
from kvmha.vm_backup.take.system_turn import hosts_of
from kvmha.vms.system_lock import holder

_ROOT = Path("/")
# What runs when it is due, in this order. Each takes the VM's lock, and writes its history.
JOBS: dict[str, Callable[[Here, str], object]] = {BACKUP: back_up, PROOF: prove}


def plan(here: Here, document: Mapping[str, Any], root: Path = _ROOT) -> Plan:
    """Return what sets the timer up, or removes it. Without backups it starts no program."""
    wanted = _files(here, document)
    todo = TIMER.plan(wanted, {path: files.read(files.below(root, path)) for path in TIMER.paths})
    return Plan.joined([todo, timer.plan(here.runner, TIMER, wanted, root)])


def apply(here: Here, document: Mapping[str, Any], todo: Plan, root: Path = _ROOT) -> None:
    """Do what ``plan`` has returned."""
    timer.apply(here.runner, TIMER, _files(here, document), todo, root)


def _files(here: Here, document: Mapping[str, Any]) -> dict[str, str]:
    """Without a schedule, the timer still cleans up after a backup that was killed."""
    if not here.cluster.vm_backups.directory:
        return {}
    return desired.files(document, here.node)


def run(here: Here) -> None:
    """Clean up after killed backups, and then run what is due, the longest due first."""
    vms = _own_vms(here)
    for vm in vms:
        _logged(here, lambda: clean_up(here, vm))  # noqa: B023 - it is called at once
    for kind, job in JOBS.items():
        tried: set[str] = set()
        while vm := _next(here, [vm for vm in vms if vm not in tried], kind):
            tried.add(vm)
            here.tell(f"the {kind} of {vm} is due")
            _logged(here, lambda: job(here, vm))  # noqa: B023 - it is called at once
            vms = _own_vms(here)


def _own_vms(here: Here) -> list[str]:
    status = pacemaker.status(here.runner)
    if not (status["running"] and status["quorate"]):
        return []
    seen = of_crm_mon(status)
    first = leader([node.name for node in here.cluster.nodes], seen["online"], seen["flags"])
    places = [[here.node], []] if first == here.node else [[here.node]]
    return [vm.name for vm in here.cluster.vms if hosts_of(status, vm.name) in places]


def _next(here: Here, vms: list[str], kind: str) -> str:
    """Return the VM whose ``kind`` of run is due, and was tried longest ago."""
    due = []
    for vm in map(here.vm, vms):
        try:
            history = store.history(here.cluster, vm)
        except KvmhaError as error:
            here.tell(str(error))
            continue
        is_due = kind in schedule.due(here.cluster, vm.name, history, time.time())
        if is_due and not holder(here.cluster.folder_of(vm)):
            due.append((history.of(kind).last.time, vm.name))
    return min(due)[1] if due else ""


def _logged(here: Here, act: Callable[[], object]) -> None:
    """One VM's failure must not keep the others from their backups."""
    try:
        if isinstance(done := act(), Plan):
            here.tell(done.text())
    except (KvmhaError, OSError) as error:
        here.tell(str(error))


def main(argv: list[str]) -> int:
    """Run once, and log to standard error; ``argv`` may name another configuration."""

    def log(line: str) -> None:
        sys.stderr.write(f"{line}\n")

    try:
        config = Path(argv[0] if argv else TIMER.config)
        cluster, settings = timer.saved(Settings, config, "kvmha_vm_backups.scheduled")
        run(Here(Runner(), cluster, settings.node, log))
    except KvmhaError as error:
        log(str(error))
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))

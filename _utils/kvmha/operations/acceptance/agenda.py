"""The checks of an acceptance test, their impact, and the reasons to skip them."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import suppress
from dataclasses import field, replace
from functools import partial

from kvmha.core.allowance import Allowance
from kvmha.core.errors import KvmhaError
from kvmha.core.immutable import immutable
from kvmha.core.plan import Action, Change, Disruption, Plan
from kvmha.jobs.job import Job
from kvmha.model.cluster import ClusterSpec
from kvmha.operations.acceptance import checks
from kvmha.operations.acceptance.checks import Found, Trial
from kvmha.operations.acceptance.record import PASSED, AcceptanceRecord
from kvmha.operations.drills import scenarios
from kvmha.stack.corosync import desired_network_wait
from kvmha.stack.pillar.acceptance_vm import NAME, home

PLAN, VM, CLEAN_UP = "plan", "vm", "clean-up"
_ONE_HOST = "the cluster has one host"
_NOT_PERMITTED = "not permitted: add allow=resource_restart"
_RESTART = Disruption.RESOURCE_RESTART
_LOSE_NETWORK = "lose_network"
_DRILLS = {
    "lose_link": "Loss of a link",
    "lose_san": "Loss of the SAN",
    _LOSE_NETWORK: "Loss of the network",
    "fast_failover": "Fast failover",
}


@immutable
class Check:
    """One check of the acceptance test. ``act`` runs the check, and ``plan`` is its preview.

    If ``skip`` holds a reason, the check is not run. If ``is_basic`` is set and the check fails,
    only the clean-up runs after it.
    """

    name: str
    title: str
    act: Callable[[Trial], Found]
    plan: Plan = field(default_factory=Plan)
    skip: str = ""
    is_basic: bool = True
    fences: bool = False


def agenda(job: Job, trial: Trial, allowed: Allowance) -> list[Check]:
    """Return all checks in order, with the reasons to skip them."""
    spec, record = job.cluster, trial.record
    no_home = "" if home(spec) else "the test's VM needs a cluster filesystem"
    with_vm = [
        _skip_unless_allowed(replace(it, skip=no_home or it.skip), allowed)
        for it in _checks_with_vm(job)
    ]
    is_needed = any(is_due(it, record) for it in with_vm)
    place = f"{filesystem.mount}/{NAME}" if (filesystem := home(spec)) else ""
    vm = _check(VM, "Start of the test's VM", checks.create_vm, f"create {NAME}, 32MiB, in {place}")
    return [
        _check(PLAN, "Empty plan", checks.empty_plan, "compare the cluster with the pillar"),
        _skip_unless_allowed(_maintenance_check(job, trial), allowed),
        replace(vm, skip="" if is_needed else no_home or "no check needs it"),
        *with_vm,
        _check(CLEAN_UP, "Clean-up", checks.clean_up, f"delete {NAME} and its backups"),
    ]


def is_due(check: Check, record: AcceptanceRecord) -> bool:
    """Return True unless ``check`` is skipped, or has passed in an earlier run of this test."""
    earlier = record.result(check.name)
    has_passed = earlier and earlier.verdict == PASSED and check.name not in (PLAN, VM, CLEAN_UP)
    return not (check.skip or has_passed)


def _check(name: str, title: str, act: Callable[[Trial], Found], text: str) -> Check:
    return Check(name, title, act, Plan((Change(Action.RUN, f"check:{name}", None, text),)))


def _skip_unless_allowed(check: Check, allowed: Allowance) -> Check:
    if check.skip or all(map(allowed.covers, check.plan.changes)):
        return check
    return replace(check, skip=_NOT_PERMITTED)


def _maintenance_check(job: Job, trial: Trial) -> Check:
    """Return the check that puts a host into maintenance and brings it back.

    It runs before the test's VM is created. Otherwise the configuration backup that precedes a
    maintenance would contain that VM.
    """
    node, todo = trial.record.maintenance, Plan()
    if job.cluster.node(node):  # an earlier run has moved its VMs away, and they may return
        restarts = trial.record.restarts
    else:
        node = checks.least_used(job)
        with suppress(KvmhaError):  # the check fails with this reason
            todo = checks.maintenance_plan(trial.plain(), node)
        restarts = tuple(vm for vm in todo.interrupted if vm != NAME)
    text, cost = f"take {node} out of service and back", _RESTART if restarts else Disruption.RELOAD
    change = Change(Action.RUN, "check:maintenance", None, text, cost, restarts)
    return Check(
        "maintenance",
        f"Maintenance of {node}",
        partial(checks.maintain, node=node, restarts=restarts),
        Plan((change,), impact=todo.impact),
        _ONE_HOST if len(job.cluster.nodes) < 2 else "",
    )


def _checks_with_vm(job: Job) -> Iterator[Check]:
    spec = job.cluster
    alone = _ONE_HOST if len(spec.nodes) < 2 else ""
    unprepared = (
        "" if spec.moves else "hosts are set up for it only when a VM of the pillar migrates"
    )
    text = f"migrate {NAME} live from each host to each other"
    migration = _check("migration", "Live migration between all hosts", checks.migrate, text)
    yield replace(migration, skip=alone or unprepared)
    text = f"take and delete a snapshot of {NAME}"
    yield replace(_check("snapshot", "Snapshot", checks.snapshot, text), is_basic=False)
    backup = _check("backup", "Backup and proof", checks.back_up, f"back up {NAME}, and boot that")
    no_place = "" if spec.vm_backups.directory else "the pillar has no vm_backups.directory"
    yield replace(backup, skip=no_place, is_basic=False)
    for node in (it.name for it in spec.nodes):
        todo = _fault_plan(job, f"fencing-{node}", f"fence {node}: it loses power and reboots")
        act = partial(checks.fence, node=node)
        yield Check(f"fencing-{node}", f"Fencing of {node}", act, todo, alone, fences=True)
    for name, title in _DRILLS.items():
        faults = ", ".join(it.fault for it in scenarios.all_of(spec)[name].steps if it.fault)
        hosts = "hosts" if name == _LOSE_NETWORK else "a host"
        todo = _fault_plan(job, name, f"run the drill with {faults}, which may fence {hosts}")
        why = alone or _unmet_requirements(spec, name) or _stopped_vms_reason(job)
        yield Check(name, title, partial(checks.drill, name=name), todo, why, fences=True)


def _fault_plan(job: Job, name: str, text: str) -> Plan:
    """Return the preview of a check that may fence a host, with the impact on every VM.

    Each fencing moves VMs, so any VM may be on the next host that is fenced. The planned change
    therefore names no single VM, and needs permission to restart all VMs.
    """
    pins = job.cluster.pins
    impact = (
        f"{vm} is down while {pins[vm]} reboots"
        if vm in pins
        else f"{vm} loses power and restarts elsewhere each time that its host is fenced"
        for vm in sorted(job.snapshot.places.keys() - {NAME})
    )
    return Plan((Change(Action.RUN, f"check:{name}", None, text, _RESTART),), impact=tuple(impact))


def _unmet_requirements(spec: ClusterSpec, name: str) -> str:
    if name == _LOSE_NETWORK and (why := desired_network_wait.obstacle(spec)):
        return f"the hosts do not wait out a lost network: {why}"
    drill = scenarios.all_of(spec)[name]
    needs = tuple(need for need in drill.needs if need != "vm")  # the test has its own VM
    return "; ".join(scenarios.lacking(spec, replace(drill, needs=needs)))


def _stopped_vms_reason(job: Job) -> str:
    vms = [vm.name for vm in job.cluster.vms if job.snapshot.is_stopped(vm.resource)]
    return f"a drill needs all VMs running, but these are stopped: {', '.join(vms)}" if vms else ""

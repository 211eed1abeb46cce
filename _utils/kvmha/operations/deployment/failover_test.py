"""The failover test: fencing a VM's host, and measuring how soon the VM runs elsewhere."""

from __future__ import annotations

import time
from functools import partial
from typing import Any

from kvmha.core.allowance import AllowanceLike
from kvmha.core.errors import KvmhaError, texts
from kvmha.core.names import vm_resource
from kvmha.core.plan import Action, Change, Disruption, Plan
from kvmha.core.serialize import to_dict
from kvmha.jobs.health import earlier, latest, validate
from kvmha.jobs.job import Job, refuse
from kvmha.jobs.runner import JobStep, Work, is_permitted, run
from kvmha.jobs.salt_adapter.master import Master
from kvmha.jobs.sick_vms import beside_sick_vms
from kvmha.model.cluster import ClusterSpec
from kvmha.observing.facts.aspects import Aspect, Failovers
from kvmha.observing.facts.snapshot import Snapshot
from kvmha.observing.problems import guests, sickness
from kvmha.operations.deployment.failover_node import fence_and_measure, keep_result
from kvmha.operations.vm.migration.starts import failing_failovers
from kvmha.stack.history import failover_result


def plan(master: Master, spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Plan a deployment's failover test: the host to fence, and the VMs that this interrupts.

    The plan is empty unless this deployment has itself found that the hosts were not yet in use.
    Even if the pillar asks for the test, it must not interrupt VMs that may be in production.
    """
    job = Job.of(master, spec)
    return of_snapshot(master, job.cluster, job.snapshot, deploying=True).to_dict()


def apply(
    master: Master, spec: dict[str, Any] | None = None, expect: str | None = None
) -> dict[str, Any]:
    """Run a deployment's failover test, if ``plan`` has one; ``expect`` is the plan's digest."""
    job = Job.of(master, spec)
    todo = of_snapshot(master, job.cluster, job.snapshot, deploying=True)
    todo.refuse_stale(expect)
    return (_fail_over(job, todo) if todo else todo).to_dict()


def on_request(
    master: Master, *, confirm: str = "", test: bool = False, allow: AllowanceLike = ""
) -> dict[str, Any]:
    """Run a failover test on a cluster in use; see ``salt-run kvmha.prove_failover``."""
    work = beside_sick_vms("prove_failover", partial(_plan, allow=allow), test=test)
    return run(master, "a failover test", work, confirm=confirm, test=test)


def _check(job: Job, todo: Plan, allow: AllowanceLike) -> None:
    """Raise Refused if ``todo`` exceeds ``allow``, or if it is not safe to fence the VM's host."""
    if allow:
        is_permitted(todo, allow)  # only a limit: fencing always needs the cluster's name
    refuse([f"{node} is in maintenance" for node in job.snapshot.out_of_service])
    victims = job.hosts([failover_result.vm_to_prove(job.cluster)])
    refuse(texts(sickness.harmed(job.cluster, job.snapshot, victims)))
    hit = [vm for vm, hosts in job.snapshot.places.items() if {*hosts} & {*victims}]
    refuse(texts(failing_failovers(job.nodes, job.cluster, job.snapshot, hit)))


def _plan(job: Job, allow: AllowanceLike) -> Work:
    todo = of_snapshot(job.master, job.cluster, job.snapshot, deploying=False)
    if not todo:
        return Work(notes=todo.notes)
    _check(job, todo, allow)

    def _perform() -> Plan:
        refuse(validate(job.master, job.pillar))  # a degraded cluster may not survive it
        return _fail_over(job, todo)

    return Work(
        [JobStep(todo, _perform)],
        confirm=job.cluster.cluster.name,
        effect=f"means that {'; '.join(todo.impact)}",
        proceed=f"to do it: {failover_result.command(job.cluster)}",
    )


def _fail_over(job: Job, todo: Plan) -> Plan:
    """Fence the host of ``validate.vm``; wait for the VM to restart and the host to rejoin.

    This powers a node off, so every VM on it fails over. Raises KvmhaError if the VM is not back,
    or the cluster not healthy, within ``deadlines.failover``.
    """
    cluster, snapshot = job.cluster, job.snapshot
    vm = failover_result.vm_to_prove(cluster)
    hosts = snapshot.hosts(vm)
    if transition := snapshot.transition(vm_resource(vm)):
        raise KvmhaError(transition.text(vm), hint="wait for the end: salt-run kvmha.watch")
    if len(hosts) != 1:
        raise KvmhaError(f"{vm} runs on {', '.join(hosts) or 'no node'}: nothing to fail over")
    result = _prove(job, vm, hosts[0])
    job.ask(result.host, keep_result, vm, result)
    change = Change(
        Action.RUN, f"failover:{vm}", hosts[0], to_dict(result), Disruption.RESOURCE_RESTART
    )
    return Plan((change,), todo.base, impact=todo.impact)


def of_snapshot(
    master: Master, cluster: ClusterSpec, snapshot: Snapshot, *, deploying: bool
) -> Plan:
    """Plan the failover test from the cluster state in ``snapshot``.

    When ``deploying``, the test is skipped if it has run before, or if the hosts are in use.
    """
    vm = failover_result.vm_to_prove(cluster)
    if not vm:
        return Plan(notes=("there is no virtual machine to fail over",))
    objections = _objections(master, cluster, snapshot) if deploying else ()
    if objections:
        return Plan(notes=objections)
    running = snapshot.places
    host = ", ".join(running.get(vm, ())) or "its host"
    change = Change(
        Action.RUN, f"failover:{vm}", "not proven", f"fence {host}", Disruption.RESOURCE_RESTART
    )
    return Plan((change,), impact=failover_result.impact(cluster, vm, running))


def _objections(master: Master, cluster: ClusterSpec, snapshot: Snapshot) -> tuple[str, ...]:
    """Return the reasons why a deployment skips the failover test; empty if the test may run.

    Warnings about outdated results of earlier tests come first.
    """
    if unread := snapshot.unknown(
        Aspect.FAILOVERS, (it.name for it in snapshot.nodes if it.answered)
    ):
        return (f"cannot read the failover tests, so no host is fenced: {unread[0]}",)
    results = {vm: it for own in snapshot.each(Failovers).values() for vm, it in own.proofs.items()}
    doubts = tuple(texts(failover_result.doubts(cluster, results)))
    if known := failover_result.readable(results):
        return doubts or tuple(f"{vm}: proven: {result.text()}" for vm, result in known.items())
    used = master.run.in_use
    return (*doubts, f"these hosts are in use, so none is fenced: {used[0]}") if used else ()


def _prove(job: Job, vm: str, victim: str) -> failover_result.FailoverResult:
    """Have another node fence ``victim``, time the failover, and wait for a healthy cluster."""
    master, cluster, pillar = job.master, job.cluster, job.pillar
    watcher = next(node.name for node in cluster.nodes if node.name != victim)
    limit = cluster.deadlines.failover.total_seconds()
    master.progress(f"failover: {watcher} fences {victim}, the host of {vm}")
    times = job.ask(watcher, fence_and_measure, vm, victim)
    if not cluster.node(times.host):
        raise KvmhaError(f"{watcher}: invalid response: {times.host!r} is not a node")
    master.progress(
        f"failover: {vm} is on {times.host} after {times.seconds:.0f} s;"
        f" waiting for {victim} to come back"
    )
    master.wait(lambda: "\n".join(validate(master, pillar)), timeout=limit, interval=5)
    now = latest(master, pillar)
    return failover_result.FailoverResult(
        guest=guests.verdict(cluster, earlier(master, now), now, vm),
        fenced=victim,
        cluster=failover_result.fingerprint(cluster),
        date=time.strftime("%Y-%m-%d", time.gmtime()),
        parts=failover_result.parts(cluster),
        **vars(times),
    )

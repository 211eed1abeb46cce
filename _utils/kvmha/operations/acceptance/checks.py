"""The checks of an acceptance test. Each calls jobs or a drill, and raises KvmhaError to fail."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from typing import Any

from kvmha.core.errors import KvmhaError, Refused, TimedOut
from kvmha.core.immutable import immutable
from kvmha.core.plan import Plan
from kvmha.core.unknown import Unknown
from kvmha.jobs import lock
from kvmha.jobs.health import check_gate, validate
from kvmha.jobs.job import Job
from kvmha.jobs.run_record import Run
from kvmha.jobs.salt_adapter.master import Master
from kvmha.jobs.salt_adapter.node_pillar import DOCUMENT
from kvmha.model.cluster import ClusterSpec
from kvmha.observing.facts.aspects import BASIC
from kvmha.observing.problems.cluster import end_maintenance_command
from kvmha.operations.acceptance import on_node
from kvmha.operations.acceptance.record import FILE, AcceptanceRecord
from kvmha.operations.deployment import failover_test, planner
from kvmha.operations.drills import on_master as drills
from kvmha.operations.drills import scenarios
from kvmha.operations.drills.record import WRONG
from kvmha.operations.host.maintenance import on_master as maintenance
from kvmha.operations.vm.backup import on_master as backups
from kvmha.operations.vm.backup import proof
from kvmha.operations.vm.move import on_master as move
from kvmha.operations.vm.snapshot import on_master as snapshots
from kvmha.stack.pillar.acceptance_vm import NAME, with_acceptance_vm

TITLE = "an acceptance test"
REASON = "acceptance"  # for the test's standby; an administrator's maintenance replaces it
_SNAPSHOT = "acceptance"
_SHOWN = 5  # lines of a plan
_PREPARATION = 120.0  # seconds in which a host that has rebooted gets ready for a fast failover


class Interrupted(Exception):
    """Raised when a signal has interrupted a drill, which then repaired the cluster.

    The check has neither passed nor failed.
    """


@immutable
class Found:
    """The outcome of one check: its measurements, or an ``error`` if it failed.

    A failed drill has both an ``error`` and the measured ``downtimes``.
    """

    detail: str = ""
    downtimes: Mapping[str, float] = field(default_factory=dict)
    error: str = ""


@dataclass
class Trial:
    """The state of one acceptance test run. ``cluster`` is the pillar without the test's VM."""

    master: Master
    cluster: ClusterSpec
    record: AcceptanceRecord

    def note(self, **changes: Any) -> None:
        """Update fields of the test's record, and save it to disk."""
        self.record = replace(self.record, **changes)
        self.master.keep(self.cluster, FILE, self.record)

    def plain(self) -> Master:
        """Return a copy of the master for one job, without the state of earlier jobs."""
        return replace(self.master, run=Run(began=self.master.run.began))

    def with_vm(self) -> Master:
        """Return a copy of the master for one job, with the test's VM added to the pillar."""
        document = with_acceptance_vm(self.master.document(None), self.cluster)
        return replace(self.plain(), pillar={**self.master.pillar, DOCUMENT: document})


def plan_problems(master: Master) -> list[str]:
    """Return the cluster's health problems, and its differences from the pillar."""
    plan = planner.plan(master)
    lines = [*plan["problems"], *plan["health"]]
    lines += [
        f"{node} is in maintenance (hint: {end_maintenance_command(node)})"
        for node in master.run.out
    ]
    if plan["changes"]:
        lines += plan["changed"][:_SHOWN]
        if more := plan["changed"][_SHOWN:]:
            lines.append(f"and {len(more)} more")
        hint = "salt-run kvmha.plan, then salt-run kvmha.deploy"
        lines.append(f"the plan is not empty, and the test deploys nothing (hint: {hint})")
    return lines


def empty_plan(trial: Trial) -> Found:
    """Check that the cluster is healthy, and that a deployment would change nothing."""
    return Found(error="\n".join(plan_problems(trial.plain())))


def maintenance_plan(master: Master, node: str) -> Plan:
    """Return the preview of the maintenance of ``node``."""
    return Plan.from_dict(maintenance.apply(master, node, allow="resource_restart", test=True))


def maintain(trial: Trial, node: str, restarts: Sequence[str]) -> Found:
    """Take ``node`` out of service and back. Only the VMs in ``restarts`` may restart."""
    if more := sorted({*maintenance_plan(trial.plain(), node).interrupted} - {*restarts}):
        text = f"the maintenance of {node} would now also restart {', '.join(more)}"
        raise Refused(text, hint="repeat the command")
    trial.note(maintenance=node, restarts=tuple(restarts))
    allow = {"resource_restart": list(restarts)}
    maintenance.apply(trial.plain(), node, allow=allow, confirm=node, reason=REASON)
    _end_maintenance(trial)
    return Found(f"restarted {', '.join(restarts)}" if restarts else "no VM was interrupted")


def _end_maintenance(trial: Trial) -> None:
    node, allow = trial.record.maintenance, {"resource_restart": list(trial.record.restarts)}
    if trial.cluster.node(node):
        maintenance.apply(trial.plain(), node, end=True, allow=allow, confirm=node)
    if node:
        trial.note(maintenance="", restarts=())


def traces(job: Job) -> dict[str, on_node.Traces]:
    """Return, for each responding node, the objects that have the name of the test's VM.

    Raises Refused if one of them was not created by an acceptance test.
    """
    answers = job.nodes.try_each(job.nodes.minions, on_node.traces)
    seen = {node: it for node, it in answers.items() if not isinstance(it, Unknown)}
    on_node.refuse_foreign(seen)
    return seen


def create_vm(trial: Trial) -> Found:
    """Create the test's VM, and wait for its guest."""
    job = Job.begin(trial.with_vm(), TITLE, test=False, needs=BASIC)
    # All nodes must respond: Pacemaker's agent would undefine a domain of that name on any node.
    on_node.refuse_foreign(job.ask_each(job.nodes.minions, on_node.traces))
    job.ask(job.leader(), on_node.create)
    _await_guest(trial)
    return Found()


def migrate(trial: Trial) -> Found:
    """Migrate the test's VM live between every pair of hosts, in both directions."""
    names = [node.name for node in trial.cluster.nodes]
    for node in route(names):
        move.apply(trial.with_vm(), [NAME], to=node, confirm="", test=False)
    _await_guest(trial)
    return Found(f"{len(names) * (len(names) - 1)} directions")


def route(names: Sequence[str]) -> Iterator[str]:
    """Yield a sequence of hosts that covers every pair of hosts in both directions."""
    for place, first in enumerate(names[:-1]):
        yield first
        for other in names[place + 1 :]:
            yield from (other, first)


def snapshot(trial: Trial) -> Found:
    """Take a snapshot of the running VM, and merge it again."""
    snapshots.create(trial.with_vm(), NAME, _SNAPSHOT)
    _await_guest(trial)
    snapshots.delete(trial.with_vm(), NAME, _SNAPSHOT, confirm=NAME)
    _await_guest(trial)
    return Found()


def back_up(trial: Trial) -> Found:
    """Back up the test's VM, and check that the backup boots."""
    if _backups(trial):
        hint = f"salt-run kvmha.vm_backups {NAME}, then salt-run kvmha.delete_backup"
        raise Refused(f"there are backups of {NAME} that this test has not made", hint=hint)
    trial.note(has_backups=True)
    backups.apply(trial.with_vm(), [NAME])
    proof.apply(trial.with_vm(), NAME)
    return Found()


def _backups(trial: Trial) -> list[str]:
    return [entry["name"] for entry in backups.listing(trial.plain(), [NAME])["backups"]]


def fence(trial: Trial, node: str) -> Found:
    """Move the test's VM to ``node``, fence that node, and wait until it has rejoined."""
    _put_on(trial, node)
    try:
        done = failover_test.on_request(trial.with_vm(), confirm=trial.cluster.cluster.name)
    except KvmhaError as error:
        raise KvmhaError(f"{error}\nTo examine fencing: salt '*' fencing.status") from None
    (change,) = done["changes"]
    result = change["new"]
    if result["fenced"] != node:
        text = f"{NAME} has left {node}, so {result['fenced']} was fenced"
        raise KvmhaError(text, hint="repeat the command")
    parts = ", ".join(f"{part} {result[part]:.0f} s" for part in ("detection", "fencing", "start"))
    return Found(parts, {NAME: result["seconds"]})


def drill(trial: Trial, name: str) -> Found:
    """Run the drill ``name``, with the test's VM on the host that has the fewest other VMs."""
    job = Job.begin(trial.plain(), TITLE, test=False, needs=BASIC)
    _put_on(trial, least_used(job))
    scenario = scenarios.all_of(trial.cluster)[name]
    with suppress(TimedOut):  # the drill is then refused with the reason
        job.master.wait(
            lambda: "\n".join(drills.unready_hosts(job.nodes, scenario)),
            timeout=_PREPARATION,
            interval=2,
        )
    # No drift check: the first check did that, and the test's VM can change derived timeouts.
    answer = drills.run(trial.with_vm(), name, confirm=trial.cluster.cluster.name, drift=False)
    if not (record := answer.get("record")):
        raise Refused("\n".join([f"the drill {name} was refused:", *answer["problems"]]))
    if record["verdict"] == "interrupted":
        raise Interrupted
    downtimes = {it["name"]: it["seconds"] for it in record["absences"] if it["seconds"]}
    lines = [why for step in record["steps"] if step["verdict"] in WRONG for why in step["why"]]
    lines = [f"the drill has the verdict {record['verdict']}", *lines, *record["problems"]]
    report = f"salt-run kvmha.report drill={record['id']}"
    if record["verdict"] != "passed" or not record["healed"]:
        return Found(report, downtimes, "\n".join(lines))
    steps = zip(scenario.steps, record["steps"], strict=False)
    seen = "; ".join(why for step, done in steps if step.fault for why in done["why"])
    return Found(f"after the fault: {seen}; see {report}", downtimes)


def least_used(job: Job) -> str:
    """Return the host with the fewest VMs that cannot migrate, and then with the fewest VMs."""
    live = job.cluster.migrating_vms

    def load(node: str) -> tuple[int, int]:
        vms = [vm for vm, hosts in job.snapshot.places.items() if node in hosts and vm != NAME]
        return sum(vm not in live for vm in vms), len(vms)

    return min((node.name for node in job.cluster.nodes), key=load)


def _put_on(trial: Trial, node: str) -> None:
    """Move the test's VM to ``node``, and wait until the cluster is healthy.

    The move may restart this VM, but no other.
    """
    move.apply(trial.with_vm(), [NAME], to=node, confirm=NAME, test=False)
    master, limit = trial.with_vm(), trial.cluster.deadlines.resources.total_seconds()
    master.wait(lambda: "\n".join(validate(master)), timeout=limit, interval=2)


def _await_guest(trial: Trial) -> None:
    master = trial.with_vm()

    def missing() -> str:
        return "\n".join(check_gate(master, "guests", writing=True)["problems"])

    master.wait(missing, timeout=trial.cluster.deadlines.heartbeat.total_seconds(), interval=2)


def recover(trial: Trial, earlier: AcceptanceRecord | None) -> None:
    """Clean up after the ``earlier`` run, and give a host that it fenced time to rejoin."""
    was_killed = bool(earlier and not earlier.is_finished)
    _end_maintenance(trial)
    if was_killed:
        _wait_for_gate(trial, "storage")
    clean_up(trial)
    if was_killed:
        _wait_for_gate(trial, "vms")


def _wait_for_gate(trial: Trial, gate: str) -> None:
    with suppress(TimedOut):  # the first check names the problems
        Job.begin(trial.plain(), TITLE, test=False).wait(gate)


def clean_up(trial: Trial) -> Found:
    """End the test's maintenance, and remove its VM and backups."""
    _end_maintenance(trial)
    job = Job.begin(trial.plain(), TITLE, test=False, needs=BASIC)
    seen = traces(job)
    if able := [node for node in seen if seen[node].folders]:
        job.ask(job.leader(without=job.nodes.minions.keys() - {*able}), on_node.remove)
    elif not seen:
        job.ask(job.leader(), on_node.traces)  # raises with the reason
    if trial.record.has_backups:
        if trial.cluster.vm_backups.directory and (names := _backups(trial)):
            backups.delete(trial.plain(), NAME, names, confirm=NAME)
        trial.note(has_backups=False)
    lock.acquire(trial.master, trial.cluster, TITLE)
    return Found()

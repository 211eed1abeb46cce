"""Updating the packages of all hosts, one host at a time."""

from __future__ import annotations

from collections.abc import Mapping
from datetime import datetime
from functools import partial
from typing import Any

from kvmha.core.allowance import AllowanceLike
from kvmha.core.errors import texts
from kvmha.core.plan import Action, Change, Placement, Plan
from kvmha.core.values import age
from kvmha.jobs.job import Job, refuse
from kvmha.jobs.nodes import is_silent
from kvmha.jobs.runner import JobStep, Work, in_sequence, perform, run
from kvmha.jobs.salt_adapter.master import Master
from kvmha.jobs.sick_vms import beside_sick_vms
from kvmha.jobs.window import next_time
from kvmha.observing.problems import sickness
from kvmha.observing.problems.stopping import resets
from kvmha.operations.config_backup.on_master import around_change
from kvmha.operations.host.maintenance import on_master as maintenance
from kvmha.operations.host.maintenance.on_node import plan_turns
from kvmha.operations.host.patch.on_node import REBOOT, boot_id, plan_updates, reboot, update
from kvmha.operations.vm.migration.starts import failing_returns

_REASON = "patch"
_WINDOW = "after the first host, those that would not finish by {:%Y-%m-%d %H:%M} are skipped"
_MAX_NAMES = 5  # packages that a line names


def apply(
    master: Master,
    *,
    until: str = "",
    allow: AllowanceLike = "",
    confirm: str = "",
    test: bool = False,
) -> dict[str, Any]:
    """Update each host that has updates or needs a reboot; see ``salt-run kvmha.patch``."""
    now = datetime.fromtimestamp(master.world.now())
    turns = partial(_plan, until=until, end=next_time(until, now) if until else None)
    work = beside_sick_vms("patch", turns, test=test)
    return run(
        master,
        "the update of its hosts",
        work,
        allow=allow,
        confirm=confirm,
        test=test,
        needs=maintenance.NEEDS,
    )


def _plan(job: Job, until: str, end: datetime | None) -> Work:
    turns, now = _host_plans(job), job.master.world.now
    if not turns:
        return Work(notes=["all hosts are up to date"])
    longest = 0.0

    def _perform(node: str) -> Plan:
        nonlocal longest
        began = now()
        if end and began + longest > end.timestamp():
            return Plan().noted(f"{node}: skipped for lack of time; repeat the command to continue")
        done, placement = _patch(job, node)
        longest = max(longest, now() - began)
        note = f"{node}: {done}, in service again after {age(now() - began)}"
        return Plan(turns[node].changes, placement=placement).noted(note)

    stopped = "stopped at {}; the hosts after it were not touched"
    return Work(
        [
            JobStep(plan, partial(_perform, node), if_failed=stopped.format(node))
            for node, plan in turns.items()
        ],
        confirm=job.cluster.cluster.name,
        effect=f"updates and may reboot {', '.join(turns)}",
        command=("patch", f"until={until}") if until else ("patch",),
        backup=partial(around_change, reason="before package updates"),
        notes=[_WINDOW.format(end)] if end else [],
    )


def _check(job: Job, hosts: list[str], begun: list[str]) -> None:
    """Raise Refused unless ``hosts`` can be taken out of service.

    ``begun`` lists the hosts whose update an earlier run left unfinished. If there are any, some
    checks are skipped, because those hosts are brought back first.
    """
    foreign = "outside of the cluster: shut it down, or adopt it"
    refuse(
        [
            f"{vm} runs on {name} {foreign}"
            for name in hosts
            for vm in maintenance.foreign_vms(job, name)
        ]
        + resets(job.snapshot, hosts)
    )
    if not begun:  # a host that is half-way comes back first
        refuse(texts(sickness.harmed(job.cluster, job.snapshot, hosts, later=True)))
        refuse(texts(failing_returns(job, hosts)))
    maintenance.leave_steps(job, hosts[0], _REASON)  # refuses an unhealthy cluster


def _host_plans(job: Job) -> dict[str, Plan]:
    """Return a plan for each host to update; a host that an earlier run left half-way is first."""
    snapshot, names = job.snapshot, [node.name for node in job.cluster.nodes]
    begun = [name for name in names if snapshot.reason_of(name) == _REASON]
    parked = [name for name in names if snapshot.is_parked(name) and name not in begun]
    refuse([f"{name} is in standby or maintenance: end that first" for name in parked])
    for name in begun:
        if not snapshot.node(name).answered:
            _wait_for_boot(job, name, before=None)
    job.master.progress("checking all hosts for updates")
    updates = job.ask_each(names, plan_updates)
    hosts = list(dict.fromkeys([*begun, *filter(updates.get, names)]))
    if not hosts:
        return {}
    _check(job, hosts, begun)
    leader = job.leader()
    moves = job.ask(leader, plan_turns, hosts)
    refuse([f"{leader}: invalid response: no plan for {it}" for it in hosts if it not in moves])
    return {
        it: _host_plan(it, updates[it], moves[it], maintenance.busy_vms(job, it)) for it in hosts
    }


def _host_plan(node: str, updates: Plan, moves: Plan, busy: tuple[str, ...]) -> Plan:
    """Summarize the update of ``node`` as one change, with the disruption of its VMs' ``moves``."""
    hits = tuple(sorted({name for change in moves.changes for name in change.hits}))
    change = Change(Action.RUN, f"host:{node}", None, _summary(updates), moves.disruption, hits)
    return Plan((change,), impact=tuple(f"for {node}: {line}" for line in (*busy, *moves.impact)))


def _summary(updates: Plan) -> str:
    names = [
        change.address.partition(":")[2] for change in updates.changes if change.address != REBOOT
    ]
    more = f" and {len(names) - _MAX_NAMES} more" if len(names) > _MAX_NAMES else ""
    install = f"update packages: {', '.join(names[:_MAX_NAMES])}{more}" if names else "no updates"
    return f"{install}; {'reboot' if _needs_reboot(updates) else 'reboot if needed'}"


def _needs_reboot(updates: Plan) -> bool:
    return any(change.address == REBOOT for change in updates.changes)


def _patch(job: Job, node: str) -> tuple[str, Mapping[str, Placement]]:
    """Take ``node`` out of service, update it and bring it back; return a summary and the moves."""
    _wait_for_replicas(job, node)
    out = perform(job, maintenance.leave_steps(job, node, _REASON))  # refuses new problems
    job.master.progress(f"{node}: installing updates")
    updated = job.ask(node, update)
    if updated.needs_reboot:
        job.master.progress(f"{node}: rebooting")
        _wait_for_boot(job, node, job.ask(node, reboot))
    back = perform(job, maintenance.return_steps(job, node, Plan(), Plan()))
    outcome = "rebooted" if updated.needs_reboot else "no reboot needed"
    summary = f"packages updated: {updated.packages}, {outcome}"
    return summary, in_sequence([out, back]).placement


def _wait_for_replicas(job: Job, node: str) -> None:
    """Wait until DRBD on the other hosts has synchronized, so that ``node`` can leave."""

    def missing() -> str:
        job.look(maintenance.NEEDS)
        return "\n".join(maintenance.behind(job, node))

    if maintenance.behind(job, node):
        job.master.progress("  waiting for DRBD to synchronize")
        job.master.wait(missing, timeout=job.cluster.deadlines.reboot.total_seconds(), interval=5)


def _wait_for_boot(job: Job, node: str, before: str | None) -> None:
    def missing() -> str:
        now = job.nodes.try_each([node], boot_id)[node]
        is_back = not is_silent(now) if before is None else isinstance(now, str) and now != before
        return "" if is_back else f"{node} is not back from its reboot"

    job.master.progress(f"  waiting for {node} to respond")
    job.master.wait(missing, timeout=job.cluster.deadlines.reboot.total_seconds(), interval=5)

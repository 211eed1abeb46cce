"""The job that prepares the cluster for planned network outages. See ADR 88."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from functools import partial
from typing import Any

from kvmha.core.errors import KvmhaError
from kvmha.core.plan import Action, Change, Disruption, Plan
from kvmha.core.values import MINUTE, SECOND, parse_duration
from kvmha.jobs.job import Job, refuse
from kvmha.jobs.runner import JobStep, Work, run
from kvmha.jobs.salt_adapter.master import Master
from kvmha.model.fencing import LOST
from kvmha.observing.facts.aspects import BASIC, Aspect, SbdDisks
from kvmha.operations.cluster.network_work import on_node
from kvmha.operations.cluster.network_work.on_node import LONGEST_WORK
from kvmha.stack.corosync import desired_network_wait
from kvmha.stack.corosync.desired_network_wait import ANNOUNCED_OUTAGE, ANNOUNCED_WAIT

_DEFAULT, _MINUTE = 1800, 60
_LIMITS = (
    f"each outage may last {ANNOUNCED_OUTAGE // MINUTE} minutes; a host that is cut off is "
    f"fenced only after {ANNOUNCED_WAIT // MINUTE} minutes"
)


def apply(
    master: Master, *, duration: str = "", end: bool = False, confirm: str = "", test: bool = False
) -> dict[str, Any]:
    """Make the cluster tolerate network outages for ``duration``; ``end`` returns to normal."""
    if end and duration:
        raise KvmhaError("duration: has no meaning with end=True", hint="leave one of them out")
    plan = (
        _plan_end
        if end
        else partial(_plan_announcement, seconds=_seconds(duration) if duration else 0)
    )
    needs = BASIC if end else BASIC | {Aspect.SBD_DISKS}
    return run(master, "network work", plan, confirm=confirm, test=test, needs=needs)


def _seconds(text: str) -> int:
    try:
        seconds = parse_duration(text) // SECOND
    except ValueError:
        seconds = 0
    if not _MINUTE <= seconds <= LONGEST_WORK:
        message = f"duration: {text!r} is not a time between 1min and {LONGEST_WORK // 3600}h"
        raise KvmhaError(message, hint="write it with a unit, such as duration=30min")
    return seconds


def _members(job: Job) -> list[str]:
    return [node.name for node in job.cluster.nodes if job.snapshot.is_member(node.name)]


def _obstacles(job: Job) -> Iterator[str]:
    instead = "(hint: stop the cluster for the work, with salt-run kvmha.stop)"
    if danger := desired_network_wait.danger(job.cluster):
        yield f"{danger} {instead}"
    elif haste := desired_network_wait.haste(job.cluster):
        yield f"{haste} (hint: raise it and deploy, or stop the cluster with salt-run kvmha.stop)"
    for name in _members(job):
        if not job.snapshot.node(name).answered:
            yield f"{name} is a member, but does not respond (hint: restart its Salt minion)"
    for name, disks in job.snapshot.each(SbdDisks).items():
        if job.snapshot.is_member(name) and job.cluster.fencing.level(len(disks.slots)) == LOST:
            yield (
                f"{name} cannot read the SBD disks {', '.join(disks.unreadable)}, so it must not"
                " wait for the network (hint: repair its connection to the SAN first)"
            )


def _check_announcement(job: Job) -> None:
    refuse(list(_obstacles(job)))
    job.leader()  # refuses without quorum


def _plan_announcement(job: Job, seconds: int) -> Work:
    _check_announcement(job)
    answers = job.ask_each(_members(job), on_node.seconds_left)
    left = {name: answer or 0 for name, answer in answers.items()}
    seconds = max(seconds, *left.values()) or _DEFAULT  # somebody may count on the longer time
    due = [name for name in left if not left[name] or abs(left[name] - seconds) > _MINUTE]
    minutes = f"{round(seconds / _MINUTE)} min"
    if not due:
        return Work(notes=[f"network work is announced for another {minutes}", _LIMITS])

    def _perform() -> None:
        job.ask_each(due, on_node.begin, seconds)

    plan = _change_on_each(due, f"wait out outages of the network for the next {minutes}")
    return Work(
        [JobStep(plan, _perform, if_failed="Do not begin the work: not all hosts are protected.")],
        confirm=job.cluster.cluster.name,
        effect=f"delays the fencing of a host that is cut off during the next {minutes}",
        notes=[_LIMITS],
        closing=lambda: [_LIMITS, "this ends by itself, or with end=True"],
    )


def _check_end(heard: list[str]) -> None:
    refuse([] if heard else ["no node responds (hint: the announcement also ends by itself)"])


def _plan_end(job: Job) -> Work:
    heard = [node.name for node in job.snapshot.nodes if node.answered]
    _check_end(heard)
    left = job.ask_each(heard, on_node.seconds_left)
    due = [name for name in heard if left[name] is not None]
    silent = (name for name in _members(job) if name not in heard)
    notes = [f"{name} does not respond: an announcement there ends by itself" for name in silent]
    if not due:
        return Work(notes=notes or ["no network work is announced"])

    def _perform() -> None:
        job.ask_each(due, on_node.end)

    return Work(
        [JobStep(_change_on_each(due, "end the announcement"), _perform)],
        confirm=job.cluster.cluster.name,
        effect="shortens the outage of the network that the hosts wait out",
        notes=notes,
        closing=lambda: notes,
    )


def _change_on_each(nodes: Iterable[str], text: str) -> Plan:
    changes = (Change(Action.RUN, f"node:{it}", None, text, Disruption.RELOAD) for it in nodes)
    return Plan(tuple(changes))

"""The steps of ``kvmha.check_filesystem``: unmount, repair on request, check, and mount."""

from __future__ import annotations

from dataclasses import replace
from functools import partial
from typing import Any

from kvmha.core.allowance import AllowanceLike
from kvmha.core.errors import KvmhaError, Refused
from kvmha.core.plan import Action, Change, Disruption, Plan
from kvmha.jobs.absence import is_down
from kvmha.jobs.job import Job, refuse
from kvmha.jobs.runner import JobStep, Work, command_line, run
from kvmha.jobs.salt_adapter.master import Master
from kvmha.model.storage import Filesystem
from kvmha.observing.facts.aspects import BASIC
from kvmha.operations.storage.filesystem_check import hold, on_node
from kvmha.operations.storage.filesystem_check.fsck import log_of
from kvmha.stack.resources import lvm
from kvmha.stack.storage import storage


def apply(
    master: Master,
    name: str,
    *,
    repair: bool,
    end: bool,
    allow: AllowanceLike,
    confirm: str,
    test: bool,
) -> dict[str, Any]:
    """Check the filesystem ``name``; see ``salt-run kvmha.check_filesystem``."""
    if repair and end:
        raise KvmhaError("end=True mounts it without a repair", hint="leave out end or repair")
    filesystem = storage.filesystem(master.cluster(None)[1], name)

    def _plan(job: Job) -> Work:
        return _plan_end(job, name) if end else _plan_fsck(job, filesystem, repair=repair)

    title = f"the check of {name}"
    return run(master, title, _plan, confirm=confirm, allow=allow, test=test, needs=BASIC)


def _check_users(job: Job, name: str, checker: str, todo: Plan) -> None:
    """Raise Refused if the filesystem has users other than the VMs that ``todo`` stops."""
    stopping = tuple(job.snapshot.adopted.get(it, it) for it in todo.interrupted)
    found = job.ask_each(_responding(job), on_node.obstacles, name, stopping, checker)
    users = (user for of_host in found.values() for user in of_host)
    refuse([f"{name} is in use by {user} (hint: end that first)" for user in users])


def _check_hosts(job: Job, name: str) -> None:
    refuse(_unresponsive_hosts(job, name))


def _plan_fsck(job: Job, filesystem: Filesystem, *, repair: bool) -> Work:
    name, checker = filesystem.name, _checker(job, filesystem)
    _check_hosts(job, name)
    todo = job.ask(checker, hold.plan_hold, name)
    _check_users(job, name, checker, todo)

    def _perform_unmount() -> Plan:
        return replace(job.ask(checker, hold.hold, name, todo), notes=())

    address = f"{filesystem.type}:{filesystem.device}"
    check = Change(Action.RUN, address, None, f"check on {checker}, without writing to it")
    text = f"repair on {checker}, which may delete damaged files"
    mend = Change(Action.RUN, address, None, text, Disruption.DATA_LOSS, (name,))
    fsck = partial(_perform_fsck, job, filesystem, checker)
    steps = [JobStep(todo, _perform_unmount, f"unmounting {name}")]
    if repair:
        steps.append(JobStep(Plan((mend,)), partial(fsck, mend), f"repairing {name}"))
    steps.append(JobStep(Plan((check,)), partial(fsck, check), f"checking {name}"))
    return Work(
        [*steps, _mount(job, name)],
        confirm=name,
        effect=f"stops the VMs of {name}, and {'repairs' if repair else 'checks'} it",
        command=("check_filesystem", name, "repair=True") if repair else (),
        notes=(
            f"backups of its VMs end, and other programs that use {filesystem.mount} are killed",
            f"this can take hours; if {name} fails the check, it stays unmounted",
        ),
    )


def _check_end(job: Job, name: str) -> None:
    if not job.snapshot.active_on(f"fs-{name}"):  # else no check has begun
        refuse(_users(job, name))


def _plan_end(job: Job, name: str) -> Work:
    if not job.ask(job.leader(), hold.is_held, name):
        return Work(notes=[f"no check keeps {name} unmounted"])
    _check_end(job, name)
    return Work([_mount(job, name)], confirm=name, effect=f"mounts {name}, even if it is damaged")


def _mount(job: Job, name: str) -> JobStep:
    todo = job.ask(job.leader(), hold.plan_release, name)

    def _perform_mount() -> Plan:
        job.look(BASIC)  # hours may have passed
        return job.ask(job.leader(), hold.release, name, todo)

    return JobStep(todo, _perform_mount, f"mounting {name}")


def _perform_fsck(job: Job, filesystem: Filesystem, checker: str, change: Change) -> Plan:
    """Run fsck on the host ``checker``: a repair or a read-only check, depending on ``change``."""
    name, is_repair = filesystem.name, change.disruption is Disruption.DATA_LOSS
    job.look(BASIC)
    active = [f"Pacemaker still has {name} on {it}" for it in job.snapshot.active_on(f"fs-{name}")]
    if reasons := active or _users(job, name):
        raise KvmhaError("\n".join([*reasons, f"The VMs of {name} stay stopped."]))
    log = f"{log_of(filesystem)} on {checker}"
    job.master.progress(f"  the output is in {log}")
    outcome = job.ask(checker, on_node.run_fsck, name, is_repair)
    if is_repair and outcome.has_finished:
        return Plan((change,), notes=(f"the repairs are listed in {log}",))
    if outcome.is_clean:
        unlinked = "; GFS2 frees the space of some deleted files later"
        note = f"{name} has passed the check{unlinked if outcome.has_unlinked else ''}"
        return Plan((change,), notes=(note,))
    again = partial(command_line, "check_filesystem", name, f"confirm={name}")
    verdict, step = f"{name} has failed the check", "To repair it, which may delete damaged files"
    if is_repair:
        verdict, step = f"fsck has given up: {name} is not repaired", "Fix that cause, then"
    lines = [
        f"{verdict}, and stays unmounted. From {log}:",
        *(f"  {line}" for line in outcome.lines),
        f"{step}: {again('repair=True', 'allow=data_loss')}",
        f"To mount it as it is: {again('end=True')}",
        "If a repair does not help, see docs/how-to/filesystems.md#check-and-repair-a-filesystem",
    ]
    raise Refused("\n".join(lines))


def _checker(job: Job, filesystem: Filesystem) -> str:
    """Choose the host for fsck: one with the volume active, or with DLM if fsck.ocfs2 needs it."""
    needed = lvm.base(job.cluster, filesystem.device.removeprefix("/dev/"))
    if not needed and filesystem.type == "ocfs2" and job.cluster.storage.needs_dlm(filesystem):
        needed = "dlm"
    if not needed:
        return job.leader()
    if not (hosts := job.snapshot.active_on(needed.removesuffix("-clone"))):
        text = f"the check of {filesystem.name} needs {needed}, which is active on no host"
        raise Refused(text, hint="salt-run kvmha.status")
    return job.leader(without=[it.name for it in job.cluster.nodes if it.name not in hosts])


def _users(job: Job, name: str) -> list[str]:
    """Return a sentence for each host that may use the filesystem's disk."""
    uses = job.ask_each(_responding(job), on_node.use, name)
    return [
        *_unresponsive_hosts(job, name),
        *(f"{node}: {name} is {it}" for node, it in uses.items() if it),
    ]


def _responding(job: Job) -> list[str]:
    return [node.name for node in job.snapshot.nodes if node.answered]


def _unresponsive_hosts(job: Job, name: str) -> list[str]:
    """Return a refusal for each unresponsive host that was neither fenced nor shut down cleanly."""
    silent = (it.name for it in job.cluster.nodes if it.name not in _responding(job))
    return [
        f"{node} does not respond, and may use {name} (hint: start its salt-minion, or fence it)"
        for node in silent
        if not is_down(job.snapshot, node)
    ]

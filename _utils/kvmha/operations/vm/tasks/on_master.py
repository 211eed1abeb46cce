"""Listing and cancelling the VMs' background tasks, such as backups and clones.

Neither operation takes the cluster's lock. The tasks are recorded on the shared filesystems, so it
is enough to query one node for each filesystem.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any, NamedTuple

from kvmha.core import printable, serialize
from kvmha.core.errors import KvmhaError
from kvmha.core.names import vm_resource
from kvmha.core.plan import Action, Change, Plan
from kvmha.core.printable import table
from kvmha.core.values import age
from kvmha.jobs.focus import Focus
from kvmha.jobs.job import Job
from kvmha.jobs.salt_adapter.master import Master
from kvmha.observing.facts.aspects import Aspect
from kvmha.operations.vm.move import on_node as vm_move
from kvmha.operations.vm.tasks import on_node
from kvmha.stack.node_calls import vm_named, vms_named
from kvmha.stack.vms.files.tasks.record import CLONE, INSTALLATION, INTERRUPTED, RUNNING, TaskRecord

_COLUMNS = ("VM", "task", "node", "user", "began", "state", "")
_ANY = Focus(any_node=True)


class _Found(NamedTuple):
    """A ``task`` that the node ``reader`` has found on the filesystem at ``mount``."""

    reader: str
    mount: str
    task: TaskRecord


def listing(master: Master, vms: Sequence[str]) -> dict[str, Any]:
    """Return the background ``tasks`` of ``vms``, or of all VMs; running tasks come last."""
    job = Job.begin(master, "the list of tasks", test=True, needs=[Aspect.STORAGE], focus=_ANY)
    found, notes = _find(job, vms)
    if notes and len(notes) == len(job.cluster.storage.filesystems):
        raise KvmhaError("\n".join(notes), hint="salt-run kvmha.status")
    tasks = sorted((it.task for it in found), key=lambda it: (it.state == RUNNING, it.began))
    return {"time": job.snapshot.time, "tasks": [*map(serialize.to_dict, tasks)], "notes": notes}


def text(answer: Mapping[str, Any]) -> str:
    """Format the result of ``listing`` as a table of tasks."""
    rows = [_row(serialize.from_dict(TaskRecord, it), answer["time"]) for it in answer["tasks"]]
    lines = table([_COLUMNS, *rows]) if rows else ["There are no tasks."]
    return "\n".join([*lines, *answer["notes"]])


def cancel(master: Master, vms: Sequence[str], *, test: bool) -> dict[str, Any]:
    """Cancel the background tasks and live migrations of ``vms``; see ``salt-run kvmha.cancel``."""
    from kvmha.operations.vm.clone.on_master import abandon  # noqa: PLC0415 - ADR 80

    if not vms:
        vms_named(master.cluster(None)[1], vms)
    job = Job.begin(master, "a cancellation", test=True, needs=[Aspect.STORAGE], focus=_ANY)
    found, notes = _find(job, vms)
    running, plans = [it for it in found if it.task.state == RUNNING], []
    killed = [it for it in found if (it.task.kind, it.task.state) == (CLONE, INTERRUPTED)]
    installers = [
        it
        for it in found
        if (it.task.kind, it.task.state) == (INSTALLATION, INTERRUPTED)
        and not job.snapshot.active_on(vm_resource(it.task.vm))
    ]
    busy = {
        it.task.vm
        for it in running + killed + installers
        if not job.snapshot.transition(vm_resource(it.task.vm))
    }
    if others := tuple(vm for vm in vms if vm not in busy):
        plans.append(job.ask(job.leader(), vm_move.plan_cancel if test else vm_move.cancel, others))
    for reader, mount, task in running:
        what = f"its {task.kind} on {task.node}"
        note = f"{task.vm}: {_progress(task)}"
        if not test:
            master.progress(f"{task.vm}: cancelling {what}")
            note = printable.line(job.ask(reader, on_node.cancel, mount, task))
        change = Change(Action.RUN, f"vm:{task.vm}", None, f"cancel {what}")
        plans.append(Plan((change,), notes=(note,) if note else ()))
    plans += [abandon(job, it.task.vm, test=test) for it in killed]
    plans += [_end_installer(job, it, test=test) for it in installers]
    return Plan.joined(plans).noted(*notes).to_dict()


def _end_installer(job: Job, found: _Found, *, test: bool) -> Plan:
    """Clean up after a VM's interrupted installation.

    The cleanup runs on any host where the installer VM is still running. It also runs on the
    installation's host if that host is online and its VMs are unknown. Otherwise the node that
    found the task cleans up, since the installation's host may be off or in standby.
    """
    reader, mount, task = found
    if not test:
        seen = job.look([Aspect.HYPERVISOR])
        is_up = task.node in {it.name for it in job.cluster.nodes} - {*seen.offline}
        is_unknown = is_up and seen.cannot_tell([task.node], is_address=False)
        for node in seen.hosts(task.vm) or [task.node if is_unknown else reader]:
            job.ask(node, on_node.end_installer, mount, task.vm)
    text = f"cancel its interrupted installation on {task.node}"
    return Plan((Change(Action.RUN, f"vm:{task.vm}", None, text),))


def _find(job: Job, vms: Sequence[str]) -> tuple[list[_Found], list[str]]:
    """Return the tasks of ``vms``, or of all, and a note for each filesystem that was not read."""
    found, notes = _read(job, vms)
    if notes and not all(node.answered for node in job.snapshot.nodes):
        job.look(job.needs)  # a slower node may be able to read it
        found, notes = _read(job, vms)
    for vm in () if notes else sorted({*vms} - {it.task.vm for it in found}):
        vm_named(job.cluster, vm)
    return found, notes


def _read(job: Job, vms: Sequence[str]) -> tuple[list[_Found], list[str]]:
    found, notes = [], []
    for mount in (item.mount for item in job.cluster.storage.filesystems):
        reason = "it is not available on any node with quorum"
        for node in job.snapshot.nodes:
            if node.is_quorate and node.has_mounted(mount) and mount not in node.failing_mounts:
                try:
                    tasks = job.ask(node.name, on_node.listed, mount)
                except KvmhaError as error:
                    reason = str(error)
                    continue
                found += [_Found(node.name, mount, it) for it in tasks if not vms or it.vm in vms]
                break
        else:
            notes.append(f"the tasks in {mount} are unknown: {reason}")
    return found, notes


def _row(task: TaskRecord, now: float) -> tuple[str, ...]:
    state = f"{task.state} after {age(task.ended - task.began)}" if task.ended else task.state
    detail = _progress(task) if task.state == RUNNING else task.outcome
    what, began = f"{task.kind} {task.subject}".strip(), f"{age(max(now - task.began, 0))} ago"
    cells = (task.vm, what, task.node, task.user or "-", began, state, detail)
    return tuple(map(printable.line, cells))


def _progress(task: TaskRecord) -> str:
    return f"{task.stage or 'beginning'}{f': {task.percent} %' if task.percent else ''}"

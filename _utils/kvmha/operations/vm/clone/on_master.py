"""The job that clones a VM: a node copies its files, and a deployment then starts the clone."""

from __future__ import annotations

from functools import partial
from typing import Any

from kvmha.core import printable
from kvmha.core.errors import Refused
from kvmha.core.plan import Action, Change, Plan
from kvmha.jobs import saved_entries
from kvmha.jobs.job import Job
from kvmha.jobs.runner import JobStep, Work, run
from kvmha.jobs.salt_adapter.master import Master
from kvmha.jobs.scope import Scope
from kvmha.observing.facts.aspects import BASIC
from kvmha.operations.vm.clone import on_node
from kvmha.operations.vm.clone.on_node import Request
from kvmha.operations.vm.restore.on_master import node_with_storage
from kvmha.stack.node_calls import vm_named
from kvmha.stack.vm_backup.store.source import require_name


def apply(
    master: Master, request: Request, *, test: bool, is_saved: bool = False
) -> dict[str, Any]:
    """Clone a VM; return the changes and its pillar ``entry``. See ``salt-run kvmha.clone_vm``.

    With ``is_saved``, the caller adds the entry to the pillar, so the user is not told to.
    """
    require_name(request.to)
    entry: dict[str, Any] = {}
    work = partial(_plan, request=request, entry=entry, is_saved=is_saved)
    title, scope = f"the clone of {request.vm}", Scope((request.vm, request.to))
    done = run(master, title, work, confirm="", test=test, needs=BASIC, scope=scope)
    return done | {"entry": entry}


def abandon(job: Job, vm: str, *, test: bool) -> Plan:
    """Clean up an interrupted clone of ``vm``, on the host that may still export its disks."""
    if not test:
        job.look(BASIC)
        job.ask(node_with_storage(job, vm), on_node.abandon, vm)
    return Plan((Change(Action.RUN, f"vm:{vm}", None, "remove its unfinished clone"),))


def _plan(job: Job, request: Request, entry: dict[str, Any], *, is_saved: bool) -> Work:
    vm_named(job.cluster, request.vm)
    node = node_with_storage(job, request.vm)
    seen = job.ask(node, on_node.preview, request)
    entry |= printable.data(seen.entry, printable.line)

    def closing() -> list[str]:
        return [] if is_saved else saved_entries.next_steps(job, request.to, entry)

    def _perform() -> Plan:
        done = job.task(node, on_node.clone, request)
        entry.clear()
        entry.update(printable.data(done.entry, printable.line))
        return done.plan

    if not seen.plan:
        finished = Work(notes=[*seen.plan.notes, *closing()])
        return saved_entries.saving(job, finished, request.to, entry)
    if hosts := job.snapshot.hosts(request.to):
        text = f"a VM {request.to} runs on {hosts[0]} already"
        raise Refused(text, hint="choose another name with to=NAME")
    work = Work([JobStep(seen.plan, _perform, f"{request.vm}: cloning on {node}")], closing=closing)
    return saved_entries.saving(job, work, request.to, entry)

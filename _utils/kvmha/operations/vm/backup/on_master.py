"""Backing up VMs on request, and listing and deleting their backups."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from functools import partial
from typing import Any

from kvmha.core import serialize
from kvmha.core.errors import KvmhaError
from kvmha.core.plan import Action, Change, Plan
from kvmha.core.printable import table
from kvmha.core.unknown import Unknown
from kvmha.core.values import age, rounded_size
from kvmha.jobs.focus import Focus
from kvmha.jobs.job import Job
from kvmha.jobs.nodes import Nodes, Wait, required
from kvmha.jobs.runner import JobStep, Work, run
from kvmha.jobs.salt_adapter.master import Master
from kvmha.jobs.scope import Scope
from kvmha.jobs.selection import selected
from kvmha.observing.facts.aspects import BASIC
from kvmha.stack.node_calls import vms_named
from kvmha.stack.vm_backup import on_node as node
from kvmha.stack.vm_backup.on_node import Entry, Listing


def apply(
    master: Master, vms: Sequence[str], *, full: bool = False, test: bool = False
) -> dict[str, Any]:
    """Back up ``vms``, and return the result as a plan; see ``salt-run kvmha.backup_vm``."""
    vms_named(master.cluster(None)[1], vms)
    work = partial(_plan_backup, vms=vms, full=full)
    focus = Focus(tuple(vms)).asking(node.plan, tuple(vms), full, None)
    return run(
        master,
        f"the backup of {', '.join(vms)}",
        work,
        confirm="",
        test=test,
        needs=BASIC,
        focus=focus,
        scope=Scope(tuple(vms)),
    )


def _plan_backup(job: Job, vms: Sequence[str], full: bool) -> Work:
    hosts = {vm: job.node_for(vm) for vm in vms}
    nodes = sorted(set(hosts.values()))
    shares = hosts if len(nodes) > 1 else None
    todo = Plan.joined(job.ask_each(nodes, node.plan, tuple(vms), full, shares).values())

    def _perform() -> Plan:
        answers = job.ask_each(nodes, node.back_up, hosts, full)
        outcomes = {vm: outcome for answer in answers.values() for vm, outcome in answer.items()}
        changes = (
            Change(Action.RUN, f"vm_backup:{vm}", None, outcome.text)
            for vm, outcome in outcomes.items()
            if not outcome.error
        )
        notes = (note for outcome in outcomes.values() for note in outcome.notes)
        done = Plan(tuple(changes), notes=(*todo.notes, *notes))
        if errors := [outcome.error for outcome in outcomes.values() if outcome.error]:
            raise KvmhaError("\n".join([*(change.text() for change in done.changes), *errors]))
        return done

    return Work([JobStep(todo, _perform, f"backing up {', '.join(vms)}")], is_task=True)


def delete(
    master: Master,
    vm: str,
    names: Sequence[str],
    *,
    cluster: str = "",
    confirm: str = "",
    test: bool = False,
) -> dict[str, Any]:
    """Delete backups of ``vm``; see ``salt-run kvmha.delete_backup``."""
    if not names:
        raise KvmhaError("no backup was named", hint=f"salt-run kvmha.vm_backups {vm} lists them")

    def _plan_deletion(job: Job) -> Work:
        host, request = job.leader(), (vm, tuple(names), cluster)
        todo = job.ask(host, node.plan_deletion, *request)
        step = JobStep(todo, lambda: job.task(host, node.delete, *request, todo.digest))
        doomed = ", ".join(change.address.rpartition(":")[2] for change in todo.changes)
        effect = f"deletes {doomed} of {vm}"
        return Work([step], confirm=vm if todo else "", effect=effect, is_task=True)

    return run(
        master,
        f"the deletion of backups of {vm}",
        _plan_deletion,
        confirm=confirm,
        test=test,
        needs=BASIC,
        focus=Focus(any_node=True),
        scope=Scope((vm,)),
    )


def listing(master: Master, names: Sequence[str], cluster: str = "") -> dict[str, Any]:
    """Return the backups of the VMs ``names``: the fields of a ``Listing``, and the ``time``.

    This needs only one node, and no quorum.
    """
    vms = selected(master, names, ("tag:", "tier:", "host:"))  # the node resolves patterns
    nodes = Nodes.of(master, *master.cluster(None))

    def waits(answers: Mapping[str, Listing | Unknown]) -> dict[str, Wait]:
        is_found = any(isinstance(it, Listing) for it in answers.values())
        return dict.fromkeys(
            nodes.minions if answers else (), Wait.NO if is_found else Wait.BRIEFLY
        )

    answers = nodes.try_until(waits, nodes.minions, node.listing, tuple(vms), cluster)
    found = {name: it for name, it in answers.items() if isinstance(it, Listing)}
    first, *_ = (found or required(answers)).values()
    return {**serialize.to_dict(first), "time": master.world.now()}


def text(answer: Mapping[str, Any]) -> str:
    """Format the result of ``listing`` as a table of backups."""
    found = serialize.from_dict(Listing, answer)
    rows = [_row(entry, answer["time"]) for entry in found.backups]
    head = ("VM", "backup", "age", "kind", "size", "")
    lines = table([head, *rows]) if rows else [f"no backups in {found.folder}"]
    if any(entry.is_foreign for entry in found.backups):
        lines.append("foreign: of another VM with that name; this cluster does not expire it")
    if found.others:
        lines.append(f"other clusters, for cluster=: {', '.join(found.others)}")
    return "\n".join(lines)


def _row(entry: Entry, now: float) -> tuple[str, ...]:
    if entry.error:
        return entry.vm, entry.name, "", "", "", f"damaged: {entry.error}"
    remarks = {
        "foreign": entry.is_foreign,
        "not frozen": not entry.is_quiesced,
        "decrypted": entry.is_decrypted,
    }
    remark = ", ".join(text for text, holds in remarks.items() if holds)
    kind = "incremental" if entry.parent else "full"
    return entry.vm, entry.name, age(now - entry.time), kind, rounded_size(entry.size), remark

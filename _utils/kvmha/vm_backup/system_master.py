"""Backing up VMs on request, and listing their backups."""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial
from typing import Any

from kvmha.core import serialize
from kvmha.core.errors import KvmhaError
from kvmha.core.plan import Action, Change, Plan
from kvmha.core.values import age, rounded_size
from kvmha.health.snapshot import Snapshot
from kvmha.health.text import table
from kvmha.jobs import system_lock as lock
from kvmha.jobs.system_job import Job
from kvmha.jobs.system_node_calls import vm_named
from kvmha.jobs.system_runner import Step, Work, run
from kvmha.salt_adapter.system_salt_master import Master
from kvmha.vm_backup import system_node as node
from kvmha.vm_backup.system_node import Entry, Listing


def apply(
    master: Master, vms: Sequence[str], *, full: bool = False, test: bool = False
) -> dict[str, Any]:
    """Back up ``vms``, and return what was done, as a plan; see ``salt-run kvmha.backup_vm``."""
    cluster = master.cluster(None)[1]
    names = [vm_named(cluster, name).name for name in vms or [""]]
    work = partial(_work, vms=names, full=full)
    return run(master, f"the backup of {', '.join(names)}", work, confirm="", test=test)


def _work(job: Job, vms: Sequence[str], full: bool) -> Work:
    hosts = {vm: job.node_for(vm) for vm in vms}
    nodes = sorted(set(hosts.values()))
    todo = Plan.joined(job.ask_each(nodes, node.plan, hosts, full).values())

    def back_up() -> Plan:
        lock.release()  # this may take hours, and each VM has its own lock
        answers = job.ask_each(nodes, node.back_up, hosts, full)
        outcomes = {vm: answers[host].get(vm, node.Outcome(error=vm)) for vm, host in hosts.items()}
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

    return Work([Step(todo, back_up, f"backing up {', '.join(vms)}")])


def listing(master: Master, vms: Sequence[str], cluster: str = "") -> dict[str, Any]:
    """Return the fields of a ``Listing``, and the ``time``. It needs one node, and no quorum."""
    pillar, spec = master.cluster(None)
    job = Job(master, pillar, spec, Snapshot(master.world.now(), ()))
    errors = []
    for name in (item.name for item in spec.nodes):
        try:
            found = job.ask(name, node.listing, tuple(vms), cluster)
        except KvmhaError as error:
            errors.append(str(error))
        else:
            return {**serialize.to_dict(found), "time": master.world.now()}
    raise KvmhaError("\n".join(errors))


def text(answer: dict[str, Any]) -> str:
    """Return what ``listing`` has returned as a table."""
    found = serialize.from_dict(Listing, answer)
    rows = [_row(entry, answer["time"]) for entry in found.backups]
    head = ("VM", "backup", "age", "kind", "size", "")
    lines = table([head, *rows]) if rows else [f"no backups in {found.folder}"]
    if found.others:
        lines.append(f"other clusters, for cluster=: {', '.join(found.others)}")
    return "\n".join(lines)


def _row(entry: Entry, now: float) -> tuple[str, ...]:
    if entry.error:
        return entry.vm, entry.name, "", "", "", f"damaged: {entry.error}"
    kind, remark = "incremental" if entry.parent else "full", "" if entry.is_quiesced else "not frozen"
    return entry.vm, entry.name, age(now - entry.time), kind, rounded_size(entry.size), remark

"""The jobs for VM snapshots. Each is one step on one node, which continues if the master dies."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import replace
from functools import partial
from typing import Any

from kvmha.core import printable, values
from kvmha.core.allowance import AllowanceLike
from kvmha.core.plan import Plan
from kvmha.core.printable import table
from kvmha.jobs.focus import Focus
from kvmha.jobs.job import Job
from kvmha.jobs.runner import JobStep, Work, run
from kvmha.jobs.salt_adapter.master import Master
from kvmha.jobs.scope import Scope
from kvmha.observing.facts.aspects import BASIC
from kvmha.operations.vm.snapshot import on_node
from kvmha.stack.node_calls import vm_named
from kvmha.stack.vms.actions.snapshots import listing
from kvmha.stack.vms.actions.snapshots.checks import require_name

_COLUMNS = ("vm", "snapshot", "state", "taken", "size", "quiesced", "description")


def create(
    master: Master, vm: str, name: str, *, description: str = "", test: bool = False
) -> dict[str, Any]:
    """Take a snapshot; see ``salt-run kvmha.snapshot_vm``."""
    name = name or values.utc(master.world.now(), "at-%Y%m%d-%H%M%S")
    require_name(name)

    def _plan_creation(job: Job) -> Work:
        node = node_with_files(job, vm)
        todo = job.ask(node, on_node.plan_create, vm, name)
        act = partial(job.ask, node, on_node.create, vm, name, description)
        return _single_step(todo, act, f"taking the snapshot {name} of {vm}")

    vm_named(master.cluster(None)[1], vm)
    focus = Focus((vm,)).asking(on_node.plan_create, vm, name)
    return run(
        master,
        f"a snapshot of {vm}",
        _plan_creation,
        needs=BASIC,
        focus=focus,
        scope=Scope((vm,)),
        confirm="",
        test=test,
    )


def delete(
    master: Master, vm: str, name: str, *, confirm: str = "", test: bool = False
) -> dict[str, Any]:
    """Delete a snapshot; see ``salt-run kvmha.delete_snapshot``."""

    def _plan_deletion(job: Job) -> Work:
        node = node_with_files(job, vm)
        todo = job.ask(node, on_node.plan_delete, vm, name)
        act = partial(job.task, node, on_node.delete, vm, name)
        steps = _single_step(todo, act, f"deleting the snapshot {name} of {vm}")
        effect = f"deletes the snapshot {name} of {vm}"
        return replace(steps, confirm=vm, effect=effect, is_task=True)

    vm_named(master.cluster(None)[1], vm)
    focus = Focus((vm,)).asking(on_node.plan_delete, vm, name)
    return run(
        master,
        f"the deletion of a snapshot of {vm}",
        _plan_deletion,
        needs=BASIC,
        focus=focus,
        scope=Scope((vm,)),
        confirm=confirm,
        test=test,
    )


def revert(
    master: Master,
    vm: str,
    name: str,
    *,
    allow: AllowanceLike = "",
    confirm: str = "",
    test: bool = False,
) -> dict[str, Any]:
    """Take a VM back to a snapshot; see ``salt-run kvmha.revert_vm``."""

    def _plan_revert(job: Job) -> Work:
        node = node_with_files(job, vm)
        todo = job.ask(node, on_node.plan_revert, vm, name)
        act = partial(job.ask, node, on_node.revert, vm, name)
        steps = _single_step(todo, act, f"reverting {vm} to {name}")
        effect = f"discards all that {vm} has written since {name}, and later snapshots"
        return replace(steps, confirm=vm, effect=effect)

    vm_named(master.cluster(None)[1], vm)
    focus = Focus((vm,)).asking(on_node.plan_revert, vm, name)
    return run(
        master,
        f"the revert of {vm}",
        _plan_revert,
        needs=BASIC,
        focus=focus,
        scope=Scope((vm,), rearranges=True),  # no other VM may take its memory meanwhile
        allow=allow,
        confirm=confirm,
        test=test,
    )


def listed(master: Master, vm: str = "") -> dict[str, Any]:
    """Return the ``snapshots`` of ``vm``, or of all VMs; see ``salt-run kvmha.snapshots``."""
    if vm:
        vm_named(master.cluster(None)[1], vm)
    focus = Focus(any_node=True).asking(on_node.listed)
    job = Job.begin(master, "the list of snapshots", test=True, needs=BASIC, focus=focus)
    usages = job.ask(_reader(job), on_node.listed)
    rows = {name: listing.rows(usage) for name, usage in usages.items() if vm in ("", name)}
    return {"time": job.snapshot.time, "snapshots": rows}


def text(answer: Mapping[str, Any]) -> str:
    """Format the result of ``listed`` as a table of snapshots."""
    rows = [
        (
            vm,
            saved["name"],
            saved["state"],
            f"{values.age(answer['time'] - saved['time'])} ago",
            values.rounded_size(saved["size"]),
            "yes" if saved["quiesced"] else "no",
            printable.line(saved["description"]) or "-",
        )
        for vm, snapshots in answer["snapshots"].items()
        for saved in snapshots
    ]
    return "\n".join(table([_COLUMNS, *rows])) if rows else "There are no snapshots."


def node_with_files(job: Job, vm: str) -> str:
    """Return the node that runs ``vm``, or else one that can read its files."""
    return job.node_for(vm) if job.hosts([vm]) else _reader(job)


def _reader(job: Job) -> str:
    """Return a node with the most cluster filesystems mounted; a node in standby has none."""
    mounts = {item.mount for item in job.cluster.storage.filesystems}
    counts = {node.name: sum(map(node.has_mounted, mounts)) for node in job.snapshot.nodes}
    return job.leader(without=[name for name in counts if counts[name] < max(counts.values())])


def _single_step(todo: Plan, act: Callable[[], Plan], title: str) -> Work:
    if not todo:
        return Work(notes=todo.notes)
    return Work(
        [JobStep(todo, lambda: Plan(todo.changes, notes=(*todo.notes, *act().notes)), title)]
    )

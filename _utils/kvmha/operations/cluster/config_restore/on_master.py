"""The job that restores a configuration backup, or one object from it."""

from __future__ import annotations

from functools import partial
from typing import Any

from kvmha.core.allowance import AllowanceLike
from kvmha.core.errors import KvmhaError
from kvmha.core.plan import Plan
from kvmha.jobs.job import Job, refuse
from kvmha.jobs.runner import JobStep, Work, command_line, run
from kvmha.jobs.salt_adapter.master import Master
from kvmha.jobs.salt_adapter.seal import Keys
from kvmha.observing.facts.aspects import BASIC, Aspect
from kvmha.operations.cluster.key import on_master as cluster_key
from kvmha.operations.config_backup import objects as backup
from kvmha.operations.config_backup import on_master as backups
from kvmha.operations.config_backup import on_node
from kvmha.operations.vm.migration.on_master import failing_moves
from kvmha.stack.corosync import node_key


def apply(
    master: Master,
    date: str,
    *,
    only: str = "",
    allow: AllowanceLike = "",
    confirm: str = "",
    test: bool = False,
) -> dict[str, Any]:
    """Restore the backup of ``date``; see ``salt-run kvmha.restore``."""
    store = backups.store_of(master)
    name = store.find(date)
    saved = backup.select(store.load(name), only)
    work = partial(_plan, keys=store.keys, name=name, saved=saved, only=only)
    return run(master, "a restore", work, allow=allow, confirm=confirm, test=test, needs=BASIC)


def _plan(job: Job, keys: Keys, name: str, saved: backup.Objects, only: str) -> Work:
    job.leave_out([node.name for node in job.snapshot.nodes if not node.answered])
    shares, notes = _objects_by_node(job, saved, backups.collect(job.master, keys)[0], only)
    part = only.removeprefix("cib/") if only.startswith("cib/") else ""

    def sealed(node: str) -> str:
        order = {"only": part, "objects": shares[node]}
        return keys.with_minion(job.master.opts, job.nodes.minions[node]).seal_order(order)

    def _perform(node: str) -> Plan:
        job.announce(plans[node])
        return job.ask(node, on_node.restore, sealed(node), plans[node].digest)

    nodes = [node.name for node in job.cluster.nodes if node.name in shares]
    plans = _node_plans(job, {node: sealed(node) for node in nodes})
    if not any(plans.values()):
        of_nodes = Plan.joined(plans.values()).notes
        return Work(notes=[*of_nodes, *notes, f"nothing to restore from {name}"])
    refuse(failing_moves(job, Plan.joined(plans.values())))
    cluster = job.cluster.cluster.name
    command = ("restore", name, f"only={only}") if only else ("restore", name)
    return Work(
        [
            JobStep(plan, partial(_perform, node), f"{node}: restoring {', '.join(shares[node])}")
            for node, plan in plans.items()
        ],
        confirm=cluster,
        effect=f"restores the backup {name}",
        command=command,
        # Nothing is pruned: an interrupted restore continues with its backup.
        backup=partial(backups.around_change, reason="before a restore", prune=False),
        notes=notes,
        proceed=f"to proceed: {command_line(*command, f'confirm={cluster}')}",
        closing=lambda: [*notes, f"restored {name}; next, run: salt-run kvmha.status"],
    )


def _node_plans(job: Job, sealed: dict[str, str]) -> dict[str, Plan]:
    plans, reasons = {}, []
    for node, text in sealed.items():
        try:
            plans[node] = job.ask(node, on_node.plan_restore, text)
        except KvmhaError as error:
            reasons.append(str(error))
    refuse(reasons)
    return plans


def _objects_by_node(
    job: Job, saved: backup.Objects, current: backup.Objects, only: str
) -> tuple[dict[str, dict[str, str]], list[str]]:
    """Group the changed objects by the node that restores them; add notes on skipped ones."""
    shares: dict[str, dict[str, str]] = {}
    notes = []
    for name, text in saved.items():
        kind, _, node = name.partition("/")
        if not backup.of_object(name, current.get(name), text):
            continue
        is_unasked = kind == "lvm" and not only
        unasked = f"to bring back removed volumes, add only={name}" if is_unasked else ""
        if why := backup.BY_HAND.get(kind) or unasked or _reason_to_skip(job, name, text):
            notes.append(f"{name} differs, and is not restored: {why}")
            continue
        if kind not in backup.OF_NODE:
            node = job.leader()
        shares.setdefault(node, {})[name] = text
    return shares, notes


def _reason_to_skip(job: Job, name: str, text: str) -> str:
    kind, _, node = name.partition("/")
    if kind not in backup.OF_NODE:
        can = any(other.runs_pacemaker and other.is_quorate for other in job.snapshot.nodes)
        doubts = (it.unknown(Aspect.MEMBERSHIP) for it in job.snapshot.trusted)
        return (
            "" if can else next(filter(None, doubts), "start the cluster, then repeat the command")
        )
    if not job.snapshot.node(node).answered:
        return f"{node} does not respond, or is no longer a node"
    in_use = cluster_key.current(job.master, job.cluster) if kind == "authkey" else None
    if in_use and in_use != text.encode(errors="surrogateescape"):
        return f"the cluster has a newer key, {node_key.fingerprint(in_use)}"
    return ""

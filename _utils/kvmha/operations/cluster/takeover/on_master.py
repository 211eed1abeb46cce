"""Taking over a cluster on a new Salt master, which rebuilds its records from the nodes.

No node is changed.
"""

from __future__ import annotations

from collections.abc import Iterator
from functools import partial
from typing import Any

from kvmha.core.errors import KvmhaError, Refused, texts
from kvmha.core.plan import Change, Plan
from kvmha.jobs.job import Job, refuse
from kvmha.jobs.runner import JobStep, Work, run
from kvmha.jobs.salt_adapter import members
from kvmha.jobs.salt_adapter.master import Master
from kvmha.observing.facts.aspects import BASIC
from kvmha.operations.cluster.key import on_master as cluster_key
from kvmha.operations.config_backup import on_master as backups
from kvmha.operations.plans.survey import Answers, Survey
from kvmha.operations.steps import surveying
from kvmha.operations.steps.stages import migrates_over_ssh
from kvmha.operations.vm.migration import on_master as migration
from kvmha.stack.corosync import authkey, node_key
from kvmha.stack.corosync.corosync import AUTHKEY


def apply(master: Master, *, confirm: str = "", test: bool = False) -> dict[str, Any]:
    """Store the cluster's records on this master; see ``salt-run kvmha.take_over``."""
    return run(master, "its takeover", _plan, confirm=confirm, test=test, needs=BASIC)


def _check(seen: Survey, nodes: Answers) -> None:
    """Raise Refused if there are no ``nodes``: hosts that have been part of a cluster."""
    if not nodes:
        refuse(texts(seen.failures))
        raise Refused("these hosts are not a cluster yet", hint="salt-run kvmha.deploy")


def _plan(job: Job) -> Work:
    name, seen = (
        job.cluster.cluster.name,
        surveying.observe(job.master, job.cluster, job.pillar),
    )
    nodes = {node: host for node, host in seen.answers.items() if host.was_node or host.key}
    _check(seen, nodes)
    job.leave_out([node.name for node in job.cluster.nodes if node.name not in seen.answers])
    steps = [
        _members_step(job, nodes),
        *_key_steps(job, nodes),
        *_migration_keys(job, seen.answers),
    ]
    return Work(
        [step for step in steps if step.plan],
        confirm=name,
        effect=f"stores the key and the node list of {name} on this master",
        notes=texts(seen.failures),
        closing=lambda: [*texts(seen.failures), "next: salt-run kvmha.plan"],
    )


def _members_step(job: Job, nodes: Answers) -> JobStep:
    master, cluster = job.master, job.cluster
    # Generate a key only if corosync does not use it, as a deployment would.
    keyed = {"kvmha_authkey"} if node_key.needs_key(cluster) else master.pillar
    proofs = partial(cluster_key.proofs, master, job.pillar, cluster)
    has_leases = any(host.leases for host in nodes.values())
    todo = Plan.joined(
        [
            members.plan(master.config_folder, cluster, keyed, proofs),
            members.plan_leases(master.config_folder, cluster, has_leases=has_leases),
        ]
    )
    owner = master.opts.get("user", "")
    return JobStep(todo, lambda: members.apply(master.config_folder, cluster, todo, owner=owner))


def _key_steps(job: Job, nodes: Answers) -> Iterator[JobStep]:
    """Yield the step that copies corosync's key to this master, unless it has that key.

    The key comes from the nodes with quorum; in a stopped cluster, all nodes must agree on it.
    """
    master, cluster = job.master, job.cluster
    held = {node: host.key for node, host in nodes.items() if host.key}
    held = {node: key for node, key in held.items() if nodes[node].node.is_quorate} or held
    if not held or "kvmha_authkey" in master.pillar:
        return
    if len(set(held.values())) > 1:
        listed = ", ".join(f"{node} has {key}" for node, key in held.items())
        hint = f"copy {AUTHKEY} from a node with the right key to the others"
        raise Refused(f"the nodes have different corosync keys: {listed}", hint=hint)
    (source, wanted), *_ = held.items()

    def _perform() -> None:
        key = backups.fetch_key(job.nodes, source)
        if node_key.fingerprint(key) != wanted:
            raise KvmhaError(f"{source}: {AUTHKEY} has changed or cannot be read")
        path = master.folder_of(cluster) / "authkey"
        authkey.keep(path, key, mode=0o600, owner=master.opts.get("user", ""))

    own = cluster_key.fingerprint(master, cluster)
    if own != wanted:
        yield JobStep(Plan((Change.between("master:authkey", own, wanted),)), _perform)


def _migration_keys(job: Job, answers: Answers) -> Iterator[JobStep]:
    if migrates_over_ssh(job.cluster):
        todo = migration.of_answers(job.master, job.cluster, answers)
        yield JobStep(todo, lambda: Plan.from_dict(migration.apply(job.master)))

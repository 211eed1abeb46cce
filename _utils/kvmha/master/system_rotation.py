"""A new key for corosync, without an outage."""

from __future__ import annotations

from typing import Any

from kvmha.core.errors import Refused
from kvmha.core.plan import Action, Change, Disruption, Plan
from kvmha.corosync import system_authkey as authkey
from kvmha.corosync import system_node_key as node_key
from kvmha.deployment import restarts
from kvmha.master import system_backup as backups
from kvmha.master import system_cluster_wide as cluster_wide
from kvmha.master.system_job import Job, plan_of, refuse
from kvmha.master.system_salt import Master
from kvmha.salt_adapter.modules import refuse_unconfirmed


def apply(master: Master, *, confirm: str = "", test: bool = False) -> dict[str, Any]:
    """Replace the key that the master keeps, and switch over; see ``salt-run kvmha.rotate_key``."""
    job = Job.begin(master, "the rotation of its key", test=test)
    name, path = job.cluster.cluster.name, master.folder_of(job.cluster) / "authkey"
    if "kvmha_authkey" in master.pillar or not path.exists():
        hint = "change kvmha_authkey in the pillar, then: salt-run kvmha.deploy"
        raise Refused("the master does not keep the key of this cluster", hint=hint)
    if not node_key.needs_key(job.cluster):
        raise Refused("corosync does not encrypt, so it has no key")
    refuse(job.problems("quorate"))
    begun = _outstanding(job)
    refuse(_objections(job, begun, path))
    old = node_key.fingerprint(path.read_bytes())
    new = Change(Action.UPDATE, "corosync:authkey", old, "a random key", Disruption.RELOAD)
    if test:
        return (begun or Plan((new,))).noted(f"to do it, say confirm={name}").to_dict()
    refuse_unconfirmed(confirm, name, "replaces corosync's key on all nodes")
    notes = backups.around_change(master, "before a new key").notes
    if not begun:
        authkey.renew(path, owner=master.opts.get("user", ""))
    todo = begun or _outstanding(job)
    if not todo:
        raise Refused("the nodes' pillar brings a kvmha_authkey of its own", hint="change that")
    cluster_wide.switch(job)
    job.wait("quorate")
    return todo.noted(*notes, *backups.around_change(master, "after a new key").notes).to_dict()


def _objections(job: Job, begun: Plan, path: object) -> list[str]:
    others = [change for change in begun.changes if not change.address.startswith("corosync:")]
    reasons = [f"deploy this first: {change.text()}" for change in others]
    nodes = [node.name for node in job.cluster.nodes]
    if not all(answer.get("live") for answer in job.call(nodes, "corosync.rotation").values()):
        hint = f"head -c 256 /dev/urandom > {path}; then at once: {restarts.COMMAND}"
        reasons.append(f"this corosync takes a new key only when it starts (hint: {hint})")
    return reasons


def _outstanding(job: Job) -> Plan:
    """Return what the nodes have to take together, by the key that the master has now."""
    nodes = job.cluster.nodes
    minions = [node.minion_id for node in nodes]
    job.master.cmd(minions, "saltutil.refresh_pillar", kwarg={"wait": True}, timeout=30)
    answers = job.call([node.name for node in nodes], "kvmha_cluster_wide.plan")
    changes = Plan.joined(plan_of(node, answer) for node, answer in answers.items()).changes
    return Plan(tuple({change.address: change for change in changes}.values()))

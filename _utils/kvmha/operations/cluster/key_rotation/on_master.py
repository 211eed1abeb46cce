"""The job that replaces corosync's authkey."""

from __future__ import annotations

from collections.abc import Iterator
from functools import partial
from typing import Any

from kvmha.core.allowance import AllowanceLike
from kvmha.core.errors import KvmhaError, Refused
from kvmha.core.plan import Action, Change, Disruption, Plan
from kvmha.core.printable import some
from kvmha.jobs.job import Job, refuse
from kvmha.jobs.runner import JobStep, Work, run
from kvmha.jobs.salt_adapter.master import Master
from kvmha.observing.facts.aspects import BASIC, Aspect
from kvmha.operations.cluster.key import on_master as master_key
from kvmha.operations.cluster.key_rotation import on_node
from kvmha.operations.config_backup import on_master as backups
from kvmha.operations.host.patch.on_node import boot_id
from kvmha.operations.plans.cluster_wide import SWITCH
from kvmha.operations.steps import surveying
from kvmha.operations.steps.cluster_wide_changes import plan_changes
from kvmha.stack.corosync import node_key
from kvmha.stack.services import desired_restarts

# Each node drops the old key when its own message comes back, without waiting for the others
# (message_handler_req_exec_cfg_reconfig_crypto in cfg.c). See ADR 35.
_RISK = "corosync may lose a node in the switch, and that host is then fenced"
_LOST = "{} was reset during the switch, and has the new key; for its VMs: salt-run kvmha.history"


def apply(
    master: Master,
    *,
    live: bool = False,
    allow: AllowanceLike = "",
    confirm: str = "",
    test: bool = False,
) -> dict[str, Any]:
    """Rotate the corosync key that the master stores; see ``salt-run kvmha.rotate_key``."""
    work = partial(_plan, live=live)
    return run(
        master,
        "the rotation of its key",
        work,
        allow=allow,
        confirm=confirm,
        test=test,
        needs=BASIC,
    )


def _check(job: Job, begun: Plan, *, live: bool) -> None:
    """Raise Refused if the key cannot be rotated; ``begun`` is the plan of pending changes."""
    if begun or not master_key.current(job.master, job.cluster):
        seen = surveying.observe(job.master, job.cluster, job.pillar)
        master_key.refuse_other_key(job.master, job.cluster, seen.answers)
    refuse(list(_objections(job, begun, live=live)))


def _plan(job: Job, *, live: bool) -> Work:
    begun = _pending_changes(job)
    _check(job, begun, live=live)

    def _perform() -> Plan:
        if not begun:
            _renew(job)
        if not live:
            return Plan((change,))
        lost = [_LOST.format(host) for host in _switch(job)]
        gaps = backups.around_change(job.master, "after a new key").notes
        return Plan((change,), notes=(*lost, *gaps))

    cost = Disruption.RELOAD if live else Disruption.NONE
    text = "the pending key" if begun else "a new random key"
    where = "switch all nodes to" if live else "keep on the master"
    change = Change(Action.RUN, "corosync:authkey", None, f"{where} {text}", cost)
    notes = (
        [] if live else [f"the key takes effect after a cluster stop: {desired_restarts.COMMAND}"]
    )
    return Work(
        [JobStep(Plan((change,), impact=(_RISK,) if live else ()), _perform)],
        confirm=job.cluster.cluster.name,
        effect=f"changes the key: {_RISK}" if live else "creates a new key",
        backup=partial(backups.around_change, reason="before a new key"),
        notes=notes,
        closing=lambda: notes,
    )


def _renew(job: Job) -> None:
    master_key.renew(job.master, job.cluster)
    if not _pending_changes(job):
        raise Refused("the nodes' pillar sets its own kvmha_authkey", hint="change the key there")


def _objections(job: Job, begun: Plan, *, live: bool) -> Iterator[str]:
    master, nodes = job.master, [node.name for node in job.cluster.nodes]
    is_ours = "kvmha_authkey" not in master.pillar and master_key.current(master, job.cluster)
    if not node_key.needs_key(job.cluster):
        yield "corosync does not encrypt, so it has no key"
    elif not (is_ours or begun):
        yield "the key comes from the pillar (hint: change kvmha_authkey there first)"
    if SWITCH not in (it.address for it in begun.changes):  # else a node may be waiting for it
        yield from job.problems("quorate")
        yield from (f"{node} is out of service" for node in job.snapshot.out_of_service)
        if live:
            yield from _running_vms(job)
    else:  # each member must end the switch
        yield from job.snapshot.unknown(Aspect.MEMBERSHIP)
    for change in begun.changes:
        if not change.address.startswith("corosync:authkey"):
            yield f"deploy this first: {change.text()}"
    if live and not all(job.ask_each(nodes, on_node.can_switch).values()):
        yield "this corosync version loads a new key only at startup (hint: omit live=True)"


def _running_vms(job: Job) -> Iterator[str]:
    yield from job.snapshot.unknown(Aspect.HYPERVISOR)
    if vms := list(job.snapshot.places):
        hint = f"omit live=True, and then run {desired_restarts.COMMAND}"
        yield f"{_RISK}, but VMs are running: {some(vms, 10)} (hint: {hint})"


def _switch(job: Job) -> list[str]:
    """Write the new key on all nodes and activate it; return the hosts that rebooted meanwhile."""
    members = job.snapshot.partitions[0].members
    nodes = [node.name for node in job.snapshot.nodes if node.runs_corosync]
    boots = job.ask_each(nodes, boot_id)
    job.master.progress("writing corosync's key on all nodes")
    keys = job.ask_each([node.name for node in job.cluster.nodes], on_node.write_key)
    if len(set(keys.values())) > 1:
        raise KvmhaError("the nodes' pillars have different values of kvmha_authkey")
    job.master.progress("switching over")
    job.ask_each([node for node in nodes if node in members][:1], on_node.reload)
    job.ask_each(nodes, on_node.end_switch)
    job.wait("quorate")
    return [node for node, now in job.ask_each(nodes, boot_id).items() if now != boots[node]]


def _pending_changes(job: Job) -> Plan:
    """Return the cluster-wide changes that the nodes have yet to apply.

    The nodes' pillars are refreshed first, so that they contain the master's current corosync key.
    """
    nodes = [node.name for node in job.cluster.nodes]
    job.nodes.replies(nodes, "saltutil.refresh_pillar", {"wait": True})
    changes = Plan.joined(job.ask_each(nodes, plan_changes).values()).changes
    return Plan(tuple({change.address: change for change in changes}.values()))

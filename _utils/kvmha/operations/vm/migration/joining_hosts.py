"""Hosts that a deployment adds to a running cluster are checked against its VMs first."""

from __future__ import annotations

from collections.abc import Collection
from typing import Any

from kvmha.core.errors import Problem, texts
from kvmha.jobs.nodes import Nodes
from kvmha.jobs.salt_adapter.master import Master
from kvmha.observing.facts.snapshot import Snapshot
from kvmha.operations.plans.decisions import decisions
from kvmha.operations.vm.migration import joining
from kvmha.operations.vm.migration.on_master import ask
from kvmha.stack.migration import on_node, shortages
from kvmha.stack.migration.offers import Question, known


def plan(
    master: Master, spec: dict[str, Any] | None, snapshot: Snapshot, fresh: Collection[str]
) -> tuple[list[Problem], list[str]]:
    """Return problems and notes for the plan of a deployment. Asks nobody unless a host joins.

    ``fresh`` are the hosts, new or reinstalled, where Pacemaker has never run. One that lacks
    packages, or whose libvirt is off, is left to ``check`` for the most part.
    """
    members = joining.members(snapshot)
    new = [node for node in fresh if members and not snapshot.is_member(node)]
    problems, bare = _judge(master, spec, members, new, start=False)
    decisions(master.run).joining = (members, bare)
    notes = [
        f"{node} is checked against the VMs once it has libvirt, before it joins" for node in bare
    ]
    return problems, notes


def check(master: Master, spec: dict[str, Any] | None = None) -> list[str]:
    """Return why a host that was bare in the plan of this run may not join."""
    members, bare = decisions(master.run).joining
    return texts(_judge(master, spec, members, bare, start=True)[0])


def _judge(
    master: Master,
    spec: dict[str, Any] | None,
    members: Collection[str],
    new: Collection[str],
    *,
    start: bool,
) -> tuple[list[Problem], list[str]]:
    """Return the problems of the hosts ``new``, and those of them that are bare."""
    if not new:
        return [], []
    pillar, cluster = master.cluster(spec)
    vms = tuple(vm.name for vm in cluster.vms)
    offers = ask(master, spec, members, Question(vms, probes_storage=True))
    if not (of_members := known(offers).values()):
        why = "; ".join(texts(shortages.unanswered(offers)))
        text = f"cannot check {', '.join(new)} against the VMs: {why}"
        return [Problem("", text, "see salt-run kvmha.status", joining.UNFIT)], []
    if not (needs := joining.needs(cluster, of_members)):
        return [], []
    if start and not master.opts.get("test"):
        Nodes.of(master, pillar, cluster).ask_each(new, on_node.start_libvirt)
    of_new = ask(master, spec, new, Question(needs=needs, may_be_bare=not start))
    bare = [node for node, offer in known(of_new).items() if offer.is_bare]
    return joining.check(cluster, of_members, of_new), bare

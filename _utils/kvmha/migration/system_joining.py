"""Hosts that a deployment adds to a running cluster are checked against its VMs first."""

from __future__ import annotations

from collections.abc import Collection
from functools import partial
from typing import Any

from kvmha.core.errors import Problem, texts
from kvmha.health import answers, joining
from kvmha.health.snapshot import Snapshot
from kvmha.migration.system_master import ask
from kvmha.salt_adapter.system_salt_master import Master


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
    master.run.deployment.joining = (members, bare)
    notes = [
        f"{node} is checked against the VMs once it has libvirt, before it joins" for node in bare
    ]
    return problems, notes


def check(master: Master, spec: dict[str, Any] | None = None) -> list[str]:
    """Return why a host that was bare in the plan of this run may not join."""
    members, bare = master.run.deployment.joining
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
    facts = partial(ask, master, spec, function="kvmha_join.facts")
    of_members = answers.readable(facts(members), joining.domains)
    if not any(answers.values(of_members, "vms")):
        why = "; ".join(texts([*answers.silent(of_members), *answers.broken(of_members)]))
        text = f"cannot check {', '.join(new)} against the VMs: {why}"
        return [Problem("", text, "see salt-run kvmha.status", joining.UNFIT)], []
    if not (vms := joining.domains(of_members)):
        return [], []
    judge = partial(joining.check, master.cluster(spec)[1], of_members)
    of_new = answers.readable(facts(new, vms=vms, start=start), judge)
    bare = [node for node, facts in answers.values(of_new, "host") if facts.get("is_bare")]
    return judge(of_new), bare

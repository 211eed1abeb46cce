"""Changes that all nodes must make at the same time, and their least disruptive method.

docs/adr/0035-cluster-wide-changes.md describes the methods and the reasons.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import replace
from typing import Any

from kvmha.core.address import Address
from kvmha.core.plan import Change, Disruption, Plan
from kvmha.operations.plans.survey import Answers, StepPlan
from kvmha.stack.corosync.diff import diff
from kvmha.stack.corosync.format_conf import Section, flatten
from kvmha.stack.stages.steps import Kind, NodeStep, before_start

JOURNALS = ":journals"
PROTOCOL = "dlm:protocol"
SBD_DISKS = "fencing:sbd.disks"
STOP = "cluster:stop"
SWITCH = "corosync:authkey@unread"


def to_come(written: Section, running: Section, desired: Section) -> list[Change]:
    """Return the changes from ``written`` to ``desired`` that the running corosync also lacks.

    ``written`` is the configuration file, and ``running`` is corosync's cmap. Comparing ``desired``
    with the cmap alone is not enough, because the cmap omits some keys and derives others. No
    restart would remove such a difference, so every deployment would stop the cluster.
    """
    in_use = flatten(running)
    return [
        change
        for change in diff(written, desired, running=True)
        if in_use.get(change.address.partition(":")[2]) != change.new
    ]


def of_answers(answers: Answers) -> tuple[Change, ...]:
    """Return the nodes' cluster-wide changes, each address once with its highest disruption."""
    changes = Plan.joined(answer.cluster_wide.plan for answer in answers.values()).changes
    by_price = sorted(changes, key=lambda change: change.disruption)
    return tuple({change.address: change for change in by_price}.values())


def needs_restart(addresses: Iterable[str]) -> bool:
    """Return True if the changes at ``addresses`` stop corosync and SBD, not only resources."""
    return any(
        address not in (PROTOCOL, STOP) and Address.parse(address).key not in ("slots", "journals")
        for address in addresses
    )


def is_cold(changes: Sequence[Change]) -> bool:
    """Return True if the cluster services of all nodes stop for ``changes``."""
    is_stop = any(change.disruption is Disruption.CLUSTER_STOP for change in changes)
    return is_stop and needs_restart(change.address for change in changes)


def disks(plan: Mapping[str, Any]) -> set[str]:
    """Return the disks whose SBD header or cluster name is rewritten by a node's ``plan``.

    Until they are rewritten, these disks appear to belong to another cluster.
    """
    addresses = (Address.parse(change["address"]) for change in plan.get("changes", ()))
    return {at.name for at in addresses if at.key in ("header", "cluster")}


def remaining(steps: Sequence[NodeStep], answers: Answers, todo: Plan) -> Answers:
    """Return the nodes' plans as they will be after the cluster-wide changes ``todo``.

    Settings that are written while the cluster is stopped disrupt nothing, and need no restart.
    """
    done = {change.address for change in todo.changes}
    done |= {f"running:{address}" for address in done}
    stops_all = is_cold(todo.changes)
    early = {step.id for step in before_start(steps)}
    restarts = {step.id for step in steps if step.kind is Kind.RESTART}

    def rest(step: str, own: StepPlan) -> StepPlan:
        if stops_all and step in restarts:
            return replace(own, plan=Plan())
        changes = tuple(
            replace(change, disruption=Disruption.NONE)
            if stops_all and step in early and change.disruption is Disruption.CLUSTER_STOP
            else change
            for change in own.plan.changes
            if change.address not in done
        )
        return replace(own, plan=replace(own.plan, changes=changes)) if own.plan else own

    return {
        node: replace(
            answer,
            plans={step: rest(step, own) for step, own in answer.plans.items()},
            sbd_setup=None if SBD_DISKS in done else answer.sbd_setup,
        )
        for node, answer in answers.items()
    }

"""Select from a deployment's plan which steps have to run, and on which nodes.

A state run costs a node at least two pings even if it changes nothing, because Salt compiles the
pillar, loads its modules and renders the SLS. After a change of VMs alone, the last plan omits all
other steps; drift that arises there meanwhile shows in the next plan.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence

from kvmha.model.cluster import ClusterSpec
from kvmha.observing.facts.snapshot import Snapshot
from kvmha.observing.problems import gates
from kvmha.operations.plans.cluster_plan import Part
from kvmha.operations.plans.due_steps import Due
from kvmha.operations.steps.stages import MasterStep, Stage, stages
from kvmha.stack.stages.node_steps import RECORD
from kvmha.stack.stages.steps import Cause, Kind, NodeSls, NodeStep, Trigger


def everything(spec: ClusterSpec, parts: Mapping[str, Part]) -> Due:
    """Select all steps, except those that are certain to have nothing to do.

    A step is skipped only if its plan is empty and it has the flag ``is_foreseen``. That flag means
    that earlier steps cannot create work which the plan does not show.
    """

    def is_idle(row: NodeSls | MasterStep) -> bool:
        steps = row.steps if isinstance(row, NodeSls) else (row,)
        return row.is_foreseen and not any(parts[it.id].pending for it in steps if it.id in parts)

    idle: list[str] = []
    for stage in stages(spec):
        used = [row for row in stage.rows if row.is_used]
        idle += [row.id for row in used if is_idle(row)]
        idle += [stage.name] if all(map(is_idle, used)) else []
    return Due({}, dict.fromkeys(idle, ()))


def due(
    spec: ClusterSpec,
    parts: Mapping[str, Part],
    snapshot: Snapshot,
    leader: str,
    recorded: Collection[str],
) -> Due:
    """Select the steps that have to run, and their nodes; ``parts`` maps step IDs to plans.

    The selection falls back to ``everything`` in two cases, whose consequences the plan cannot
    predict. One is that a node in service is not a cluster member with quorum. The other is that a
    step with the flag ``affects_all`` has changes.

    ``recorded`` lists the nodes whose stored hardware description is up to date.
    """
    nodes = [node.name for node in spec.nodes if node.name not in snapshot.out_of_service]
    table = stages(spec)
    changed = [
        (stage, step)
        for stage in table
        for step in _steps(stage)
        if step.id in parts and parts[step.id].pending
    ]
    changing = [step for _, step in changed]
    is_up = all(node.runs_pacemaker and node.is_quorate for node in map(snapshot.node, nodes))
    if not is_up or any(step.affects_all for step in changing):
        return everything(spec, parts)
    running = snapshot.places
    # A property, such as a timeout, starts nothing that a gate could wait for.
    causes: set[Trigger] = {
        stage.name for stage, step in changed if not _sets_properties(parts[step.id])
    }
    causes |= {_cause(step, running) for step in changing if isinstance(step, NodeStep)}
    if any(plan.impact for part in parts.values() for plan in part.plans.values()):
        causes.add(Cause.IMPACT)

    def nodes_of(step: NodeStep) -> list[str]:
        pending = parts[step.id].pending if step.id in parts else []
        is_caused = not causes.isdisjoint(step.due_with)
        if step.is_once:
            return [leader] if pending or is_caused else []
        return (
            [it for it in nodes if step is not RECORD or it not in recorded]
            if is_caused
            else pending
        )

    def is_due(step: MasterStep) -> bool:
        if step in changing or not causes.isdisjoint(step.due_with):
            return True
        return bool(step.gate and gates.gate(step.gate).quick.problems_among(spec, snapshot, nodes))

    steps: dict[str, dict[str, list[str]]] = {}
    idle: dict[str, tuple[str, ...]] = {}
    for stage in table:
        has_work = stage.name == "validation"
        for row in (row for row in stage.rows if row.is_used):
            if isinstance(row, NodeSls):
                steps[row.sls] = {step.id: on for step in row.steps if (on := nodes_of(step))}
            if steps[row.sls] if isinstance(row, NodeSls) else is_due(row):
                has_work = True
            elif isinstance(row, NodeSls) or not row.is_always:
                idle[row.id] = parts[row.id].notes if row.id in parts else ()
        if not has_work:
            idle[stage.name] = ()
    return Due(
        steps, idle, _settled(table, {name for own in steps.values() for name in own}, changing)
    )


def _settled(
    table: Sequence[Stage], running: Collection[str], changing: Sequence[NodeStep | MasterStep]
) -> frozenset[str]:
    """Return the IDs of the steps that need no final check, if the run changes only VMs.

    These are the steps of all stages except ``vms``, and those of unchanged VMs.
    """
    others = {step.id for stage in table if stage.name != "vms" for step in _steps(stage)}
    if not others.isdisjoint([*running, *(step.id for step in changing)]):
        return frozenset()
    of_vms = (
        step.id
        for stage in table
        for step in _steps(stage)
        if isinstance(step, NodeStep) and step.kind in (Kind.DOMAIN, Kind.DISKS, Kind.LIVE)
    )
    return frozenset({*others, *of_vms}.difference(running))


def _steps(stage: Stage) -> list[NodeStep | MasterStep]:
    used = (row for row in stage.rows if row.is_used)
    return [step for row in used for step in (row.steps if isinstance(row, NodeSls) else (row,))]


def _sets_properties(part: Part) -> bool:
    changes = (change for plan in part.plans.values() for change in plan.changes)
    return all(change.address.startswith("cib:property/") for change in changes)


def _cause(step: NodeStep, running: Collection[str]) -> Trigger:
    """Return the trigger that a change in ``step`` sets off.

    Other steps list this trigger in their ``due_with`` if they have to run after such a change.
    """
    if step.kind is Kind.DOMAIN:
        return Cause.RUNNING_VM if step.arguments["vm"] in running else Cause.STOPPED_VM
    return step.kind

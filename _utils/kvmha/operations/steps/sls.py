"""The contents of the SLS files, as Salt's high data, derived from ``stages``."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from typing import Any

from kvmha.core.errors import KvmhaError
from kvmha.core.immutable import immutable
from kvmha.model.cluster import ClusterSpec
from kvmha.operations.steps.stages import stages
from kvmha.stack.resources import migration_time
from kvmha.stack.stages import node_steps
from kvmha.stack.stages.steps import Kind, NodeSls, NodeStep

High = dict[str, Any]  # ID -> state function -> arguments; also ``include`` and ``extend``

HIGHSTATE = "kvmha.node"
_JOINING = 1800  # seconds; the nodes of a new cluster start their highstates when they like


@immutable
class Node:
    """The node for which an SLS is rendered.

    ``awaits_disks`` is True in a preview if the node has not logged in to the SAN yet. ``due`` maps
    each step ID to the nodes that run that step; it is None if no steps are skipped.
    """

    name: str
    is_leader: Callable[[], bool]
    is_held: bool = False
    awaits_disks: bool = False
    due: Mapping[str, Sequence[str]] | None = None

    def steps(self, row: NodeSls) -> list[NodeStep]:
        """Return the steps of ``row`` that this node runs."""
        return [
            step
            for step in row.steps
            if (row.is_once or not step.is_once or self.is_leader())
            and not (self.awaits_disks and (step.disks or step.kind is Kind.FILESYSTEM))
            and (self.due is None or self.name in self.due.get(step.id, ()))
        ]


def orchestration(spec: ClusterSpec, allow: object) -> High:
    """Return the high data of ``kvmha.orch.apply``, in which each state requires the previous one.

    ``allow`` is passed to the nodes.
    """
    minions = [node.minion_id for node in spec.nodes]
    listed: list[tuple[str, str, Mapping[str, Any]]] = []
    for stage in stages(spec):
        used = [row for row in stage.rows if row.is_used]
        if stage.name and used:
            options = {"name": stage.name, "text": stage.text}
            listed.append((f"Stage: {stage.name}", "kvmha.stage", options))
        for row in used:
            if not isinstance(row, NodeSls):
                listed.append((row.id, row.state, row.options))
                continue
            given = {"sls": row.sls, "pillar": {"kvmha_allow": allow} if allow else {}}
            where = {} if row.is_once else {"minions": minions}
            listed.append((row.id, "kvmha.states_applied", {**where, **given}))
    high: High = {}
    before: list[dict[str, str]] = []
    for name, state, arguments in listed:
        high[name] = _state(state, arguments, before)
        before = [_requisite(state, name)]
    return high


def of_node(spec: ClusterSpec, node: Node, name: str) -> High:
    """Return the high data of the SLS ``name``, such as ``kvmha.node.vms``, for ``node``."""
    table = [row for stage in stages(spec) for row in stage.rows if isinstance(row, NodeSls)]
    if name == HIGHSTATE:
        own = [row for row in table if row.is_used and (not row.is_once or node.is_leader())]
        return _held() if node.is_held else _highstate(spec, node, own)
    for row in table:
        if row.sls == name:
            return _states(node.steps(row))
    raise KvmhaError(f"unknown SLS {name!r}", hint=", ".join(row.sls for row in table))


def of_invalid_pillar(name: str) -> High:
    """Return the SLS ``name`` for an invalid pillar: a single state that reports the errors."""
    packages = f"{HIGHSTATE}.packages"
    if name == HIGHSTATE:
        return {"include": [packages]}
    state = node_steps.PACKAGES.id if name == packages else f"The pillar is valid for {name}"
    return {state: _state(node_steps.PACKAGES.state, {})}


def _states(steps: Sequence[NodeStep]) -> High:
    known = {step.id: _requisite(step.state, step.id) for step in steps}
    return {
        step.id: _state(
            step.state,
            step.arguments,
            [known[name] for name in step.needs if name in known],
        )
        for step in steps
    }


def _held() -> High:
    text = "Nothing is applied until kvmha.maintenance or kvmha.start starts its cluster services."
    return {"The node is in maintenance": _state("test.show_notification", {"text": text})}


def _highstate(spec: ClusterSpec, node: Node, rows: Sequence[NodeSls]) -> High:
    """Return the states of a highstate, which include the SLS files in ``rows``.

    Where the orchestration would run a health check, these states wait on the node instead.

    The nodes of a new cluster wait for each other: sbd does not start without the header that the
    first node writes, and a node that has never joined would be fenced. Once the cluster has
    resources, no node waits, and nodes may be down.
    """
    known = {step.id: _requisite(step.state, step.id) for row in rows for step in node.steps(row)}
    known |= {row.name: {"sls": row.sls} for row in rows}
    known[node_steps.JOINED] = _requisite("kvmha.members_present", node_steps.JOINED)
    extend: High = {}
    for row in rows:
        needs = [known[name] for name in row.needs if name in known]
        for step in node.steps(row) if needs else ():
            settles = step.kind is Kind.CIB and "settle" not in step.arguments
            options = {"settle": migration_time.to_settle(spec)} if settles else {}
            extend[step.id] = _state(step.state.partition(".")[0], options, needs)
    waits = {"timeout": _JOINING}
    high = {node_steps.JOINED: _state("kvmha.members_present", waits, [known["running"]])}
    if not node.is_leader():
        options_of_header = waits | {"require_in": [known[node_steps.SERVICES]]}
        header = _state("sbd.header_present", options_of_header, [known["configured"]])
        high["SBD's disks are prepared"] = header
    return {"include": [row.sls for row in rows], **high, "extend": extend}


def _state(state: str, arguments: Mapping[str, Any], needs: Iterable[dict[str, str]] = ()) -> High:
    require = {"require": listed} if (listed := list(needs)) else {}
    return {state: [{key: value} for key, value in {**arguments, **require}.items()]}


def _requisite(state: str, name: str) -> dict[str, str]:
    return {state.partition(".")[0]: name}

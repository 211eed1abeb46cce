"""Validation rules for custom drills: each step needs a clear action and a valid target."""

from __future__ import annotations

from collections.abc import Iterator

from kvmha.core.errors import Problem
from kvmha.model.cluster import ClusterSpec
from kvmha.model.drills import (
    ARRAY_FAULTS,
    ARRAY_HANG,
    ARRAY_RETURN,
    EVERYWHERE,
    NEEDED,
    DrillStep,
    selector,
)
from kvmha.model.rule_helpers import known, repeated_in
from kvmha.model.rules import rule


@rule()
def drill_names_differ(spec: ClusterSpec) -> Iterator[Problem]:
    """Require a unique name for each drill."""
    hint = "give every drill its own name"
    yield from repeated_in("drills", spec.drills, hint=hint, code="DRILL_NAME_DUPLICATE")


@rule("drills")
def steps_do_one_thing(spec: ClusterSpec) -> Iterator[Problem]:
    """Require each step to have at most one action, and each fault its required arguments."""
    for place, step in _steps(spec):
        if bool(step.fault) + step.heal + step.leave > 1:
            hint = "set only one of fault, heal and leave, or none to just observe"
            yield Problem(place, "has more than one action", hint, "STEP_UNCLEAR")
        if step.fault in EVERYWHERE and step.node:
            hint = f"remove node, or use the fault {EVERYWHERE[step.fault]} for one node"
            yield Problem(f"{place}.node", f"{step.fault} affects all nodes", hint, "STEP_UNCLEAR")
        if step.fault not in ("", *EVERYWHERE) and not step.node:
            yield Problem(
                f"{place}.node",
                "is missing",
                "specify a node name, dc or host-of:VM",
                "STEP_NOWHERE",
            )
        for key in NEEDED.get(step.fault, ()):
            if not (getattr(step, key, ()) or key in step.arguments):
                where = f"{place}.{key}" if hasattr(step, key) else f"{place}.arguments.{key}"
                message = f"is required by the fault {step.fault}"
                yield Problem(where, message, "see docs/how-to/drills.md", "STEP_INCOMPLETE")


@rule("drills")
def array_hang_is_healed(spec: ClusterSpec) -> Iterator[Problem]:
    """Require a healing step after a fault on all nodes: it checks that the guests go on.

    A healing step (``heal: true``) removes all faults, and then checks that the guests keep
    working.
    """
    for i, drill in enumerate(spec.drills):
        for j, step in enumerate(drill.steps):
            if step.fault == ARRAY_RETURN and not (j and drill.steps[j - 1].fault in ARRAY_FAULTS):
                yield Problem(
                    f"drills[{i}].steps[{j}]",
                    f"{ARRAY_RETURN} does not follow {ARRAY_HANG}",
                    f"add the step {{name: hang, fault: {ARRAY_HANG}}} before it",
                    "STEP_INCOMPLETE",
                )
            ends = any(s.heal or s.fault == ARRAY_RETURN for s in drill.steps[j + 1 : j + 2])
            if step.fault in (*EVERYWHERE, ARRAY_RETURN) and not ends:
                yield Problem(
                    f"drills[{i}].steps[{j}]",
                    f"{step.fault} is not healed by the next step",
                    "add the step {name: heal, heal: true} after it",
                    "STEP_INCOMPLETE",
                )


@rule("drills", "nodes", "nodes[].name", "vms", "vms[].name")
def steps_name_nodes(spec: ClusterSpec) -> Iterator[Problem]:
    """Require the nodes and VMs of a step to exist."""
    nodes, vms = [node.name for node in spec.nodes], [vm.name for vm in spec.vms if vm.present]
    for place, step in _steps(spec):
        selectors = [(f"{place}.node", step.node)] if step.node else []
        selectors += [(f"{place}.peers[{i}]", peer) for i, peer in enumerate(step.peers)]
        for where, text in selectors:
            selection = selector(text)
            names = vms if selection.kind == "host" else nodes
            kind = "VM" if selection.kind == "host" else "node"
            by_place = selection.value.isdecimal() and 1 <= int(selection.value) <= len(names)
            if selection.kind != "dc" and selection.value not in names and not by_place:
                hint = known(selection.value, names)
                yield Problem(
                    where, f"there is no {kind} '{selection.value}'", hint, "STEP_UNKNOWN"
                )


def _steps(spec: ClusterSpec) -> Iterator[tuple[str, DrillStep]]:
    for i, drill in enumerate(spec.drills):
        for j, step in enumerate(drill.steps):
            yield f"drills[{i}].steps[{j}]", step

"""Plans and applies a single deployment step on a node directly, without a Salt state run."""

from __future__ import annotations

from collections.abc import Mapping

from kvmha.core.allowance import Allowance
from kvmha.core.errors import KvmhaError
from kvmha.core.plan import Plan
from kvmha.model.rule_helpers import known
from kvmha.operations.steps.stages import steps
from kvmha.stack.handlers import Handler, StepContext
from kvmha.stack.node_calls import NodeContext, acts, looks
from kvmha.stack.pillar import allowance
from kvmha.stack.stages.steps import NodeStep


@looks
def plan_step(here: NodeContext, step: str) -> Plan:
    """Return the plan of the step with the ID ``step``."""
    return _find(here, step)[1].plan()


@acts
def apply_step(here: NodeContext, step: str, expect: str, allow: Mapping[str, str]) -> Plan:
    """Apply the plan whose digest is ``expect``, and raise KvmhaError if changes are left.

    The plan's disruption needs permission, as in a state run. That permission can come from the
    step's definition, from the pillar, or from the argument ``allow``.
    """
    row, handler = _find(here, step)
    todo = handler.plan()
    if not todo:
        return todo
    todo.refuse_stale(expect)
    own = Allowance.from_pillar(row.allow) | allowance(here.minion.pillar)
    todo.refuse_above(own | Allowance.from_pillar(allow))
    done = handler.apply(todo.digest)
    if left := handler.plan():
        raise KvmhaError(f"{step}: still differs:\n{left.text()}", hint="salt-run kvmha.plan")
    return done


def _find(here: NodeContext, step_id: str) -> tuple[NodeStep, Handler]:
    listed = steps(here.cluster)
    for step in listed:
        if step.id == step_id and step.handler:
            return step, step.handler(StepContext.of(here.minion))
    hint = known(step_id, [step.id for step in listed])
    raise KvmhaError(f"a deployment has no step {step_id!r}", hint=hint)

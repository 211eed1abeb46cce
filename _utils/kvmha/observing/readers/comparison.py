"""The reader of a node's drift from the pillar."""

from __future__ import annotations

from kvmha.core.errors import of_system
from kvmha.core.plan import Plan
from kvmha.core.unknown import Unknown
from kvmha.observing.facts.aspects import Comparison, Crm
from kvmha.observing.readers.look import Look
from kvmha.stack import handlers
from kvmha.stack.handlers import StepContext
from kvmha.stack.stages.node_steps import with_drift
from kvmha.stack.stages.steps import Kind, NodeStep


def comparison(look: Look, crm: Crm | Unknown) -> Comparison:
    """Return this node's drift from the pillar, by planning steps; cluster-wide ones on the DC."""
    is_dc = isinstance(crm, Crm) and crm.dc == look.here.node
    context = StepContext.of(look.here.minion)
    drift, errors = {}, {}
    for step in with_drift(look.here.cluster):
        if (step.is_once and not is_dc) or (step.is_slow and not look.all_drift):
            continue
        try:
            plan = _plan(step, context)
        except Exception as error:
            # One unavailable daemon must not hide the other parts.
            errors[step.drift] = str(of_system(error) if isinstance(error, OSError) else error)
            continue
        if plan.changes:
            drift[step.drift] = tuple(change.text() for change in plan.changes)
    return Comparison(drift, errors)


def _plan(step: NodeStep, context: StepContext) -> Plan:
    if step.kind is Kind.CIB:  # drift needs no simulation of each node's loss
        return handlers.cib.Cib(context, losses=False).plan()
    return step.handler(context).plan() if step.handler else Plan()

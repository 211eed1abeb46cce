"""Finds the differences (drift) between a node's actual configuration and the pillar."""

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
    """Return the differences (drift) between this node's configuration and the pillar.

    They are the changes that the deployment steps would make; nothing is applied. Steps that
    concern the whole cluster are compared only if this node is the DC.
    """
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

"""The reader of a node's drift from the pillar."""

from __future__ import annotations

from kvmha.core.plan import Plan
from kvmha.core.unknown import Unknown
from kvmha.observing.facts.aspects import Comparison, Crm
from kvmha.observing.readers.look import Look
from kvmha.operations.deployment.stages import steps
from kvmha.stack.stages.node_steps import PACEMAKER


def comparison(look: Look, crm: Crm | Unknown) -> Comparison:
    """Plan the steps that show drift; those for the whole cluster only on the DC."""
    is_dc = isinstance(crm, Crm) and crm.dc == look.here.node
    salt, document = look.here.minion.salt, look.here.minion.document
    drift, errors = {}, {}
    for step in steps(look.here.cluster):
        if not step.drift or (step.is_once and not is_dc) or (step.is_slow and not look.all_drift):
            continue
        quick = {"losses": False} if step.function == PACEMAKER else {}
        try:
            plan = Plan.from_dict(salt[step.function](spec=document, **step.arguments, **quick))
        except Exception as error:
            # One daemon that is away must not hide the other parts.
            errors[step.drift] = str(error)
            continue
        if plan.changes:
            drift[step.drift] = tuple(change.text() for change in plan.changes)
    return Comparison(drift, errors)

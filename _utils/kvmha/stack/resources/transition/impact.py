"""What a change of the CIB costs, by Pacemaker's own scheduler."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace

from kvmha.core.errors import KvmhaError, Refused
from kvmha.core.plan import Change, Plan
from kvmha.core.runner import Runner
from kvmha.stack.pacemaker.cib import about as cib_about
from kvmha.stack.pacemaker.cib import document as cib
from kvmha.stack.pacemaker.cib import masking
from kvmha.stack.pacemaker.verify import check_faults
from kvmha.stack.resources.transition import consequences, simulation
from kvmha.stack.resources.transition.consequences import Consequence
from kvmha.stack.resources.transition.proposal import Proposal


def with_impact(
    runner: Runner, plan: Plan, base: str, new: str, owners: Mapping[str, str] | None
) -> Proposal:
    """Verify the CIB ``new``; with ``owners``, add to ``plan`` what the way from ``base`` costs.

    What the cluster would do without the change too is no cost of it. A preview that cannot be had
    is a note: the change itself is as good without.
    """
    # The scheduler needs seconds for a large CIB, once to verify and twice to simulate it.
    with ThreadPoolExecutor(max_workers=1) as pool:
        preview = None if owners is None else pool.submit(simulation.preview, runner, base, new)
        plan = plan.noted(*check_faults(runner, new, base))
        about = cib_about.resources_of(cib.view(base), cib.view(new))
    if not preview:
        return Proposal(new, plan)
    try:
        proposal = preview.result()
    except Refused:
        raise
    except KvmhaError as error:
        return Proposal(new, plan.noted(f"cannot predict the cluster's actions: {error}"))
    expected = _caused(proposal.expected, plan.changes)
    costed = replace(
        plan,
        changes=consequences.with_costs(plan.changes, expected, about, owners or {}),
        placement=proposal.placement,
        impact=consequences.impact(expected, proposal.services),
    )
    return replace(proposal, plan=costed.noted(*consequences.lines(expected)), expected=expected)


def _caused(
    consequences: tuple[Consequence, ...], changes: Iterable[Change]
) -> tuple[Consequence, ...]:
    """Return ``consequences`` of ``changes`` without the restarts that masking alone foretells.

    To the scheduler a resource without a digest has changed, with the change and without it.
    """
    if not masking.is_on():
        return consequences
    changed = {change.address.split("/")[1] for change in changes if "/param/" in change.address}
    return tuple(
        replace(
            consequence, anyway=consequence.anyway and consequence.action.resource not in changed
        )
        for consequence in consequences
        if not consequence.anyway
        or not consequence.action.is_redefinition
        or consequence.action.resource in changed
    )

"""What a change of the CIB costs, by Pacemaker's own scheduler."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from concurrent.futures import Future, ThreadPoolExecutor
from dataclasses import replace
from typing import Any

from kvmha.core.errors import KvmhaError, Refused
from kvmha.core.plan import Plan
from kvmha.core.runner import Runner
from kvmha.pacemaker import consequences, services
from kvmha.pacemaker import format_crm_simulate as crm_simulate
from kvmha.pacemaker import system_simulation as simulation
from kvmha.pacemaker.cib import about as cib_about
from kvmha.pacemaker.cib import document as cib
from kvmha.pacemaker.cib import masking
from kvmha.pacemaker.consequences import Consequence
from kvmha.pacemaker.system_verify import check_faults


def with_impact(
    runner: Runner, plan: Plan, base: str, new: str, owners: Mapping[str, str] | None
) -> Plan:
    """Verify the CIB ``new``; with ``owners``, add to ``plan`` what the way from ``base`` costs."""
    # The scheduler needs seconds for a large CIB, once to verify and twice to simulate it.
    with ThreadPoolExecutor(max_workers=1) as pool:
        preview = None if owners is None else pool.submit(simulation.preview, runner, base, new)
        plan = plan.noted(*check_faults(runner, new, base))
        before = cib.parse(base)
        about = cib_about.resources_of(before, cib.parse(new))
    return _with_costs(plan, preview, before, about, owners or {}) if preview else plan


def _with_costs(
    plan: Plan,
    preview: Future[tuple[Any, tuple[Consequence, ...]]],
    before: Any,
    about: Mapping[str, Collection[str]],
    owners: Mapping[str, str],
) -> Plan:
    """Return ``plan`` with what the cluster of the CIB ``before`` would do, and what that costs.

    What it would do without the change too is no cost of the change. A preview that cannot be
    had is a note: the change itself is as good without.
    """
    try:
        root, expected = preview.result()
    except Refused:
        raise
    except KvmhaError as error:
        return plan.noted(f"cannot predict the cluster's actions: {error}")
    expected = masking.caused(expected, plan.changes)
    changes = consequences.with_costs(plan.changes, expected, about, owners)
    costed = replace(
        plan,
        changes=changes,
        placement=crm_simulate.placement(root),
        impact=consequences.impact(expected, services.of_cib(before)),
    )
    return costed.noted(*consequences.lines(expected))

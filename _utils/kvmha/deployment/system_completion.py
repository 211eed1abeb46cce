"""The end of a deployment: a second plan, which must be empty."""

from __future__ import annotations

from functools import partial

from kvmha.core import printable
from kvmha.core.allowance import Allowance
from kvmha.core.plan import DEPLOY
from kvmha.deployment import cluster_plan
from kvmha.deployment.stages import RESTART, VALIDATED, steps
from kvmha.deployment.system_plan import rehearse
from kvmha.health import gates
from kvmha.jobs import system_preflight as preflight
from kvmha.jobs.system_health import keep_as_latest
from kvmha.jobs.system_states import UNREPORTED
from kvmha.salt_adapter.states import IDLE
from kvmha.salt_adapter.system_salt_master import Master

_IS_PARTIAL = "kvmha_partial"  # in the context: the second plan lacks a node or a step
_MOST = 3  # addresses that a note names


def left(master: Master) -> list[str]:
    """Plan the nodes' steps again at the end of a run; return the changes that are still due.

    Validation becomes due if the cluster has problems by now.
    """
    pillar, cluster = master.cluster(None)
    listed = steps(cluster)
    observed = preflight.observe_again(master, cluster, pillar, partial(rehearse, cluster))
    snapshot = preflight.snapshot_of(master, cluster, observed)
    keep_as_latest(master, snapshot, is_unjudged=True)
    if gates.gate("validated").problems_among(cluster, snapshot, master.in_service(cluster)):
        master.context.get(IDLE, {}).pop(VALIDATED, None)
    planned = cluster_plan.planned(observed)
    unknown = list(cluster_plan.unplanned(listed, planned))
    master.context[_IS_PARTIAL] = bool(unknown) or len(planned) < len(observed)
    parts = cluster_plan.parts(listed, planned)
    # A restart without permission is a note of its own step.
    parts = [part for step, part in zip(listed, parts, strict=True) if step.function != RESTART]
    lines = [line.text(observed) for line in cluster_plan.joined(parts, Allowance()).lines]
    hint = f"(hint: {DEPLOY} again; if they remain, send salt-run kvmha.support with a bug report)"
    return ["These changes were not made, or were undone meanwhile:", *lines, hint] if lines else []


def side_effects(master: Master) -> list[str]:
    """Return a note on the planned changes that no step has reported."""
    addresses = sorted(master.context.get(UNREPORTED, ()))
    more = f" and {len(addresses) - _MOST} more" if len(addresses) > _MOST else ""
    named = printable.line(", ".join(addresses[:_MOST]))
    if addresses and master.context.get(_IS_PARTIAL):
        return [f"planned, but not confirmed: {named}{more} (hint: salt-run kvmha.plan)"]
    return [f"planned, and in effect through other changes: {named}{more}"] if addresses else []

"""The end of a deployment: a second plan, which must be empty."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import suppress

from kvmha.core import printable
from kvmha.core.allowance import Allowance
from kvmha.core.errors import Problem, TimedOut
from kvmha.core.plan import DEPLOY
from kvmha.jobs import excuses, gather
from kvmha.jobs.health import keep_as_latest
from kvmha.jobs.nodes import Nodes
from kvmha.jobs.salt_adapter.master import Master
from kvmha.model.cluster import ClusterSpec
from kvmha.observing.facts.aspects import BASIC, Aspect
from kvmha.observing.facts.snapshot import Snapshot
from kvmha.observing.problems import fast_failover, gates, sickness
from kvmha.observing.problems.grouping import grouped
from kvmha.operations.deployment import copies, installations
from kvmha.operations.plans import cluster_plan
from kvmha.operations.plans.decisions import decisions
from kvmha.operations.plans.survey import Survey
from kvmha.operations.steps import surveying
from kvmha.operations.steps.stages import VALIDATED, steps
from kvmha.stack.fencing.desired_fast_failover import is_expected, obstacle
from kvmha.stack.host.desired_runtime import RESET
from kvmha.stack.stages.steps import Kind

_MOST = 3  # addresses that a line names
_PREPARATION = 60  # seconds to wait for the hosts' proof of the fast failover


def left(master: Master) -> tuple[list[str], list[str]]:
    """Plan again at the end of a deployment; return lines for unapplied changes, and notes.

    If the cluster has problems at this point, the deployment's validation step is marked to run,
    even if the original plan would have skipped it.
    """
    pillar, cluster = master.cluster(None)
    decided = decisions(master.run)
    settled = decided.due.settled if decided.due else ()
    # A restart without permission is a note of its own step.
    listed = [it for it in steps(cluster) if it.kind is not Kind.RESTART and it.id not in settled]
    seen = surveying.observe_again(master, cluster, pillar, frozenset(it.id for it in listed))
    snapshot, names = excuses.applied(master, seen.snapshot), master.in_service(cluster)
    keep_as_latest(master, snapshot, is_unjudged=True)
    if decided.due and gates.gate("validated").quick.problems_among(cluster, snapshot, names):
        decided.due.idle.pop(VALIDATED, None)
    is_partial = bool(seen.failures) or any(cluster_plan.unplanned(listed, seen.answers))
    parts = cluster_plan.parts(listed, seen.answers)
    remaining = cluster_plan.joined(parts.values(), Allowance()).lines
    lines = [
        line.text(names)
        for line in copies.set_aside(master, installations.set_aside(master, remaining, snapshot))
        # A timer's run may fail at any time; the status reports that.
        if not line.change.address.endswith(RESET)
    ]
    if lines:
        lines.insert(0, "These changes were not made, or were undone meanwhile:")
    if reasons := grouped(_unconfirmed(master, seen), names):
        lines += ["These changes were not reported, and cannot be checked:", *reasons]
    hint = f"(hint: {DEPLOY} again; if they remain, send salt-run kvmha.support with a bug report)"
    notes = _side_effects(master, is_partial=is_partial) + sickness.notes(cluster, snapshot)
    if not lines and is_expected(cluster):
        notes += _fast_failover(Nodes.of(master, pillar, cluster), cluster, snapshot)
    elif not lines and cluster.fencing.fast_failover:
        notes.append(f"the cluster keeps SBD, without a fast failover: {obstacle(cluster)}")
    return [*lines, hint] if lines else [], notes


def _fast_failover(nodes: Nodes, cluster: ClusterSpec, snapshot: Snapshot) -> list[str]:
    """Wait for the hosts that are preparing the fast failover; return notes on the outcome."""
    names = nodes.master.in_service(cluster)

    def preparing() -> str:
        nonlocal snapshot
        if fast_failover.preparing(snapshot):
            snapshot = gather.observe_cluster(nodes, BASIC | {Aspect.STORAGE}, names=names)
        hosts = ", ".join(fast_failover.preparing(snapshot))
        return f"the fast failover is being proven on {hosts}" if hosts else ""

    with suppress(TimedOut):
        nodes.master.wait(preparing, timeout=_PREPARATION, interval=2)
    if reasons := grouped(fast_failover.unready(cluster, snapshot), names):
        return reasons
    proven = fast_failover.ready(snapshot)
    if unknown := ", ".join(node.name for node in cluster.nodes if node.name not in proven):
        return [f"the fast failover is not yet proven on {unknown} (hint: salt-run kvmha.status)"]
    return ["the fast failover is proven: the array shuts a dead host out"]


def _unconfirmed(master: Master, seen: Survey) -> Iterator[Problem]:
    """Yield a problem for each step whose planned changes cannot be confirmed.

    That is the case if no node has reported making the changes, and planning the step again has
    failed. Nodes that do not respond are skipped, because the validation step reports them.
    """
    errors = {it.place: it.message for it in seen.failures if seen.snapshot.node(it.place).answered}
    leader, unreported = cluster_plan.chosen(seen.answers), decisions(master.run).unreported
    for step, planner, plan in decisions(master.run).expected:
        node = leader if step.is_once and leader else planner
        reason = errors.get(node)
        if node in seen.answers:
            now = seen.answers[node].of(step)
            reason = now.error if now.later is None else f"cannot read {now.later}"
        addresses = [change.address for change in plan.changes if change.address in unreported]
        if addresses and reason is not None:
            yield Problem(node, printable.line(f"{printable.some(addresses, _MOST)}: {reason}"))


def _side_effects(master: Master, *, is_partial: bool) -> list[str]:
    """Return a note on the planned changes that no step has reported."""
    named = printable.some(sorted(decisions(master.run).unreported), _MOST)
    if named and is_partial:
        return [f"planned, but not confirmed: {named} (hint: salt-run kvmha.plan)"]
    return [f"planned, and in effect through other changes: {named}"] if named else []

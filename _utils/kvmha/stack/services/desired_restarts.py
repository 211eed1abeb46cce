"""Settings that the cluster services of a node take when they start, and restarts for them.

What is outstanding is judged from what the services run with. So a run that was killed is continued
by the next one, and a restart by hand counts as well.

Settings that must match on all nodes are not changed node by node, because a restarted node could
not rejoin. A value that a reload has put into corosync's map without activating it is not detected.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace

from kvmha.core.allowance import Allowance
from kvmha.core.plan import Action, Change, Disruption, Plan
from kvmha.model.cluster import ClusterSpec
from kvmha.stack.corosync import cost as corosync_cost
from kvmha.stack.corosync import diff, quorum
from kvmha.stack.corosync.format_cmap import KEYS
from kvmha.stack.corosync.format_conf import FILE, Section
from kvmha.stack.fencing import desired_sbd as sbd
from kvmha.stack.pacemaker.cib import watchdog_wait

STOP = Disruption.CLUSTER_STOP
COMMAND = "salt-run kvmha.deploy allow=cluster_stop"
ALL = "all nodes have to stop before one starts: salt-run kvmha.stop, then kvmha.start"
_WATCHDOG = "SBD_WATCHDOG_TIMEOUT"


# --- one node ----------------------------------------------------------------------------------


def of_sbd(
    spec: ClusterSpec, environment: Mapping[str, str], timeout: int, watchdog: str = ""
) -> Iterator[Change]:
    """Yield the settings of sbd that this node does not run with.

    ``environment`` is what Pacemaker was started with: the unit reads sbd's file, as sbd's own
    does, whose process hides it. ``timeout`` is the watchdog's in seconds, 0 where the kernel does
    not tell: Pacemaker may have been restarted alone. Drivers round it. ``watchdog`` is the
    device that this node is to use.
    """
    if not environment or "sbd" in spec.as_found:
        return
    for key, new in sbd.settings(spec, watchdog).items():
        old = environment.get(key, "")
        if key == _WATCHDOG and spec.fencing.diskless and _differs(timeout, int(new)):
            old = str(timeout)
        if key != sbd.AT_START and not sbd.same(key, old, new):
            yield Change(Action.UPDATE, f"running:{key}", old, new, STOP)


def _differs(timeout: int, desired: int) -> bool:
    return bool(timeout) and abs(timeout - desired) > desired // 5


def of_corosync(running: Section, desired: Section) -> Iterator[Change]:
    """Yield what ``desired`` says and the ``running`` corosync would read at its start only."""
    for change in diff.diff(running, desired, running=bool(running.items)):
        is_mapped = change.address.removeprefix(f"{FILE}:").startswith(KEYS)
        if is_mapped and change.disruption is STOP and change.action is not Action.DELETE:
            yield replace(change, address=f"running:{change.address}")


def takes_all(change: Change) -> bool:
    """Tell whether nodes with the old and the new value cannot be one cluster."""
    _, separator, address = change.address.partition(f"{FILE}:")
    return bool(separator) and not corosync_cost.is_own(address)


def impact(spec: ClusterSpec, node: str, active: Sequence[str]) -> tuple[str, ...]:
    """Return what a restart of the cluster services on ``node`` means for its VMs, ``active``."""
    pinned = [vm for vm, host in spec.pins.items() if vm in active and host == node]
    here = [vm for vm in spec.vms if vm.name in active and vm.name not in pinned]
    live = ", ".join(vm.name for vm in here if spec.migrates(vm))
    others = ", ".join(vm.name for vm in here if not spec.migrates(vm))
    effects = f"; live-migrated to another node: {live}" if live else ""
    effects += f"; shut down and started on another node: {others}" if others else ""
    effects += f"; shut down until the node is back: {', '.join(pinned)}" if pinned else ""
    return (f"{node}: its cluster services restart{effects or '; no VM runs there'}",)


# --- the cluster -------------------------------------------------------------------------------


def of_cluster(spec: ClusterSpec, nodes: Mapping[str, Plan], allow: Allowance) -> Plan:
    """Return the restarts that ``nodes`` need, by their own plans: one after the other.

    What ``allow`` does not cover, and what cannot be done node by node, is a note with the next
    step: it holds up nothing else.
    """
    waiting = {node: plan for node, plan in nodes.items() if plan}
    changes = {
        node: Change(Action.RUN, f"cluster:{node}.restart", None, _changes_text(plan.changes), STOP)
        for node, plan in waiting.items()
    }
    if any(takes_all(change) for plan in waiting.values() for change in plan.changes):
        return Plan(notes=tuple(_note(node, waiting[node], ALL) for node in waiting))
    if lost := [node for node in waiting if not keeps_quorum(spec, node)]:
        why = f"the other nodes would lose quorum without it, so {ALL}"
        return Plan(notes=tuple(_note(node, waiting[node], why) for node in lost))
    allowed = [node for node in waiting if allow.covers(changes[node])]
    return Plan(
        tuple(changes[node] for node in allowed),
        "+".join(plan.digest for plan in waiting.values()),
        tuple(
            _note(node, waiting[node], f"to restart it: {COMMAND}")
            for node in waiting
            if node not in allowed
        ),
        impact=tuple(line for node in allowed for line in waiting[node].impact),
    )


def node_of(change: Change) -> str:
    """Return the node that a change of ``of_cluster`` restarts; nothing for any other change."""
    return change.at.name if (change.at.kind, change.at.key) == ("cluster", "restart") else ""


def keeps_quorum(spec: ClusterSpec, *away: str) -> bool:
    """Tell whether the other nodes have quorum while the nodes ``away`` are so."""
    rest = tuple(other.name for other in spec.nodes if other.name not in away)
    if not rest:
        return False
    outcomes = quorum.predict(quorum.rules_of(spec, fencing=False), quorum.Graph(rest))
    return all(part.quorate for outcome in outcomes for part in outcome.partitions)


def shortens(plan: Plan) -> bool:
    """Tell whether a plan for the CIB lets the cluster wait less for a lost node's watchdog."""
    return any(
        watchdog_wait.is_cut(change.at.name, change.old, str(change.new)) for change in plan.changes
    )


def _note(node: str, plan: Plan, next_step: str) -> str:
    return f"{node} still runs with older settings ({_changes_text(plan.changes)}); {next_step}"


def _changes_text(changes: Sequence[Change]) -> str:
    named = ((change.address.removeprefix("running:"), change) for change in changes)
    return ", ".join(f"{name} {change.old or 'unset'} -> {change.new}" for name, change in named)

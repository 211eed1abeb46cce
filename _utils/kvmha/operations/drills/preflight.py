"""The checks before a drill, and the preview of its steps and disruptions."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from kvmha.core.errors import KvmhaError, texts
from kvmha.core.immutable import immutable
from kvmha.core.names import confirms
from kvmha.core.plan import Action as ChangeAction
from kvmha.core.plan import Change, Disruption, Plan
from kvmha.model.cluster import ClusterSpec
from kvmha.model.drills import ARRAY_FAULTS, NETWORK_LOSS, DrillStep
from kvmha.observing.facts.aspects import Aspect, Comparison, Crm, Membership, SbdDisks, Settings
from kvmha.observing.facts.snapshot import Snapshot
from kvmha.observing.problems.settings import unsafe
from kvmha.operations.drills import actions, expectations, fast_failover, scenarios
from kvmha.operations.drills.actions import Action, Standing
from kvmha.operations.drills.expectations import Setting
from kvmha.operations.drills.outcome import outcome_text, partitions_text
from kvmha.operations.drills.timing import RECOVERY
from kvmha.stack.corosync import quorum
from kvmha.stack.corosync.quorum import Outcome

FENCING_OFF = (
    "this drill disables fencing, so it stops all VMs and all storage first: pass fencing=off to "
    "accept that, or choose a drill with fencing"
)


@immutable
class Planned:
    """A drill step, with its resolved action and predicted outcomes in the current cluster."""

    step: DrillStep
    action: Action | None
    outcomes: tuple[Outcome, ...]


def refusals(
    setting: Setting,
    snapshot: Snapshot,
    *,
    health: Sequence[str],
    confirm: str,
    fencing: str,
    silent: float,
) -> list[str]:
    """Return the reasons why the drill must not start; empty if it may.

    ``health`` are the cluster's problems, as found by the caller. ``confirm`` must be the cluster's
    name. ``fencing`` must be ``off`` for a drill that stops everything and disables fencing.
    ``silent`` is the number of seconds that the drill gives a node to respond.
    """
    name = setting.spec.cluster.name
    problems = [*scenarios.lacking(setting.spec, setting.drill)]
    if not setting.fencing and fencing != "off":
        problems.append(FENCING_OFF)
    if not setting.fencing and setting.spec.fencing.diskless:
        problems.append("diskless SBD resets nodes without quorum even if fencing is disabled")
    if setting.fencing and fencing == "off":
        problems.append("this drill keeps fencing enabled: omit fencing=off")
    problems += [
        *_quorum_problems(setting, snapshot),
        *expectations.not_whole(setting, snapshot),
        *_slow_members(snapshot, silent),
        *health,
    ]
    problems += _drift_problems(snapshot)
    try:
        problems += _idle_victims(setting, snapshot, planned(setting, snapshot))
    except KvmhaError as error:
        problems.append(str(error))
    if not problems and not confirms(confirm, name):
        confirmation = f"confirm={confirm} is not" if confirm else "confirm the drill with"
        problems.append(f"{confirmation} the cluster's name (hint: confirm={name})")
    return list(dict.fromkeys(problems))


def hazards(spec: ClusterSpec, snapshot: Snapshot) -> list[str]:
    """Return the conditions that a healthy cluster may have, but that make a fault dangerous."""
    needed = (Aspect.SETTINGS, Aspect.SBD_DISKS)
    answering = (node for node in snapshot.nodes if node.answered)
    lines = [f"{node.name}: {why}" for node in answering if (why := node.unknown(*needed))]
    lines += texts(unsafe(spec, snapshot))
    for name, disks in snapshot.each(SbdDisks).items():
        lines += [f"{name}: SBD disk {disk}: {why}" for disk, why in disks.unreadable.items()]
    cibs = [it.cib_settings for it in snapshot.each(Settings).values() if it.cib_settings]
    if not cibs:
        lines.append("no DC has reported the CIB (hint: see salt-run kvmha.status)")
    for cib in cibs:
        stopped = filter(snapshot.is_stopped, cib.fencing_devices)
        lines += [f"fencing device {name} has the target-role Stopped" for name in stopped]
        if cib.properties.get("no-quorum-policy", "").lower() == "suicide":
            lines.append("no-quorum-policy is suicide (hint: drills need freeze or stop)")
    return [*lines, *(line for view in snapshot.views.values() for line in _suspensions(view))]


def _suspensions(crm: Crm) -> Iterator[str]:
    for name, flags in crm.flags.items():
        for flag in sorted({"maintenance", "standby"}.intersection(flags)):
            yield f"{name} is in {flag}: it cannot take over resources"
    if crm.options.get("maintenance_mode"):
        hint = "crm_attribute -D -n maintenance-mode"
        yield f"maintenance-mode is on: nothing is recovered (hint: {hint})"
    if names := [name for name, troubles in crm.troubles.items() if "unmanaged" in troubles]:
        yield f"the cluster does not recover unmanaged resources: {', '.join(names)}"


def disruption(setting: Setting, snapshot: Snapshot) -> Plan:
    """Return a plan with all of the drill's interruptions as a single change.

    The caller checks this plan against the disruption that the user has allowed.
    """
    if not (lines := interrupted(setting, snapshot, planned(setting, snapshot))):
        return Plan()
    level = Disruption.RESOURCE_RESTART if setting.fencing else Disruption.CLUSTER_STOP
    return Plan(
        (Change(ChangeAction.RUN, f"drill:{setting.drill.name}", None, "; ".join(lines), level),)
    )


def planned(setting: Setting, snapshot: Snapshot) -> tuple[Planned, ...]:
    """Return the drill's steps, resolved and predicted for the cluster in ``snapshot``.

    Raises KvmhaError if a step's selector matches no node or VM.
    """
    standing, steps = Standing(), []
    for step in setting.drill.steps:
        action = None
        if step.fault:
            action = actions.resolve(step, setting.spec, snapshot)
            standing, outcomes = actions.following(setting.rules, standing, action)
        else:
            standing = Standing() if step.heal or step.leave else standing
            outcomes = actions.outcomes(setting.rules, standing)
        steps.append(Planned(step, action, outcomes))
    return tuple(steps)


def text(setting: Setting, snapshot: Snapshot) -> list[str]:
    """Return the drill's preview as lines: its purpose, disruptions, steps and allowed outcomes."""
    steps = planned(setting, snapshot)
    lines = [f"{setting.drill.name} on {setting.spec.cluster.name}: {setting.drill.proves}"]
    hit = interrupted(setting, snapshot, steps) or ["nothing, if the cluster behaves as expected"]
    lines += [f"interrupts: {line}" for line in hit]
    for number, plan in enumerate(steps, 1):
        action = plan.action.text() if plan.action else expectations.step_text(plan.step)
        lines.append(f"{number}. {plan.step.name}: {action}")
        lines += [f"   allowed outcome: {outcome_text(outcome)}" for outcome in plan.outcomes]
        if plan.action and plan.action.fault in actions.STORAGE_LOSS:
            seconds = setting.timing.deadline(plan.action)
            lines.append(f"   required: the affected VMs run elsewhere within {seconds:.0f} s")
        if plan.action and plan.step.fault == NETWORK_LOSS:
            recovery = f"all VMs run within {RECOVERY:.0f} s of its return"
            unharmed = "no host is reset, and no VM restarts"
            lines.append(f"   required: {recovery if plan.action.cuts else unharmed}")
        if plan.step.fast_failover:
            lines.append(f"   required: {fast_failover.REQUIRED}")
    limits = setting.timing
    may_wait = limits.network_wait and any(plan.action and plan.action.cuts for plan in steps)
    more = f" and {limits.network_wait:.0f} s more after a cut" if may_wait else ""
    lines.append(
        f"timeouts: {limits.step:.0f} s per step{more}, {limits.heal:.0f} s for healing; every "
        "node heals itself if the master fails"
    )
    return lines


def interrupted(setting: Setting, snapshot: Snapshot, steps: Sequence[Planned]) -> list[str]:
    """Return a message for each node, VM and address that the drill may interrupt."""
    terms = setting.terms
    if not setting.fencing:
        stopped = ", ".join((*terms.vms, *terms.addresses)) or "no running VM"
        return [f"everything is stopped until the drill ends: {stopped}, and all storage"]
    hits_all = any(plan.step.fault == NETWORK_LOSS for plan in steps)
    nodes = set(setting.names) if hits_all else _nodes_at_risk(steps)
    lines = [f"{name} may be fenced or reboot" for name in setting.names if name in nodes]
    for vm in terms.vms:
        hosts = [host for host in snapshot.hosts(vm) if host in nodes]
        fate = "until that host is back" if vm in setting.spec.pins else "and restart elsewhere"
        lines += [f"{vm}, on {host}, may go down {fate}" for host in hosts]
    for address in terms.addresses:
        holders = [host for host in snapshot.holders(address) if host in nodes]
        lines += [f"{address}, on {host}, may move" for host in holders]
    stalls = [plan.action for plan in steps if plan.step.fault in ARRAY_FAULTS]
    if seconds := sum(map(setting.timing.patience, stalls)):
        lines.append(f"all guests wait for their disks for at least {seconds:.0f} s")
    for plan in steps:
        if plan.action and plan.action.moves and "vm" in plan.action.arguments:
            fate = "moves to another node" if plan.action.fault == "migrate" else "restarts"
            lines.append(f"{plan.action.arguments['vm']} {fate}")
    return list(dict.fromkeys(lines))


def _nodes_at_risk(steps: Sequence[Planned]) -> set[str]:
    nodes = {name for plan in steps for outcome in plan.outcomes for name in outcome.fenced}
    lost = (actions.LOST, actions.MAYBE)
    return nodes | {
        plan.action.node for plan in steps if plan.action and plan.action.effect in lost
    }


def _idle_victims(setting: Setting, snapshot: Snapshot, steps: Sequence[Planned]) -> Iterator[str]:
    """Yield a problem for each fast failover that would have no VM to start."""
    places = {vm: host for vm in setting.terms.vms for host in snapshot.hosts(vm)}
    for action in (plan.action for plan in steps if plan.step.fast_failover):
        if action and not expectations.affected(setting.spec, action, places):
            hint = f"salt-run kvmha.move_vm VM to={action.node}"
            yield f"{action.node} has no VM that can start on another host (hint: {hint})"


def _quorum_problems(setting: Setting, snapshot: Snapshot) -> Iterator[str]:
    rules = setting.rules
    double = quorum.split_brain(rules)
    if double and not (setting.terms.both and setting.fencing):
        partitions = partitions_text(double)
        yield f"with this pillar, two partitions can have quorum at once: {partitions}"
    for name, view in snapshot.each(Membership).items():
        if view.expected_votes not in (0, rules.expected):
            difference = (
                f"{name} expects {view.expected_votes} votes, but the pillar defines "
                f"{rules.expected}"
            )
            yield f"{difference}: the prediction of quorum may be wrong"


def _slow_members(snapshot: Snapshot, silent: float) -> Iterator[str]:
    for node in snapshot.nodes:
        if not node.answered and snapshot.is_member(node.name):
            yield (
                f"{node.name} is still a cluster member: it has just failed, or its minion is slow "
                f"or stopped (hint: try again with silent={3 * silent:g}, or restart the minion)"
            )


def _drift_problems(snapshot: Snapshot) -> Iterator[str]:
    for name, comparison in snapshot.each(Comparison).items():
        for part, changes in comparison.drift.items():
            yield f"{name}: {part} differs from the pillar: {'; '.join(changes)}"

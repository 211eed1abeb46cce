"""Moving VMs by constraints that expire, and cancelling their migrations."""

from __future__ import annotations

import time
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from functools import partial
from itertools import takewhile

from kvmha.core import xml_text
from kvmha.core.errors import KvmhaError, Refused
from kvmha.core.names import vm_resource
from kvmha.core.plan import DEPLOY, Action, Change, Plan
from kvmha.core.wait import eventually
from kvmha.stack.node_calls import NodeContext, acts, looks
from kvmha.stack.pacemaker import format_crm_simulate as crm_simulate
from kvmha.stack.pacemaker import pacemaker
from kvmha.stack.pacemaker.cib import document as cib
from kvmha.stack.pacemaker.cib import history
from kvmha.stack.resources import competition, placement, retries
from kvmha.stack.resources.transition import migrations as transition_migrations
from kvmha.stack.resources.transition import simulation, steering
from kvmha.stack.resources.transition.proposal import Proposal, no_worse_than
from kvmha.stack.resources.transition.transition import transition
from kvmha.stack.vm_power import folders_in
from kvmha.stack.vms.files.tasks.lock import refuse_busy, vm_locks


@looks
def plan(here: NodeContext, vms: tuple[str, ...], to: str) -> Plan:
    """Plan the move of ``vms`` to the node ``to``, with all resources that move or restart too.

    Raises Refused unless Pacemaker would take them there, and leave them there.
    """
    for vm in vms:
        if (host := here.cluster.only_host(here.vm(vm))) not in ("", to):
            hint = f"to move it, set pinned_to: {to} without prefer and avoid, then run {DEPLOY}"
            raise Refused(f"{vm} is pinned to {host}", hint=hint)
    proposal = _propose(here, vms, to, pacemaker.require_cib(here.runner))
    moving = (here.vm(vm) for vm in vms if proposal.before.get(vm_resource(vm)) != (to,))
    ended = [line for vm in moving for line in refuse_busy(here.cluster.folder_of(vm))]
    if proposal.plan:
        _refuse_return(here, proposal.new, vms, to)
    return replace(proposal.plan, impact=(*ended, *proposal.plan.impact))


@acts
def move(here: NodeContext, vms: tuple[str, ...], to: str, approved: Plan) -> Plan:
    """Move ``vms`` to the node ``to``, holding their locks so that no scheduled backup begins."""
    edit = partial(_propose, here, vms, to)
    with vm_locks(folders_in(here, approved), f"a move to {to}"):
        done = transition(here.runner, edit, no_worse_than(approved), here.tell)
    for vm in vms:
        if (hosts := done.placement[vm_resource(vm)][1]) != (to,):
            text = f"{vm} did not arrive on {to}: it runs on {', '.join(hosts) or 'no node'}"
            raise KvmhaError(text, hint=f"salt-run kvmha.explain {vm}")
    return done


def _propose(here: NodeContext, vms: tuple[str, ...], to: str, base: str) -> Proposal:
    root, targets = cib.parse(base), {vm_resource(vm): to for vm in vms}
    until = time.time() + steering.seconds(root, targets)
    proposal = simulation.propose(here.runner, base, lambda new: steering.send(new, targets, until))
    proposal = replace(proposal, subjects=tuple(targets))
    live = {action.resource for action in proposal.moves if action.verb == "migrate"}
    changes = []
    for vm, resource in zip(vms, targets, strict=True):
        why, hosts = f"salt-run kvmha.explain {vm}", proposal.before.get(resource, ())
        is_begun = steering.leftovers(root, resource)
        if not hosts and not is_begun:
            raise Refused(f"{vm} is not running", hint=why)
        if to not in proposal.after.get(resource, ()):
            raise Refused(f"Pacemaker would not run {vm} on {to}{_cause(here, vm, to)}", hint=why)
        if hosts != (to,):
            text = f"migrate live to {to}" if resource in live else f"shut down, start on {to}"
            changes.append(Change(Action.RUN, f"vm:{vm}", None, text))
        elif is_begun or (resource, to) in history.pins(root):
            changes.append(Change(Action.RUN, f"vm:{vm}", None, "end its interrupted move"))
    if not changes:
        return replace(proposal, new=base, expected=())
    competition.refuse(here.runner, base, proposal)
    return proposal.priced(changes)


def _cause(here: NodeContext, vm: str, to: str) -> str:
    if to in here.vm(vm).avoid:
        return ": its avoid in the pillar lists that node"
    node = pacemaker.status(here.runner)["nodes"].get(to, {})
    if node.get("standby"):
        return ": that node is out of service"
    return "" if node.get("online") else ": that node is offline"


def _refuse_return(here: NodeContext, steered: str, vms: tuple[str, ...], to: str) -> None:
    root = cib.parse(simulation.played(here.runner, steered))
    steering.forget(root)
    after = crm_simulate.expected(simulation.simulate(here.runner, xml_text.text_of(root)))
    for vm in vms:
        if to not in after.get(vm_resource(vm), ()):
            text = f"Pacemaker would move {vm} away from {to} again"
            hint = f"salt-run kvmha.explain {vm}"
            favoured = takewhile(lambda it: it != to, here.vm(vm).prefer)
            back = next((it for it in favoured if it in after.get(vm_resource(vm), ())), "")
            causes = "; ".join(_rules_against(here, vm, to, after))
            # A preference weighs less than a rule, and counts only with little stickiness.
            if causes := causes or (back and f"its prefer favours {back}"):
                text, hint = f"{text}: {causes}", f"change that in the pillar; see {hint}"
            raise Refused(text, hint=hint)


def _rules_against(
    here: NodeContext, vm: str, to: str, places: Mapping[str, Sequence[str]]
) -> Iterator[str]:
    """Describe the rules that ``vm`` would break on ``to``, with the others in ``places``."""
    for wish in placement.wishes(here.cluster):
        if vm in (wish.vm, wish.other):
            other = wish.other if wish.vm == vm else wish.vm
            is_beside = to in places.get(vm_resource(other), ())
            if wish.why == "together" and not is_beside and places.get(vm_resource(other)):
                yield f"placement.together keeps it with {other}"
            elif wish.why != "together" and is_beside:
                key = "its tier" if wish.why == "tier" else "placement.apart"
                yield f"{key} keeps it apart from {other}"


@looks
def plan_cancel(here: NodeContext, vms: tuple[str, ...]) -> Plan:
    """Plan to cancel the live migrations of ``vms``; notes show their progress."""
    root, changes, notes = cib.parse(pacemaker.require_cib(here.runner)), [], []
    migrations = _migrations(here, vms)
    for vm in vms:
        if not (migration := migrations.get(vm)):
            notes.append(f"{vm} is not migrating")
            continue
        if history.shuts_down(root, migration.node):
            text = f"{vm} cannot stay on {migration.node}, which is shutting down"
            raise Refused(text, hint="wait for its arrival: salt-run kvmha.watch")
        text = f"cancel its migration to {migration.target}"
        changes.append(Change(Action.RUN, f"vm:{vm}", None, text))
        notes.append(transition_migrations.describe(here.runner, migration))
    return Plan(tuple(changes), notes=tuple(notes))


@acts
def cancel(here: NodeContext, vms: tuple[str, ...]) -> Plan:
    """Cancel the live migrations of ``vms``; raise KvmhaError if one has already completed."""
    todo, first = plan_cancel(here, vms), _migrations(here, vms)

    def going_on() -> str:
        migrations = [it for it in _migrations(here, vms).values() if it.state == "migrating"]
        for migration in migrations:  # again, since the agent deletes an older request
            transition_migrations.cancel(here.runner, migration)
        return "; ".join(migration.text() for migration in migrations)

    eventually(going_on, timeout=here.cluster.deadlines.resources.total_seconds())
    status = pacemaker.status(here.runner)
    late = [
        vm for vm, item in first.items() if retries.hosts(status, item.resource) == [item.target]
    ]
    if late:
        raise KvmhaError("; ".join(f"too late: {vm} runs on {first[vm].target}" for vm in late))
    notes = (
        f"{vm} stays on {first[vm].node}" if vm in first else f"{vm} is not migrating" for vm in vms
    )
    return Plan(todo.changes, notes=tuple(notes))


def _migrations(here: NodeContext, vms: tuple[str, ...]) -> dict[str, history.Activity]:
    begun = history.under_way(cib.parse(pacemaker.require_cib(here.runner)), time.time())
    return {vm: it for vm in vms for it in begun if it.target and it.resource == vm_resource(vm)}

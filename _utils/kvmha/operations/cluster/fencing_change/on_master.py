"""The master's steps around a change of fencing."""

from __future__ import annotations

from collections.abc import Collection, Sequence
from dataclasses import replace
from typing import Any

from kvmha.core import files
from kvmha.core.errors import KvmhaError, Refused
from kvmha.core.plan import Action, Change, Disruption, Plan
from kvmha.jobs.nodes import Nodes
from kvmha.jobs.salt_adapter.master import Master
from kvmha.model.cluster import ClusterSpec
from kvmha.operations.cluster.fencing_change import on_node
from kvmha.operations.cluster.shutdown.on_master import CHANGING
from kvmha.operations.host.maintenance import on_node as maintenance_node
from kvmha.operations.plans import cluster_wide
from kvmha.operations.plans.decisions import decisions
from kvmha.operations.plans.survey import Answers
from kvmha.stack.fencing import desired_disk_change
from kvmha.stack.fencing.desired_disk_change import Disks, Method, Setups, Way
from kvmha.stack.fencing.device_test import HINT
from kvmha.stack.resources.fencing import SBD_ID
from kvmha.stack.services import desired_restarts
from kvmha.stack.services.desired_restarts import COMMAND

_BEGIN, _END = "fencing:sbd.begin", "fencing:sbd.end"


def try_devices(master: Master) -> tuple[list[str], list[str]]:
    """Try new and changed devices from all nodes; return the failures, and notes.

    Pacemaker asks a node that can use the device, and a host often cannot reach its own board. So
    it is a failure only if none of the others could fence one of the device's nodes.
    """
    pillar, cluster = master.cluster(None)
    names = master.in_service(cluster)
    answers = Nodes.of(master, pillar, cluster).ask_each(names, on_node.try_devices)
    failures: list[str] = []
    notes: list[str] = []
    for device in cluster.fencing.devices:
        errors = {node: it[device.name] for node, it in answers.items() if device.name in it}
        others = [[errors[it] for it in errors if it != target] for target in device.targets]
        is_broken = any(tried and all(tried) for tried in others)
        (failures if is_broken else notes).extend(
            f"{node} cannot use the fencing device {device.name}: {error}"
            for node, error in errors.items()
            if error and device.targets != (node,)
        )
    return [*failures, f"(hint: {HINT})"] if failures else [], notes


def setups_in(answers: Answers) -> Setups:
    """Return the setups in the nodes' answers to a plan."""
    return {node: answer.sbd_setup for node, answer in answers.items() if answer.sbd_setup}


def for_stop(cluster: ClusterSpec, setups: Setups, others: Sequence[Change]) -> list[Change]:
    """Return the change of disks if it needs a stop, or if the ``others`` cause one anyway."""
    way = desired_disk_change.choose(cluster, setups)
    is_due = way.method is not Method.NOTHING or desired_disk_change.bridge_of(setups)
    if way.method is not Method.STOP and not (is_due and cluster_wide.is_cold(others)):
        return []
    text = f"{_together(cluster)}: {way.reason or 'the cluster stops anyway'}"
    return [Change(Action.RUN, cluster_wide.SBD_DISKS, None, text, desired_restarts.STOP)]


def plan_begin(master: Master, cluster: ClusterSpec, setups: Setups) -> Plan:
    """Return what must precede the nodes' new SBD settings."""
    way = desired_disk_change.choose(cluster, setups)
    if way.method is Method.NOTHING or _is_in_place(way, setups):
        return Plan()
    if way.method is Method.STOP:
        raise Refused(f"the new SBD disks need a stop: {way.reason}", hint=COMMAND)
    if way.method is Method.REMOVE:
        return _step(_BEGIN, f"delete {SBD_ID}, since the pillar has no SBD disk")
    if out := ", ".join(master.run.out):
        raise Refused("a change of the SBD disks needs all nodes", hint=f"bring {out} back first")
    if way.method is Method.WHILE_DOWN:
        return _step(_BEGIN, _together(cluster))
    return _step(_BEGIN, f"fence through {_named(way.bridge)} until all nodes have restarted")


def foresee_end(
    master: Master, cluster: ClusterSpec, setups: Setups, restarted: Collection[str]
) -> Plan:
    """Return ``_plan_end`` as it will be once all nodes are configured, and some ``restarted``."""
    bridge = desired_disk_change.choose(cluster, setups).bridge or desired_disk_change.bridge_of(
        setups
    )
    wanted = cluster.fencing.disks
    later = {
        node: replace(
            it, written=wanted, bridge=bridge, watched=wanted if node in restarted else it.watched
        )
        for node, it in setups.items()
    }
    return _plan_end(master, cluster, later)


def _plan_end(master: Master, cluster: ClusterSpec, setups: Setups) -> Plan:
    if not (cluster.fencing.disks and (bridge := desired_disk_change.bridge_of(setups))):
        return Plan()
    if master.run.out or not desired_disk_change.is_complete(cluster, setups):
        text = f"keep {_named(bridge)} connected until all nodes have restarted: {COMMAND}"
        return Plan(notes=(text,))
    return _step(_END, f"fence through {_named(cluster.fencing.disks)}")


def plan(master: Master, *, ending: bool) -> dict[str, Any]:
    """Plan the step before the nodes' new settings, or the one ``ending`` the change."""
    _, cluster, setups = _observe(master)
    return (_plan_end if ending else plan_begin)(master, cluster, setups).to_dict()


def apply(master: Master, *, ending: bool, expect: str | None = None) -> dict[str, Any]:
    """Carry out ``plan``."""
    nodes, cluster, setups = _observe(master)
    todo = (_plan_end if ending else plan_begin)(master, cluster, setups)
    todo.refuse_stale(expect)
    running = [node for node, it in setups.items() if it.watched is not None]
    way, done = desired_disk_change.choose(cluster, setups), Plan()
    if ending:
        nodes.ask_each(running, on_node.require_watchers)
        nodes.ask(running[0], on_node.set_bridge, [])
        decisions(master.run).unreported.discard(f"cib:primitive/{SBD_ID}/param/devices")
    elif way.method is Method.BRIDGE:
        wanted = cluster.fencing.disks
        # A node accepts only disks that it knows.
        first = max(running, key=lambda it: {*way.bridge} <= {*setups[it].in_force, *wanted})
        done = nodes.ask(first, on_node.prepare_disks, list(way.bridge))
        nodes.ask_each(setups, on_node.require_slots, [it for it in way.bridge if it in wanted])
        nodes.ask(first, on_node.set_bridge, list(way.bridge))
    elif way.method is Method.REMOVE:
        if failures := try_devices(master)[0]:  # its own step is skipped if no device changes
            raise Refused("\n".join(failures))
        done = nodes.ask(running[0], on_node.remove_resource)
    elif way.method is Method.WHILE_DOWN:
        done = _switch_masked(master, nodes, cluster, list(setups))
    return Plan((*_reported(master, done).changes, *todo.changes)).to_dict()


def _switch_masked(master: Master, nodes: Nodes, cluster: ClusterSpec, names: list[str]) -> Plan:
    """Let no node start until all have switched. The record makes the rest an interrupted stop."""
    stop = {"began": master.world.now(), "addresses": [cluster_wide.SBD_DISKS]}
    master.keep(cluster, CHANGING, stop)
    try:
        nodes.ask_each(names, maintenance_node.hold)
        done = switch_stopped(master, names)
        nodes.ask_each(names, on_node.release)
    except KvmhaError as error:
        text = f"{error}\nThe change is half done. Fix the cause, then: {COMMAND}"
        raise KvmhaError(text) from None
    files.remove(master.folder_of(cluster) / CHANGING)
    return done


def switch_stopped(master: Master, names: Sequence[str]) -> Plan:
    """Give the nodes of a stopped cluster the new disks, so that it can fence from its start."""
    pillar, cluster = master.cluster(None)
    nodes = Nodes.of(master, pillar, cluster)
    headers = nodes.ask(names[0], on_node.prepare_disks, list(cluster.fencing.disks))
    done = Plan.joined([headers, *nodes.ask_each(names, on_node.switch_stopped).values()])
    return _reported(master, Plan(tuple({it.address: it for it in done.changes}.values())))


def _reported(master: Master, done: Plan) -> Plan:
    """Record changes that the plan has listed under later steps."""
    decisions(master.run).unreported.difference_update(it.address for it in done.changes)
    return done


def _observe(master: Master) -> tuple[Nodes, ClusterSpec, Setups]:
    pillar, cluster = master.cluster(None)
    nodes = Nodes.of(master, pillar, cluster)
    answers = nodes.ask_each(master.in_service(cluster), on_node.observe)
    return nodes, cluster, {node: setup for node, setup in answers.items() if setup}


def _is_in_place(way: Way, setups: Setups) -> bool:
    return way.method is Method.BRIDGE and {*way.bridge} == {*desired_disk_change.bridge_of(setups)}


def _step(address: str, text: str) -> Plan:
    return Plan((Change(Action.RUN, address, None, text, Disruption.RELOAD),))


def _together(cluster: ClusterSpec) -> str:
    return f"all nodes change to {_named(cluster.fencing.disks)} at once"


def _named(disks: Disks) -> str:
    return " and ".join(disks) or "fencing without disks"

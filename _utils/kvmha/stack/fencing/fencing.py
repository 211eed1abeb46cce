"""Reports the fencing status, and previews and tests the fencing of a node."""

from __future__ import annotations

import time
from collections.abc import Mapping
from functools import partial
from typing import Any

from kvmha.core.errors import KvmhaError
from kvmha.core.in_parallel import at_once
from kvmha.core.runner import Runner
from kvmha.core.values import SECOND
from kvmha.core.wait import eventually
from kvmha.model.cluster import ClusterSpec
from kvmha.model.fencing import LOST, RESERVATION, SBD
from kvmha.stack.fencing import fencer, sbd
from kvmha.stack.pacemaker import format_crm_simulate as crm_simulate
from kvmha.stack.pacemaker import pacemaker
from kvmha.stack.resources.fencing import for_dead_hosts
from kvmha.stack.resources.transition import consequences, simulation


def status(runner: Runner, spec: ClusterSpec) -> dict[str, Any]:
    """Report whether each node can be fenced, by which devices, and the fencing history.

    Keys: ``ok``; ``problems`` (sentences); ``devices`` {id: {registered, error}}, including those
    that are not in the pillar; ``nodes`` {node: [devices that can fence it]}; ``history`` (newest
    first, from crm_mon).
    """
    names = [node.name for node in spec.nodes]
    answers = fencer.answers(runner, names, for_dead_hosts(spec))
    devices = {
        name: {"registered": name in answers["devices"], "error": answers["devices"].get(name, "")}
        for name in dict.fromkeys((*_expected_devices(spec), *answers["devices"]))
    }
    problems = list(answers["problems"])
    if answers["nodes"]:  # there are none where Pacemaker does not run
        problems += [
            f"fencing device {name} is not registered on this node (hint: check that its resource "
            "is started)"
            for name, device in devices.items()
            if not device["registered"]
        ]
        problems += _lost_disks(spec)
    return {
        "ok": not problems,
        "problems": problems,
        "devices": devices,
        "nodes": answers["nodes"],
        "history": pacemaker.status(runner)["fencing_history"],
    }


def _lost_disks(spec: ClusterSpec) -> list[str]:
    """Return a problem if too few SBD disks are readable for fencing to work.

    The monitor operation of the SBD fencing resource does not detect this.
    """
    readers = {disk: partial(sbd.read_disk, disk) for disk in spec.fencing.disks}
    readable, errors = at_once(readers, spec.deadlines.check.total_seconds())
    if spec.fencing.level(len(readable)) != LOST:
        return []
    return [f"SBD cannot fence: cannot read {', '.join(sorted(errors))} (hint: run sbd.status)"]


def _expected_devices(spec: ClusterSpec) -> list[str]:
    names = [f"fencing-{device.name}" for device in spec.fencing.devices]
    if spec.fencing.fast_failover:
        names.insert(0, f"fencing-{RESERVATION}")
    if spec.fencing.disks:
        names.insert(0, f"fencing-{SBD}")
    return [*names, *([fencer.WATCHDOG] if spec.fencing.diskless else [])]


def preview(runner: Runner, spec: ClusterSpec, node: str, here: str) -> dict[str, Any]:
    """Simulate fencing ``node`` from the local node ``here``. Fences nothing.

    Keys: ``problems``, the reasons not to fence; ``would``, the cluster's reaction as sentences;
    ``placement`` {resource: {before, after}} for the resources that would move.
    """
    text = pacemaker.query(runner)
    if text is None:
        return {"problems": [pacemaker.NOT_RUNNING_HERE], "would": [], "placement": {}}
    problems = _objections(spec, pacemaker.status(runner), node, here)
    if problems:
        return {"problems": problems, "would": [], "placement": {}}
    root = simulation.simulate(runner, simulation.with_failed(text, node))
    expected = consequences.compare(crm_simulate.actions(root), ())
    return {
        "problems": status(runner, spec)["problems"],
        "would": list(consequences.lines(expected)),
        "placement": {
            name: {"before": list(before), "after": list(after)}
            for name, (before, after) in crm_simulate.placement(root).items()
        },
    }


def _objections(spec: ClusterSpec, observed: Mapping[str, Any], node: str, here: str) -> list[str]:
    """Return the reasons not to fence ``node`` from ``here``; all nodes must be healthy."""
    names = [member.name for member in spec.nodes]
    if node not in names:
        return [f"unknown node {node!r} (known nodes: {', '.join(names)})"]
    if node == here:
        return [f"{node} cannot fence itself: run this on another node"]
    problems = [] if observed["quorate"] else ["the cluster has no quorum"]
    for name in names:
        flags = observed["nodes"].get(name, {})
        bad = [flag for flag in ("unclean", "pending", "maintenance") if flags.get(flag)]
        if bad or not flags.get("online"):
            problems.append(f"{name} is {bad[0] if bad else 'offline'}")
    return problems


def test(runner: Runner, spec: ClusterSpec, node: str, here: str) -> dict[str, Any]:
    """Fence ``node``; return the seconds until fencing was confirmed and until the node rejoined.

    The caller must obtain the user's consent. Raises KvmhaError if ``preview`` finds problems or
    the cluster does not record the fencing, and TimedOut if the node is not back within
    ``deadlines.failover``.
    """
    before = preview(runner, spec, node, here)
    if before["problems"]:
        lines = "\n".join(f"  {line}" for line in before["problems"])
        raise KvmhaError(f"{node} was not fenced:\n{lines}", hint="fix these problems first")
    known = len(_events(pacemaker.status(runner), node))
    began = time.monotonic()
    fencer.fence(runner, node, spec.deadlines.failover // SECOND)
    fenced = time.monotonic()
    events = _events(pacemaker.status(runner), node)
    if len(events) <= known:
        raise KvmhaError(f"{node} was fenced, but the cluster has no record of it")
    eventually(lambda: _away(runner, node), timeout=spec.deadlines.failover.total_seconds())
    return {
        "node": node,
        "fenced": round(fenced - began, 1),
        "back": round(time.monotonic() - began, 1),
        "record": events[0],
        "would": before["would"],
    }


def _events(observed: Mapping[str, Any], node: str) -> list[dict[str, str]]:
    """Return the successful fencings of ``node``, newest first."""
    return [
        event
        for event in observed["fencing_history"]
        if event.get("target") == node and event.get("status") == "success"
    ]


def _away(runner: Runner, node: str) -> str:
    flags = pacemaker.status(runner)["nodes"].get(node, {})
    back = flags.get("online") and not flags.get("pending") and not flags.get("unclean")
    return "" if back else f"{node} is not online yet"

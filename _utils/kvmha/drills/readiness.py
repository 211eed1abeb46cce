"""Is this cluster fit for a drill? What runs is judged, not what the pillar or a file promises.

A drill on a cluster that cannot fence, or where one vote alone has quorum, does the damage that
it is meant to rule out. Pure: ``kvmha.drills.system_readiness`` looks, on each node.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import replace
from typing import Any

from kvmha.core.values import duration
from kvmha.corosync import desired as corosync_desired
from kvmha.corosync.quorum import rules_of
from kvmha.drills import readiness_cib
from kvmha.fencing.desired_sbd import header
from kvmha.spec import timeouts
from kvmha.spec.cluster import ClusterSpec

Answers = Mapping[str, "Mapping[str, Any] | None"]
_WATCHDOG_LEAST = 5  # seconds; sbd(8): below, slow storage fences healthy nodes


def problems(spec: ClusterSpec, answers: Answers) -> list[str]:
    """Return everything that speaks against a drill, as sentences, each once; none is fit.

    ``answers`` are node -> what ``kvmha_observe.readiness`` returned there, None for silence.
    Judged are membership (``two_node``, expected votes), fencing (a device for every node, the
    timeouts that SBD's disks carry and what follows from them) and the CIB (fencing, quorum
    policy, maintenance, what a VM must start after and run with).
    """
    reasons: list[str] = []
    for node in spec.nodes:
        answer = answers.get(node.name)
        if answer is None or "error" in answer:
            reasons.append(f"{node.name}: {answer['error'] if answer else 'does not respond'}")
            continue
        lines = [*answer["errors"].values(), *_membership(spec, answer), *_sbd(spec, answer)]
        reasons += [f"{node.name}: {line}" for line in lines]
    given = [answer for answer in answers.values() if answer and "error" not in answer]
    reasons += [line for answer in given for line in answer["fencing"]]
    actual = _with_timeouts_in_force(spec, given)
    for text in dict.fromkeys(answer["cib"] for answer in given if answer["cib"]):
        reasons += readiness_cib.problems(actual, text)
    return list(dict.fromkeys(reasons))


# --- membership --------------------------------------------------------------------------------


def _membership(spec: ClusterSpec, answer: Mapping[str, Any]) -> Iterator[str]:
    cmap = answer["cmap"]
    if not cmap:
        yield "corosync is not running (hint: run journalctl -b -u corosync on the node)"
        return
    built = corosync_desired.build(spec)
    quorum = next(iter(built.sections("quorum")), None)
    desired = quorum is not None and quorum.get("two_node") == "1"
    runs = cmap.get("runtime.votequorum.two_node", "0") == "1"
    configured = answer["conf"].get("two_node", "0") == "1"
    if runs and not desired:
        yield (
            f"corosync runs with two_node, but the cluster has {len(spec.nodes)} nodes: a single "
            "vote gives quorum (hint: apply corosync.managed to remove it from corosync.conf)"
        )
    if desired and not runs:
        yield "corosync runs without two_node: losing one node stops both (hint: reload corosync)"
    if runs != configured:
        yield (
            f"corosync runs {'with' if runs else 'without'} two_node, but corosync.conf "
            f"{'enables' if configured else 'disables'} it (hint: corosync-cfgtool -R)"
        )
    yield from _votes(spec, cmap)


def _votes(spec: ClusterSpec, cmap: Mapping[str, str]) -> Iterator[str]:
    """``ev_barrier`` is what votequorum expects now; ``allow_downscale`` may lower it."""
    expected = int(cmap.get("runtime.votequorum.ev_barrier", 0))
    quorum = spec.corosync.quorum
    desired = rules_of(spec).expected
    if expected < desired and not quorum.allow_downscale:
        yield (
            f"corosync expects {expected} votes, but the cluster has {desired}: two partitions "
            "could have quorum (hint: check corosync.quorum.expected_votes, then apply "
            "corosync.managed)"
        )
    elif expected > desired:
        yield (
            f"corosync expects {expected} votes, but the cluster has {desired}: quorum is lost "
            "too early (hint: if a node was removed, apply corosync.managed)"
        )


# --- SBD ---------------------------------------------------------------------------------------


def _sbd(spec: ClusterSpec, answer: Mapping[str, Any]) -> Iterator[str]:
    if spec.fencing.sbd is None:
        return
    settings = answer["settings"]
    for disk in spec.fencing.disks:
        yield from _disk(spec, disk, answer["disks"].get(disk, {"error": f"{disk} was not found"}))
    if spec.fencing.diskless:
        yield from _watchdog_problems(
            spec, int(settings.get("SBD_WATCHDOG_TIMEOUT") or 5), "SBD configuration"
        )
    listed = {path.strip() for path in settings.get("SBD_DEVICE", "").split(";") if path.strip()}
    if listed != set(spec.fencing.disks):
        desired = ", ".join(spec.fencing.disks) or "none"
        configured = ", ".join(sorted(listed)) or "none"
        yield (
            f"sbd is configured with the disks {configured}, but the pillar lists {desired} "
            "(hint: sbd.managed)"
        )
    delay, least = settings.get("SBD_DELAY_START", "no"), timeouts.derive(spec).delay_start
    short = delay.isdigit() and 1 < int(delay) < least // 1000
    if short or delay in ("no", "false", "off", "0", ""):
        yield (
            f"SBD_DELAY_START is {delay or 'unset'}, less than {duration(least)}: a node that"
            " boots fast joins while it is still being fenced (hint: sbd.managed)"
        )


def _disk(spec: ClusterSpec, disk: str, observed: Mapping[str, Any]) -> Iterator[str]:
    if observed.get("error"):
        yield str(observed["error"])
        return
    watchdog, msgwait = int(observed["watchdog"]), int(observed["msgwait"])
    yield from _watchdog_problems(spec, watchdog, disk)
    if msgwait < 2 * watchdog:
        yield (
            f"{disk}: msgwait {msgwait}s is less than 2 * watchdog {watchdog}s: a node is "
            "considered fenced before its watchdog has fired (hint: set consent.overwrite, then "
            "apply sbd.initialized)"
        )
    desired = header(spec)
    if 2 * watchdog <= msgwait < desired.msgwait:
        yield f"{disk}: msgwait {msgwait}s is shorter than the pillar's {desired.msgwait}s"


def _watchdog_problems(spec: ClusterSpec, watchdog: int, where: str) -> Iterator[str]:
    desired = header(spec).watchdog
    if watchdog < max(desired, _WATCHDOG_LEAST):
        yield (
            f"{where}: the watchdog fires after {watchdog}s, expected at least "
            f"{max(desired, _WATCHDOG_LEAST)}s: slow storage would fence a healthy node"
        )


def _with_timeouts_in_force(spec: ClusterSpec, given: list[Mapping[str, Any]]) -> ClusterSpec:
    """Return ``spec`` with the timeouts that are in force, for what follows from them.

    Those of the slowest node and disk: fencing has to wait for them.
    """
    tokens = [int(answer["cmap"].get("totem.token", 0)) for answer in given]
    corosync = replace(spec.corosync, token=max([spec.corosync.token, *tokens]))
    sbd = spec.fencing.sbd
    if sbd is None:
        return replace(spec, corosync=corosync)
    disks = [disk for answer in given for disk in answer["disks"].values()]
    waits = [
        max(int(disk["watchdog"]), -(-int(disk["msgwait"]) // 2)) * 1000
        for disk in disks
        if not disk.get("error")
    ]
    slow = replace(sbd, watchdog_timeout=max([sbd.watchdog_timeout, *waits]))
    return replace(spec, corosync=corosync, fencing=replace(spec.fencing, sbd=slow))

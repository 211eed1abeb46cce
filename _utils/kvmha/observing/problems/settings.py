"""Finds active settings that would make a failure of a node or disk harmful.

The cluster's status lists such settings, and failure drills refuse to run while there are any.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import replace
from datetime import timedelta

from kvmha.core.errors import Problem
from kvmha.core.values import (
    MILLISECOND,
    SECOND,
    ZERO,
    duration,
    parse_duration,
    span,
)
from kvmha.model import timeouts
from kvmha.model.cluster import ClusterSpec
from kvmha.observing.facts.aspects import CibSettings, CorosyncSettings, SbdDisks, Settings
from kvmha.observing.facts.snapshot import Snapshot
from kvmha.stack.corosync import desired as corosync_desired
from kvmha.stack.corosync.quorum import rules_of
from kvmha.stack.fencing.desired_sbd import header
from kvmha.stack.pacemaker.cib.document import SBD_BRIDGE

_UNSAFE = "SETTING_UNSAFE"
_FIX = "pacemaker.configured"
_WATCHDOG_LEAST = 5  # seconds; sbd(8): below, slow storage fences healthy nodes


def unsafe(spec: ClusterSpec, snapshot: Snapshot) -> Iterator[Problem]:
    """Report unsafe settings of corosync, SBD and Pacemaker on the nodes that have responded."""
    yield from _network_work(snapshot)
    disks = snapshot.each(SbdDisks)
    for node, settings in snapshot.each(Settings).items():
        lines = [*_membership(spec, it)] if (it := settings.corosync_settings) else []
        if spec.fencing.sbd and settings.sbd_settings is not None:
            for disk, times in disks[node].sbd_timeouts.items() if node in disks else ():
                lines += _disk(spec, disk, *times)
            lines += _sbd(spec, settings.sbd_settings)
        yield from (Problem(node, line, code=_UNSAFE) for line in lines)
        if cib := settings.cib_settings:
            actual = _with_timeouts_in_force(spec, snapshot)
            lines = [*_properties(actual, cib.properties), *_constraints(cib)]
            yield from (Problem("", line, code=_UNSAFE) for line in lines)


def _network_work(snapshot: Snapshot) -> Iterator[Problem]:
    running = {node: it.corosync_settings for node, it in snapshot.each(Settings).items()}
    if any(it and it.network_work for it in running.values()):
        minutes = min(it.network_work_minutes for it in running.values() if it and it.network_work)
        text = f"network work is announced for {minutes} min"
        text += ", so a host that is cut off is fenced late"
        if lacking := ", ".join(node for node, it in running.items() if it and not it.network_work):
            text += f"; not announced on {lacking}"
        hint = "when the work is done: salt-run kvmha.network_work end=True"
        yield Problem("", text, hint, "NETWORK_WORK")
    for node, it in running.items():
        if it and it.unanswered_pings:
            names = ", ".join(it.unanswered_pings)
            text = f"gets no response to pings from {names}, so a loss of the network resets hosts"
            hint = "allow ICMP echo between the hosts' cluster addresses"
            yield Problem(node, text, hint, "PINGS_DROPPED")


def _membership(spec: ClusterSpec, corosync: CorosyncSettings) -> Iterator[str]:
    built = corosync_desired.build(spec)
    quorum = next(iter(built.sections("quorum")), None)
    desired = quorum is not None and quorum.get("two_node") == "1"
    runs, configured = corosync.two_node, corosync.two_node_in_file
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
    yield from _votes(spec, corosync.expected_votes)


def _votes(spec: ClusterSpec, expected: int) -> Iterator[str]:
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


def _sbd(spec: ClusterSpec, settings: Mapping[str, str]) -> Iterator[str]:
    if spec.fencing.diskless:
        seconds = (_time(settings.get("SBD_WATCHDOG_TIMEOUT") or "5") or ZERO) // SECOND
        yield from _watchdog_problems(spec, seconds, "SBD configuration")
    listed = {path.strip() for path in settings.get("SBD_DEVICE", "").split(";") if path.strip()}
    if listed != set(spec.fencing.disks):
        desired = ", ".join(spec.fencing.disks) or "none"
        configured = ", ".join(sorted(listed)) or "none"
        yield (
            f"sbd is configured with the disks {configured}, but the pillar lists {desired} "
            "(hint: sbd.managed)"
        )
    delay, least = settings.get("SBD_DELAY_START", "no"), timeouts.derive(spec).delay_start
    short = delay.isdecimal() and 1 < int(delay) < least // SECOND
    if short or delay in ("no", "false", "off", "0", ""):
        yield (
            f"SBD_DELAY_START is {delay or 'unset'}, less than {duration(least)}: a node that"
            " boots fast joins while it is still being fenced (hint: sbd.managed)"
        )


def _disk(spec: ClusterSpec, disk: str, watchdog: int, msgwait: int) -> Iterator[str]:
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


def _with_timeouts_in_force(spec: ClusterSpec, snapshot: Snapshot) -> ClusterSpec:
    """Return ``spec`` with its token and SBD watchdog timeouts raised to the longest ones in use.

    The values come from the running nodes and the SBD disks. The longest ones count, because
    fencing must wait for the slowest node and disk.
    """
    running = (it.corosync_settings for it in snapshot.each(Settings).values())
    tokens = [span(it.token, MILLISECOND) for it in running if it]
    corosync = replace(spec.corosync, token=max([spec.corosync.token, *tokens]))
    sbd = spec.fencing.sbd
    if sbd is None:
        return replace(spec, corosync=corosync)
    waits = [
        span(max(watchdog, -(-msgwait // 2)), SECOND)
        for disks in snapshot.each(SbdDisks).values()
        for watchdog, msgwait in disks.sbd_timeouts.values()
    ]
    slow = replace(sbd, watchdog_timeout=max([sbd.watchdog_timeout, *waits]))
    return replace(spec, corosync=corosync, fencing=replace(spec.fencing, sbd=slow))


def _properties(spec: ClusterSpec, properties: Mapping[str, str]) -> Iterator[str]:
    least, name = timeouts.derive(spec), "stonith-watchdog-timeout"
    yield from _check_minimum(properties, "stonith-timeout", least.stonith_timeout, default="60s")
    if bridge := properties.get(SBD_BRIDGE):
        yield (
            f"a change of the SBD disks is unfinished: fencing needs {bridge.replace(';', ' and ')}"
            " (hint: salt-run kvmha.deploy allow=cluster_stop)"
        )
    if spec.fencing.diskless and properties.get(name) != "-1":
        yield from _check_minimum(properties, name, least.watchdog_fencing, default="0")
    elif not spec.fencing.diskless and _time(properties.get(name, "0")) != ZERO:
        yield (
            f"{name} is {properties[name]} although fencing devices exist: a node is considered "
            "down without having been fenced"
        )
    if (policy := properties.get("no-quorum-policy", "").lower()) == "ignore":
        yield (
            f"no-quorum-policy is {policy}: a partition without quorum keeps running resources "
            f"(hint: use freeze or stop; {_FIX})"
        )


def _constraints(cib: CibSettings) -> Iterator[str]:
    for kind, resource, base in cib.lacking:
        if kind == "resource":
            yield f"{resource} depends on {base}, which is not in the CIB (hint: {_FIX})"
        else:
            relation = "starts after" if kind == "order" else "runs with"
            yield f"no {kind} constraint ensures that {resource} {relation} {base} (hint: {_FIX})"


def _check_minimum(
    properties: Mapping[str, str], name: str, least: timedelta, *, default: str
) -> Iterator[str]:
    value = properties.get(name, default)
    if (_time(value) or ZERO) < least:
        observed = value if name in properties else f"unset, so {default}"
        yield f"{name} is {observed}, less than the {duration(least)} that fencing takes here"


def _time(value: str) -> timedelta | None:
    try:
        return parse_duration(value, unit="s")
    except ValueError:
        return None

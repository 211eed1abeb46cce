"""The requirements of a drill step with ``fast_failover``, and their evidence. See ADR 111.

Polls are seconds apart, so the times come from the hosts: the death from the clock of the host that
dies, and the start from Pacemaker's log on the DC. Pacemaker's fencing history names no device, and
its operation history has whole seconds.
"""

from __future__ import annotations

import math
import re
from collections.abc import Collection, Iterable, Iterator, Sequence
from dataclasses import replace
from datetime import datetime

from kvmha.core.names import vm_resource
from kvmha.core.values import timestamp
from kvmha.model.cluster import ClusterSpec
from kvmha.model.drills import SUDDEN_DEATHS, Drill
from kvmha.model.fencing import RESERVATION
from kvmha.operations.drills.record import Takeover
from kvmha.stack.fencing import desired_fast_failover, format_tools

LIMIT = 10.0  # seconds from the death until the first start is issued
DEVICE = f"fencing-{RESERVATION}"
REQUIRED = f"{DEVICE} fences the host, and its first VM starts elsewhere within {LIMIT:.0f} s"
JOURNAL = "journalctl -u kvmha-network-wait"
_RELEVANT = re.compile("Initiating start| returned")  # the whole log can have 100 MB
_START = re.compile(
    r"(?P<second>\w{3} +\d+ \d\d:\d\d:\d\d)(?P<fraction>\.\d+)? .*"
    r"Initiating start operation (?P<resource>\S+)_start_0 (?:locally )?on (?P<host>\S+)"
)


def lacking(spec: ClusterSpec, drill: Drill) -> list[str]:
    """Return the reasons in the pillar why ``drill`` cannot have the fast failover it requires."""
    faults = {step.fault for step in drill.steps if step.fast_failover}
    if not faults:
        return []
    if drill.fencing == "off" or not faults.issubset(SUDDEN_DEATHS):
        hint = "correct the drill in the pillar"
        return [f"fast_failover needs fencing, and the fault crash or power_off (hint: {hint})"]
    if not spec.fencing.fast_failover:
        hint = "set it to true, then salt-run kvmha.deploy"
        return [f"requires fencing.fast_failover, but that is false (hint: {hint})"]
    if why := desired_fast_failover.obstacle(spec):
        hint = "change that in the pillar, or run the drill power_off"
        return [f"requires fencing by reservations, but {why} (hint: {hint})"]
    return []


def unmet(takeover: Takeover) -> list[str]:
    """Return the requirements that ``takeover`` does not meet, each with a next step."""
    problems = []
    if takeover.devices != (DEVICE,):
        hint = f"on the other nodes: {JOURNAL}"
        problems.append(f"required: fencing by {DEVICE} alone (hint: {hint})")
    if not takeover.vm or takeover.seconds > LIMIT:
        hint = "on the other nodes: journalctl -u corosync -u pacemaker; also compare the clocks"
        problems.append(f"required: a start within {LIMIT:.0f} s (hint: {hint})")
    return problems


def logged(log: Iterable[str], node: str, vms: Collection[str], death: float) -> Takeover:
    """Return the fencings of ``node`` and the first start of ``vms`` in one host's Pacemaker log.

    Only lines after ``death``, in seconds since 1970, count.
    """
    lines = list(filter(_RELEVANT.search, log))
    now = datetime.fromtimestamp(death)
    devices = {
        str(event["device"])
        for event in format_tools.events(lines, now)
        if event["ok"] and event["target"] == node and float(event["time"]) >= math.floor(death)
    }
    names = {vm_resource(vm): vm for vm in vms}
    starts = [
        Takeover(node, (), names[resource], host, round(time - death, 1))
        for time, resource, host in _starts(lines, now)
        if resource in names and host != node and time >= death
    ]
    return merged(node, [Takeover(node, tuple(devices)), *starts])


def merged(node: str, parts: Sequence[Takeover]) -> Takeover:
    """Return all devices of ``parts``, and their earliest start."""
    starts = (part for part in parts if part.vm)
    first = min(starts, key=lambda part: part.seconds, default=Takeover(node))
    return replace(first, devices=tuple(sorted({it for part in parts for it in part.devices})))


def _starts(lines: Iterable[str], now: datetime) -> Iterator[tuple[float, str, str]]:
    """Yield the time, resource and host of each start. The log has local time without a year."""
    for match in filter(None, map(_START.match, lines)):
        years = (now.year - 1, now.year, now.year + 1)
        times = filter(None, (timestamp(f"{match['second']} {year}") for year in years))
        second = min(times, key=lambda time: abs(time - now.timestamp()), default=0.0)
        # Without milliseconds, the end of the second counts: a start never looks faster.
        yield second + float(match["fraction"] or 1), match["resource"], match["host"]

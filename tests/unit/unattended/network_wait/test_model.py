"""A model of hosts, links, SBD disks and timers, explored exhaustively.

The decision is the service's own; corosync, sbd and the service's loop are modelled. Time passes
in ticks, for all hosts alike. Before each tick, a host may lose its power, its disks or its
service, twice in all, and the network may change twice. Work is announced in half of the histories.
"""

from __future__ import annotations

from typing import NamedTuple

import pytest

from kvmha.unattended.network_wait.decision import Report, decide

# In ticks. msgwait is twice the watchdog's timeout, and a long wait outlasts a whole fencing.
TOKEN, CONSENSUS, WATCHDOG, MSGWAIT, LONG = 2, 1, 2, 4, 7
FAULTS = ("has_power", "has_disks", "has_service")
# The switch of each host; the gateway is on switch 0.
NETWORKS = {
    2: [(0, 0), (0, 1), (1, 0), (1, 2)],
    3: [(0, 0, 0), (1, 0, 0), (0, 1, 0), (0, 0, 1), (1, 2, 3)],
}


class Host(NamedTuple):
    members: frozenset[int]
    has_power: bool = True
    has_disks: bool = True
    has_service: bool = True
    is_long: bool = False
    is_guarded: bool = False
    silence: int = 0  # ticks without the token
    waits: int = 0  # ticks until the consensus timeout expires
    unfed: int = 0  # ticks since sbd has fed the watchdog
    fenced_in: int = 0  # ticks until the others count it as fenced, once its slot has the message


OFF = Host(frozenset(), has_power=False)


class World(NamedTuple):
    hosts: tuple[Host, ...]
    network: tuple[int, ...]
    is_announced: bool
    faults: int = 2
    changes: int = 2


class RunsTwiceError(Exception):
    """A host counts as fenced while it runs."""


def pinged(world, me):
    on_my_switch = (n for n, switch in enumerate(world.network) if switch == world.network[me])
    return frozenset(n for n in on_my_switch if world.hosts[n].has_power) & world.hosts[me].members


def agreeing(world, me):
    """DLM ends the corosync of a host that returns after it was dropped."""
    return frozenset(n for n in pinged(world, me) if me in world.hosts[n].members)


def report(world, me):
    members = world.hosts[me].members
    reaches_witness = len(world.hosts) == 2 and world.network[me] == 0
    majority = 2 * len(pinged(world, me)) > len(members)
    return Report(majority, reaches_witness, is_announced=world.is_announced)


def service(world, me, broken):
    host = world.hosts[me]
    if not host.has_power or not host.has_service:
        return host
    if silent := host.members - pinged(world, me):
        reports = {
            str(n): report(world, n)
            for n in host.members - {me}
            if (it := world.hosts[n]).has_power and it.has_disks and it.has_service
            if it.members != pinged(world, n)
        }
        own, names = report(world, me), [str(n) for n in silent]
        if decide(own, names, reports if host.has_disks else None).wait:
            return host._replace(is_long=True, is_guarded=broken != "no guard")
    keeps_guard = host.is_guarded and host.silence > 0 and broken != "early release"
    return host._replace(is_long=False, is_guarded=keeps_guard)


def corosync(world, me):
    """The timeout is read when the token is lost. The first host to give up decides for all."""
    host, group = world.hosts[me], agreeing(world, me)
    if group == host.members:
        return host._replace(silence=0, waits=0)
    if any(world.hosts[n].waits == 1 for n in group):
        return host._replace(members=group, silence=0, waits=0)
    if host.waits:
        return host._replace(waits=host.waits - 1)
    if host.silence + 1 < TOKEN:
        return host._replace(silence=host.silence + 1)
    return host._replace(silence=TOKEN, waits=LONG if host.is_long else CONSENSUS)


def sbd(world, me):
    """Pacemaker fences with quorum. sbd needs no disks while the host has a majority."""
    host, count = world.hosts[me], len(world.hosts)
    if not host.has_power:
        return OFF
    if host.fenced_in == 1:
        raise RunsTwiceError(world)
    trusts_quorum = 2 * len(host.members) > count and not host.is_guarded
    unfed = 0 if host.has_disks or trusts_quorum else host.unfed + 1
    if unfed > WATCHDOG or (host.fenced_in and host.has_disks):
        return OFF
    is_fenced = any(
        it.has_disks and it.members and me not in it.members and 2 * len(it.members) >= count
        for it in world.hosts
    )
    fenced_in = host.fenced_in - 1 if host.fenced_in else MSGWAIT * is_fenced
    return host._replace(unfed=unfed, fenced_in=fenced_in)


def tick(world, broken=""):
    for part in (lambda world, me: service(world, me, broken), corosync, sbd):
        world = world._replace(hosts=tuple(part(world, me) for me in range(len(world.hosts))))
    return world


def events(world):
    if world.changes:
        for network in NETWORKS[len(world.hosts)]:
            yield world._replace(network=network, changes=world.changes - 1)
    for me, host in enumerate(world.hosts if world.faults else ()):
        for fault in FAULTS if host.has_power else ():
            hit = OFF if fault == "has_power" else host._replace(**{fault: False})
            hosts = (*world.hosts[:me], hit, *world.hosts[me + 1 :])
            yield world._replace(hosts=hosts, faults=world.faults - 1)


def healthy(count, is_announced=False):
    return World((Host(frozenset(range(count))),) * count, (0,) * count, is_announced)


def explore(count, broken=""):
    """Return the number of states; raises RunsTwiceError."""
    waiting = [healthy(count, is_announced) for is_announced in (False, True)]
    seen = set(waiting)
    while waiting:
        world = waiting.pop()
        new = {tick(world, broken), *events(world)} - seen
        seen |= new
        waiting += new
    return len(seen)


def after(world, *periods):
    for network, ticks in periods:
        world = world._replace(network=network)
        for _ in range(ticks):
            world = tick(world)
    return world


@pytest.mark.parametrize("count", [2, 3])
def test_no_host_counts_as_fenced_while_it_runs(count):
    print(f"{explore(count)} states")


@pytest.mark.parametrize(
    ("count", "broken"), [(2, "no guard"), (3, "no guard"), (3, "early release")]
)
def test_the_search_finds_a_broken_rule(count, broken):
    with pytest.raises(RunsTwiceError):
        explore(count, broken)


@pytest.mark.parametrize("count", [2, 3])
def test_a_short_outage_costs_no_host(count):
    whole, *_, lost = NETWORKS[count]
    assert after(healthy(count), (lost, LONG), (whole, LONG)) == healthy(count)


def test_a_host_that_is_cut_off_alone_is_fenced_without_a_wait():
    world = after(healthy(3), ((1, 0, 0), TOKEN + CONSENSUS + 1))
    assert [host.has_power for host in world.hosts] == [False, True, True]

"""A model of the timers of the fast failover (ADR 111), explored exhaustively.

The verdict and the short consensus timeout are the product's own; corosync, sbd and the service's
loop are modelled. Time passes in seconds, for all hosts alike. Before each second, a fault may
begin, twice in all, and each fault may end. ``test_model.py`` has the steps of a fencing. Here it
takes no time, and SBD's ``msgwait`` runs in any case, since each step may fail.

Without its disks, sbd feeds the watchdog while the host reports a majority. The model assumes that
it does not after a freeze, which the service's guard sees to. The long wait for a lost network has
a model of its own.
"""

from __future__ import annotations

import functools
from types import SimpleNamespace
from typing import NamedTuple

import pytest

from kvmha.core.values import SECOND, ZERO
from kvmha.stack.corosync.desired_network_wait import short_consensus
from kvmha.unattended.network_wait.decision import Report
from kvmha.unattended.network_wait.fast_failover import deaths
from kvmha.unattended.network_wait.reports import Sector, View

# In seconds. sbd needs NOTICE to learn that the quorum is lost. No counter goes beyond LONG_AGO.
TOKEN, WATCHDOG, MSGWAIT, NOTICE, LONG_AGO = 4, 5, 10, 2, 5
FAULTS = {
    "power": {"has_power": False},
    "freeze": {"is_awake": False, "has_frozen": True},
    "network": {"has_network": False},
    "SAN": {"has_san": False},
    "network and SAN": {"has_network": False, "has_san": False},
    "frozen service": {"has_service": False},
    "killed service": {"has_service": False, "was_ready": False},
}
OUTAGE = "network and SAN of all hosts"
DEADLY = ("power", "freeze", "network and SAN")

TOO_SOON = "a host is fenced sooner than without the fast failover"
GUESTS_RUN = "a host counts as fenced before it has halted its guests"
NOT_RESET = "msgwait ends before the host is reset"


class Host(NamedTuple):
    members: frozenset[int]
    no_pings: tuple[int, ...]  # by host: seconds since it has answered this one
    has_power: bool = True
    is_awake: bool = True
    has_network: bool = True
    has_san: bool = True
    has_service: bool = True
    has_frozen: bool = False
    was_ready: bool = True  # as far as the service's process knows
    no_reports: int = 0  # seconds since it has written a report
    steady: int = LONG_AGO  # seconds for which it has exchanged reports
    running: int = 2  # seconds for which its service has run
    dead: frozenset[int] = frozenset()
    is_short: bool = False
    is_halted: bool = False
    silence: int = 0  # seconds without the token
    waits: int = 0  # seconds until the consensus timeout expires
    hurries: bool = False  # that timeout is the short one
    alone: int = 0  # seconds without a majority
    unfed: int = 0  # seconds since sbd has fed the watchdog
    fenced_in: int = 0  # seconds until msgwait ends


class World(NamedTuple):
    hosts: tuple[Host, ...]
    faults: int = 2
    may_hurry: bool = False  # there was a deadly fault, or a second one


class Rules(NamedTuple):
    consensus: int
    broken: str = ""


class ViolationError(Exception):
    """An invariant does not hold."""


def switched_off(host):
    return Host(frozenset(), (), has_power=False, no_reports=host.no_reports)


def answers(host):
    return host.has_power and host.is_awake and host.has_network


def pinged(hosts, me):
    reached = (n for n in hosts[me].members if hosts[me].has_network and answers(hosts[n]))
    return frozenset((me, *reached))


@functools.cache
def short_timeout(rules):
    if rules.broken == "the short timeout leaves time for the watchdog":
        return 1
    seconds = {"token": TOKEN, "consensus": rules.consensus, "watchdog": WATCHDOG}
    times = {name: value * SECOND for name, value in seconds.items()}
    times |= {"msgwait": MSGWAIT * SECOND, "sync_timeout": ZERO}
    return short_consensus(SimpleNamespace(**times)) // SECOND


@functools.cache
def is_dead(no_pings, no_reports, steady, broken):
    if broken == "the reports end too":
        no_reports = no_pings
    elif broken == "pings and reports end together":
        no_pings = no_reports = min(no_pings, no_reports)
    steady_since = -steady if broken != "the own reports were steady" else -2 * LONG_AGO
    view = View("sbd", 0.0, steady_since, {0: Sector(0, 1, Report(), before=-no_reports)})
    return max(no_pings, no_reports) < LONG_AGO and deaths.is_dead([view], 0, -no_pings)


def counted(hosts, me, _rules):
    host = hosts[me]
    is_running = host.has_power and host.is_awake and host.has_service
    reports = is_running and host.has_san
    return host._replace(
        no_pings=tuple(
            0 if n == me or (answers(host) and answers(hosts[n])) else min(seconds + 1, LONG_AGO)
            for n, seconds in enumerate(host.no_pings)
        ),
        no_reports=0 if reports else min(host.no_reports + 1, LONG_AGO),
        steady=min(host.steady + 1, LONG_AGO) if reports else 0,
        running=min(host.running + 1, 2) if is_running else 0,
        was_ready=host.was_ready or reports,
    )


def service(hosts, me, rules):
    host = hosts[me]
    if not host.running:
        return host
    heard = pinged(hosts, me)
    silent, hears_majority = host.members - heard, 2 * len(heard) > len(host.members)
    dead = {n for n in host.dead if hosts[n].no_reports and n not in heard}
    if host.steady and (hears_majority or len(host.members) == 2):
        for n in silent:
            if is_dead(host.no_pings[n], hosts[n].no_reports, host.steady, rules.broken):
                dead.add(n)
    is_cut_off = not hears_majority and host.no_reports >= deaths.SILENCE
    is_aware = host.was_ready or rules.broken != "a restarted service halts too"
    halts = is_cut_off and is_aware and rules.broken != "a host that is cut off halts its guests"
    return host._replace(
        dead=frozenset(dead),
        is_short=bool(silent and host.steady) and silent <= dead,
        is_halted=halts or (host.is_halted and (not host.steady or host.fenced_in > 0)),
    )


def corosync(hosts, me, rules):
    """The timeout is read when the token is lost: a second early on a host that has a network."""
    host = hosts[me]
    if not host.has_power or not host.is_awake:
        return host._replace(silence=min(host.silence + 1, TOKEN))
    group = frozenset(n for n in pinged(hosts, me) if me in hosts[n].members)
    if group == host.members or any(hosts[n].waits == 1 for n in group):
        return host._replace(members=group, silence=0, waits=0, hurries=False)
    if host.waits:
        return host._replace(waits=host.waits - 1)
    if host.silence + 1 < TOKEN - host.has_network:
        return host._replace(silence=host.silence + 1)
    waits = short_timeout(rules) if host.is_short else rules.consensus
    return host._replace(silence=TOKEN, waits=waits, hurries=host.is_short)


def sbd(hosts, me, rules):
    host, count = hosts[me], len(hosts)
    if not host.has_power:
        return switched_off(host)
    alone = 0 if 2 * len(host.members) > count else min(host.alone + 1, NOTICE + 1)
    is_stale = host.has_frozen and rules.broken != "sbd needs its disks after a freeze"
    is_fed = host.is_awake and (host.has_san or (alone <= NOTICE and not is_stale))
    unfed = 0 if is_fed else host.unfed + 1
    if unfed >= WATCHDOG or (host.fenced_in and host.has_san and host.is_awake):
        return switched_off(host)
    if host.fenced_in == 1:
        raise ViolationError(NOT_RESET)
    fenced_in = host.fenced_in - 1 if host.fenced_in else MSGWAIT * bool(fencers(hosts, me))
    for fencer in fencers(hosts, me) if fenced_in == MSGWAIT else ():
        if me in fencer.dead and fencer.steady:
            require_halted(host, fencer.no_pings[me])
    return host._replace(alone=alone, unfed=unfed, fenced_in=fenced_in)


def fencers(hosts, victim):
    quorate = (it for it in hosts if 2 * len(it.members) >= len(hosts))
    return [it for it in quorate if victim not in it.members and it.has_san and it.is_awake]


def require_halted(host, no_pings):
    """The exception is a service that stops running about when the network is lost."""
    is_together = abs(no_pings - host.no_reports) <= 1
    if not host.is_halted and not (host.running < 2 and (is_together or host.has_frozen)):
        raise ViolationError(GUESTS_RUN)


def tick(world, rules):
    hosts = world.hosts
    for part in (counted, service, corosync, sbd):
        hosts = tuple(part(hosts, me, rules) for me in range(len(hosts)))
    if not world.may_hurry and any(host.hurries or host.dead for host in hosts):
        raise ViolationError(TOO_SOON)
    return world._replace(hosts=hosts)


def changed(world, me, changes):
    hosts = world.hosts
    return world._replace(hosts=(*hosts[:me], hosts[me]._replace(**changes), *hosts[me + 1 :]))


def events(world, rules, kinds):
    """Hosts are alike, so the first fault hits host 0. An outage lasts at least a second."""
    if world.faults == 2 and OUTAGE in kinds:
        cut = (host._replace(**FAULTS["network and SAN"]) for host in world.hosts)
        yield tick(World(tuple(cut), faults=0), rules)
    for me, host in enumerate(world.hosts):
        if not host.has_power:
            continue
        for part in ("is_awake", "has_network", "has_san", "has_service"):
            if not getattr(host, part):
                yield changed(world, me, {part: True})
        for kind in FAULTS.keys() & kinds if world.faults and me <= 2 - world.faults else ():
            may_hurry = world.faults == 1 or kind in DEADLY
            yield World(changed(world, me, FAULTS[kind]).hosts, world.faults - 1, may_hurry)


def healthy(count):
    return World((Host(frozenset(range(count)), (0,) * count),) * count)


def explore(count, rules, kinds=(*FAULTS, OUTAGE)):
    """Return the number of states; raises ViolationError."""
    waiting = [healthy(count)]
    seen = set(waiting)
    while waiting:
        world = waiting.pop()
        new = {tick(world, rules), *events(world, rules, kinds)} - seen
        seen |= new
        waiting += new
    return len(seen)


# With a normal consensus timeout of 3 s, the short one is 1 s. With 5 s, it is 3 s.
@pytest.mark.parametrize("consensus", [3, 5])
@pytest.mark.parametrize("count", [2, pytest.param(3, marks=pytest.mark.slow)])
def test_the_invariants_hold_with_any_two_faults(count, consensus):
    print(f"{explore(count, Rules(consensus))} states")


# Each rule with the number of hosts, the consensus timeout and the faults that show its need.
RULES = [
    ("the reports end too", 3, 3, ["network"], GUESTS_RUN),
    ("pings and reports end together", 3, 3, ["network", "frozen service"], GUESTS_RUN),
    ("the own reports were steady", 2, 3, [OUTAGE], TOO_SOON),
    ("a host that is cut off halts its guests", 3, 3, ["network and SAN"], GUESTS_RUN),
    ("the short timeout leaves time for the watchdog", 3, 5, ["network and SAN"], NOT_RESET),
    ("sbd needs its disks after a freeze", 3, 3, ["network and SAN", "freeze"], NOT_RESET),
    ("a restarted service halts too", 2, 3, ["network and SAN", "killed service"], GUESTS_RUN),
]


@pytest.mark.parametrize(
    ("rule", "count", "consensus", "kinds", "violation"), RULES, ids=[r[0] for r in RULES]
)
def test_the_search_finds_a_broken_rule(rule, count, consensus, kinds, violation):
    with pytest.raises(ViolationError, match=violation):
        explore(count, Rules(consensus, rule), kinds)


@pytest.mark.parametrize("count", [2, 3])
def test_a_host_without_power_is_dropped_after_the_token_and_a_second(count):
    world = changed(healthy(count), 0, FAULTS["power"])._replace(may_hurry=True)
    for _ in range(TOKEN):
        assert 0 in world.hosts[1].members
        world = tick(world, Rules(consensus=3))
    assert 0 in world.hosts[1].dead - world.hosts[1].members

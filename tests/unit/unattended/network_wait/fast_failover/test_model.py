"""A model of fencing, registering and releasing (ADR 111), explored exhaustively.

Each host has two threads: the fencing, and the keeper of its keys. They take turns in any order,
one SCSI command or report at a time, so any thread may be frozen between any two steps. Two faults
happen at any moment; one of them is a death, since nobody fences otherwise. The faults by which a
living host counts as dead are in ``test_model_of_timers.py``. Here they are one, "silence", after
which the host may continue at any time.

Hosts are alike, so the first to fall silent is the last one, and host 0 fences it. Assumptions:

* A host is reset within ``msgwait`` of SBD's message, and no write outlasts that, or a boot.
* A host that has booted has its keys before it joins the cluster.

A host fences without quorum too, which stands for the second fencer of a larger cluster.
"""

from __future__ import annotations

import functools
from collections import deque
from typing import NamedTuple

import pytest

from kvmha.unattended.network_wait.decision import Report
from kvmha.unattended.network_wait.fast_failover import deaths
from kvmha.unattended.network_wait.reports import Sector, View

LUNS = (0, 1)
PATHS, NEW_PATH = 0b011, 0b100  # a set of paths has one bit for each
SILENCE, POWER, KILL, STALL = "silence", "power loss", "killed service", "frozen service"
ERROR, DELAY, PATH, FORGET = "failed command", "delayed write", "new path", "forgotten keys"
FAULTS = (SILENCE, POWER, KILL, STALL, ERROR, DELAY, PATH, FORGET)

LANDS = "a write of a fenced host lands"
FAILS = "a write of a healthy host fails"
BOTH_WIN = "two hosts have fenced each other"
BOTH_LOSE = "both hosts of a race are reset"


class Lun(NamedTuple):
    keys: tuple[int, ...]  # by host: its registered paths
    is_reserved: bool = False
    has_served: bool = False  # the generation has not changed for the time of a reservation


class Fencing(NamedTuple):
    victim: int
    steps: tuple[tuple[str, int], ...]
    is_late: bool = False


class Host(NamedTuple):
    has_power: bool = True
    is_member: bool = True
    has_registered: bool = True  # since its boot
    paths: int = PATHS
    used: int = PATHS  # by multipath
    entries: tuple[tuple[int, int], ...] = ((PATHS, 2),) * 2  # by LUN: paths, and number of keys
    is_ready: bool = True  # in its last report
    keeper: tuple[str, int] | None = None
    fencing: Fencing | None = None
    is_lost: bool = False  # Pacemaker wants it fenced
    is_dead: bool = False  # it has not reported since it fell silent
    was_tried: bool = False
    has_message: bool = False
    is_fenced: bool = False
    write: str = ""  # to the last LUN; in the "fabric", or past the check in the array's "queue"


NO_ENTRIES = ((0, 0),) * 2
BOOTED = Host(is_member=False, has_registered=False, entries=NO_ENTRIES, is_ready=False)


class World(NamedTuple):
    hosts: tuple[Host, ...]
    luns: tuple[Lun, ...]
    faults: int = 2
    has_death: bool = False


class ViolationError(Exception):
    """An invariant does not hold."""


def put(items, index, item):
    return (*items[:index], item, *items[index + 1 :])


def with_host(world, me, **changes):
    host = world.hosts[me]._replace(**changes)
    return World(put(world.hosts, me, host), world.luns, world.faults, world.has_death)


def with_lun(world, number, lun):
    return World(world.hosts, put(world.luns, number, lun), world.faults, world.has_death)


def with_keys(world, number, me, paths):
    """Each registration and preemption changes the generation."""
    lun = world.luns[number]
    return with_lun(world, number, Lun(put(lun.keys, me, paths), lun.is_reserved))


def switched_off(world, me):
    lasting = ("is_member", "is_ready", "is_dead", "was_tried", "has_message", "is_fenced", "write")
    kept = {name: getattr(world.hosts[me], name) for name in lasting}
    off = Host(has_power=False, is_lost=True, **kept)
    return world._replace(hosts=put(world.hosts, me, off))


def is_shut_out(lun, me):
    return lun.is_reserved and not lun.keys[me]


# --- the fencing -------------------------------------------------------------------------------


@functools.cache
def fencing_steps(me, broken):
    keys, reports = [("keys", lun) for lun in LUNS], [("first reports", 0)]
    order = LUNS[::-1] if me and "the first LUN goes first" in broken else LUNS
    steps = [
        *(reports + keys if "the keys are read before the reports" in broken else keys + reports),
        *((step, lun) for lun in order for step in ("renew", "reserve", "look", "preempt")),
        *(("message", 0), ("second reports", 0), *(("verify", lun) for lun in LUNS)),
        *(("last reports", 0), ("answer", 0)),
    ]
    return tuple(step for step in steps if f"step: {step[0]}" not in broken)


@functools.cache
def unready(reports):
    """``reports`` has for each member: its number, whether it is ready, and whether it is dead."""
    sectors = {
        node: Sector(0, int(is_ready), Report(), before=-deaths.SILENCE if is_dead else 0.0)
        for node, is_ready, is_dead in reports
    }
    dead = [node for node, _, is_dead in reports if is_dead]
    return deaths.unready([View("sbd", 0.0, -60.0, sectors)], 1, sectors, dead)


def reports_agree(world, victim):
    members = ((n, it.is_ready, it.is_dead) for n, it in enumerate(world.hosts) if it.is_member)
    return world.hosts[victim].is_dead and not unready(tuple(members))


def is_refused(world, me, broken):
    """Return True if the next step of the fencing fails."""
    victim, ((step, number), *_), is_late = world.hosts[me].fencing
    lun = world.luns[number]
    if step == "keys":
        living = (n for n, it in enumerate(world.hosts) if it.is_member and not it.is_dead)
        return not all(lun.keys[n] for n in living)
    if step.endswith("reports"):
        return not reports_agree(world, victim)
    if step == "verify":
        is_open = not lun.is_reserved and "step: reserve" not in broken
        return is_open or bool(lun.keys[victim]) or not lun.keys[me]
    if step in ("look", "answer"):
        return is_late and "a late fencing fails" not in broken
    if step == "message" or (step == "renew" and "a renewal needs the key" in broken):
        return False
    return not lun.keys[me] & 1 or (step == "preempt" and not lun.keys[victim])


def fence(world, me, broken):
    """Take the next step of the fencing. All its commands go through the first path."""
    if is_refused(world, me, broken):
        return leave_to_sbd(world, me, broken)
    victim, steps, is_late = world.hosts[me].fencing
    (step, number), rest = steps[0], steps[1:]
    lun = world.luns[number]
    if step.endswith("reports"):
        world = with_host(world, me, is_dead=False)
    elif step == "renew":
        world = with_keys(world, number, me, lun.keys[me] | 1)
    elif step == "reserve":
        world = with_lun(world, number, lun._replace(is_reserved=True))
    elif step == "look" and not lun.keys[victim]:
        rest = rest[1:]
    elif step == "preempt":
        world = with_keys(world, number, victim, 0)
        is_queued = number == LUNS[-1] and world.hosts[victim].write == "queue"
        if is_queued and "the preemption aborts" not in broken:
            world = with_host(world, victim, write="")
    elif step == "message":
        world = with_host(world, victim, has_message=world.hosts[victim].is_lost)
    elif step == "answer":
        world = with_host(world, victim, is_fenced=world.hosts[victim].is_lost)
    return with_host(world, me, fencing=Fencing(victim, rest, is_late) if rest else None)


def leave_to_sbd(world, me, broken):
    victim = world.hosts[me].fencing.victim
    if len(world.hosts) == 2 and is_shut_out(world.luns[0], me):
        if "the loser of a race resets itself" in broken:
            raise ViolationError(BOTH_LOSE)
        return switched_off(world, me)
    world = with_host(world, me, fencing=None)
    return with_host(world, victim, has_message=world.hosts[victim].is_lost)


def requests(world, broken):
    """Pacemaker asks one member to fence a dead host, once."""
    last = len(world.hosts) - 1
    for victim, target in enumerate(world.hosts):
        if not target.is_dead or target.was_tried:
            continue
        for me in [0] if victim == last else range(last + 1):
            host = world.hosts[me]
            is_able = me != victim and host.has_power and host.is_member and not host.fencing
            if is_able and not (host.keeper and "the threads take turns" not in broken):
                asked = with_host(world, me, fencing=Fencing(victim, fencing_steps(me, broken)))
                yield f"{me} fences {victim}", with_host(asked, victim, was_tried=True)


# --- the keeper --------------------------------------------------------------------------------


def read(world, me, number, broken, *, has_withdrawn):
    """Read a LUN and choose the next step, as ``Keys.keep`` does."""
    host, lun = world.hosts[me], world.luns[number]
    if is_shut_out(lun, me) and host.has_registered and "a host without key resets" not in broken:
        return switched_off(world, me) if host.is_member else with_host(world, me, keeper=None)
    entries = host.entries
    if lun.keys[me].bit_count() < entries[number][1]:
        entries = put(entries, number, (0, 0))
    may_release = host.is_member or "only a member releases" in broken
    if host.paths != entries[number][0]:
        step = "register 0"
    elif lun.has_served and may_release:
        step = "release"
    else:
        return with_host(world, me, keeper=None) if host.keeper else world
    if host.is_member and not has_withdrawn and f"a report before {step.split()[0]}" not in broken:
        step = f"withdraw, {step}" if "a read after the report" in broken else "withdraw"
    return with_host(world, me, entries=entries, keeper=(step, number))


def keep(world, me, broken):
    """Take the next step of a registration or a release."""
    host = world.hosts[me]
    step, number = host.keeper
    lun = world.luns[number]
    if step.startswith("withdraw"):
        following = step.partition(", ")[2] or "read"
        return with_host(world, me, is_ready=False, is_dead=False, keeper=(following, number))
    if step == "read":
        return read(world, me, number, broken, has_withdrawn=True)
    if step == "release":
        world = with_lun(world, number, Lun(lun.keys)) if lun.keys[me] & 1 else world
        return with_host(world, me, keeper=None)
    if step == "count":
        count = lun.keys[me].bit_count()
        entries = put(host.entries, number, (host.paths if count else 0, count))
        return with_host(world, me, entries=entries, keeper=None)
    first, lacking = int(step.split()[1]), host.paths & ~host.entries[number][0]
    index, *more = (index for index in range(first, 3) if lacking >> index & 1)
    world = with_keys(world, number, me, lun.keys[me] | 1 << index)
    return with_host(world, me, keeper=(f"register {more[0]}" if more else "count", number))


def idle_keeper(world, me, broken):
    host = world.hosts[me]
    if not host.fencing or "the threads take turns" in broken:
        for number in LUNS:
            yield f"{me} reads LUN {number}", read(world, me, number, broken, has_withdrawn=False)
    if all(paths == host.paths for paths, _ in host.entries):
        if not host.is_ready or host.used != host.paths:
            changes = {"is_ready": True, "is_dead": False, "has_registered": True}
            yield f"{me} is ready", with_host(world, me, used=host.paths, **changes)
        elif not host.is_member and may_join(world, me):
            yield f"{me} joins", with_host(world, me, is_member=True)


def may_join(world, me):
    is_victim = any(it.fencing and it.fencing.victim == me for it in world.hosts)
    return not is_victim and all(lun.keys[me] == world.hosts[me].paths for lun in world.luns)


# --- time and faults ---------------------------------------------------------------------------


def long_after(world, broken):
    """Let ``msgwait`` and the agent's timeout pass."""
    for me, host in enumerate(world.hosts):
        if host.has_message and "a reservation outlasts msgwait" not in broken:
            world = with_host(switched_off(world, me), me, write="", is_member=False)
        elif host.fencing:
            world = with_host(world, me, fencing=host.fencing._replace(is_late=True))
    return world._replace(luns=tuple(it._replace(has_served=it.is_reserved) for it in world.luns))


def steps(world, broken):
    yield from requests(world, broken)
    fencings = [host.fencing for host in world.hosts if host.fencing]
    if not fencings:
        yield "time passes", long_after(world, broken)
    for me, host in enumerate(world.hosts):
        if host.fencing:
            yield (me, *host.fencing.steps[0]), fence(world, me, broken)
        if host.keeper:
            yield (me, *host.keeper), keep(world, me, broken)
        elif host.has_power:
            yield from idle_keeper(world, me, broken)
        elif all(it.is_late for it in fencings):
            yield f"{me} boots", world._replace(hosts=put(world.hosts, me, BOOTED))


def faults_of_host(world, me, broken):
    host, last = world.hosts[me], len(world.hosts) - 1
    is_next = me == last or any(it.is_lost for it in world.hosts)
    if host.is_member and is_next:
        silent = with_host(world, me, is_lost=True, is_dead=True)
        yield SILENCE, silent
        yield POWER, switched_off(silent, me)
    failed = leave_to_sbd(world, me, broken) if host.fencing else world
    if failed.hosts[me].has_power:
        yield KILL, with_host(failed, me, keeper=None, entries=NO_ENTRIES)
    if host.fencing:
        retried = with_host(world, host.fencing.victim, was_tried=False)  # SBD has failed too
        yield ERROR, with_host(retried, me, fencing=None)
        yield STALL, long_after(world, broken)
    if host.keeper:
        yield ERROR, with_host(world, me, keeper=None)
    else:
        paths = host.paths | NEW_PATH
        used = paths if "a new path waits for its key" in broken else host.used
        yield PATH, with_host(world, me, paths=paths, used=used)
    if me == last:
        yield DELAY, with_host(world, me, write="fabric")
        if not is_shut_out(world.luns[-1], me):
            yield DELAY, with_host(world, me, write="queue")


def faults(world, broken):
    for me, host in enumerate(world.hosts):
        if host.has_power:
            yield from faults_of_host(world, me, broken)
    for numbers in ((0,), (1,), LUNS):
        blank = Lun((0,) * len(world.hosts))
        kept = [n for n in LUNS if n not in numbers or world.luns[n].is_reserved]
        luns = (world.luns[n] if n in kept else blank for n in LUNS)
        yield FORGET, world._replace(luns=tuple(luns))


# --- the search --------------------------------------------------------------------------------


def check(world):
    hosts, luns = world.hosts, world.luns
    if len(hosts) == 2 and all(host.is_fenced for host in hosts):
        raise ViolationError(BOTH_WIN)
    if len(hosts) == 2 and all(any(is_shut_out(lun, me) for lun in luns) for me in (0, 1)):
        raise ViolationError(BOTH_LOSE)
    for me, host in enumerate(hosts):
        if host.is_fenced:
            written = luns if host.has_power else luns[-1:] if host.write else ()
            if host.write == "queue" or not all(is_shut_out(lun, me) for lun in written):
                raise ViolationError(LANDS)
        has_conflict = any(lun.is_reserved and host.used & ~lun.keys[me] for lun in luns)
        if has_conflict and host.is_member and not host.is_lost:
            raise ViolationError(FAILS)


def beginnings(count):
    """Yield a healthy cluster, and two with an old reservation; in one, a host has yet to join."""
    hosts, lun = (Host(),) * count, Lun((PATHS,) * count)
    yield World(hosts, (lun, lun))
    yield (reserved := World(hosts, (lun, lun._replace(is_reserved=True, has_served=True))))
    if count > 2:
        yield with_host(reserved, 1, is_member=False)


def is_over(world):
    """A history ends once no fault or fencing can follow, and no fenced host can write.

    With two hosts, it goes on until the reservations are released.
    """
    hosts = world.hosts
    if world.faults or any(it.fencing or (it.is_dead and not it.was_tried) for it in hosts):
        return False
    if len(hosts) == 2:
        return not any(lun.is_reserved for lun in world.luns)
    return not any(it.is_fenced and (it.has_power or it.write) for it in hosts)


def successors(world, broken, kinds):
    yield from steps(world, broken)
    needs_death = world.faults == 1 and not world.has_death
    for kind, hit in faults(world, broken) if world.faults else ():
        is_death = kind in (SILENCE, POWER)
        if kind in kinds and (is_death or not needs_death):
            has_death = is_death or world.faults == 1
            yield kind, World(hit.hosts, hit.luns, world.faults - 1, has_death)


def explore(count, broken=(), kinds=FAULTS):
    """Return the number of states. Raises ViolationError with the history that leads to it."""
    origins = {world._replace(faults=min(len(kinds), 2)): None for world in beginnings(count)}
    broken, untried, waiting = frozenset(broken), deque(origins), deque()
    while waiting or untried:
        world = (waiting or untried).popleft()
        try:
            check(world)
            for event, new in () if is_over(world) else successors(world, broken, kinds):
                if new not in origins:
                    origins[new] = world, event
                    waiting.append(new)
        except ViolationError as error:
            raise ViolationError(f"{error}: {history(origins, world)}") from None
    return len(origins)


def history(origins, world):
    events = []
    while origins[world]:
        world, event = origins[world]
        events.append(event if isinstance(event, str) else "{} {} (LUN {})".format(*event))
    return "; ".join(reversed(events))


@pytest.mark.parametrize("count", [2, pytest.param(3, marks=pytest.mark.slow)])
def test_the_invariants_hold_with_any_two_faults(count):
    print(f"{explore(count)} states")


# Each rule with the number of hosts and the faults that show why it is needed.
RULES = [
    ("step: keys", 3, (POWER, FORGET), FAILS),
    ("step: first reports", 3, (POWER, FORGET), FAILS),
    ("the keys are read before the reports", 3, (POWER, FORGET), FAILS),
    ("step: renew", 2, (SILENCE, ERROR), LANDS),
    ("a renewal needs the key", 2, (SILENCE, SILENCE), BOTH_LOSE),
    ("step: reserve", 2, (SILENCE,), LANDS),
    ("the preemption aborts", 2, (POWER, DELAY), LANDS),
    ("the first LUN goes first", 2, (SILENCE, SILENCE), BOTH_LOSE),
    ("step: message", 2, (SILENCE,), LANDS),
    ("step: second reports", 3, (SILENCE,), LANDS),
    ("step: verify", 3, (SILENCE,), LANDS),
    ("a late fencing fails", 2, (SILENCE, STALL), LANDS),
    ("a reservation outlasts msgwait", 2, (POWER, DELAY), LANDS),
    ("a report before register", 2, (SILENCE, PATH), LANDS),
    ("a report before release", 3, (SILENCE,), LANDS),
    ("a read after the report", 2, (SILENCE, PATH), LANDS),
    ("a host without key resets", 2, (SILENCE,), LANDS),
    ("a new path waits for its key", 2, (POWER, PATH), FAILS),
    ("the threads take turns", 3, (POWER, FORGET), FAILS),
    ("the loser of a race resets itself", 2, (SILENCE, SILENCE), BOTH_LOSE),
    ("only a member releases", 3, (SILENCE,), LANDS),
    pytest.param("step: last reports", 3, (SILENCE, SILENCE), LANDS, marks=pytest.mark.slow),
]


@pytest.mark.parametrize(("rule", "count", "kinds", "violation"), RULES)
def test_the_search_finds_a_broken_rule(rule, count, kinds, violation):
    with pytest.raises(ViolationError, match=violation) as caught:
        explore(count, [rule], kinds)
    print(caught.value)


@pytest.mark.parametrize("count", [2, 3])
def test_a_dead_host_is_fenced_and_the_reservation_ends(count):
    world = switched_off(with_host(next(beginnings(count)), count - 1, is_dead=True), count - 1)
    ((_, world),) = requests(world, frozenset())
    while world.hosts[0].fencing:
        world = fence(world, 0, frozenset())
    assert world.hosts[-1].is_fenced
    world = long_after(world, frozenset())
    for number in LUNS:
        world = read(world, 0, number, frozenset(), has_withdrawn=False)
        while world.hosts[0].keeper:
            world = keep(world, 0, frozenset())
    assert not any(lun.is_reserved for lun in world.luns)

"""Following a cluster: events from looks, one screen that fits, plain lines where there is none."""

from __future__ import annotations

import dataclasses
import io
import sys

import pytest
from rich.console import Console

from kvmha.core.errors import KvmhaError
from kvmha.observing.facts.aspects import Link
from kvmha.observing.facts.snapshot import ObservedNode, Snapshot
from kvmha.operations.drills.record import DrillRecord, StepRecord
from kvmha.operations.watch import changes, frame, watch
from kvmha.stack.pacemaker.transitions import Transition
from kvmha.stack.storage.format_health import Unreachable
from tests.support.observed import changed, observed

NAMES = ("ha-host1", "ha-host2", "ha-host3")
VIPS = {"vip-ap": "192.168.56.200"}


def seen(name, members=NAMES, **more):
    answer = {
        "answered": True,
        "corosync": True,
        "members": members,
        "quorate": len(members) > 1,
        "votes": len(members),
        "expected_votes": 3,
        "needed": 2,
        "links": tuple(Link(0, peer, peer in members) for peer in NAMES if peer != name),
        "pacemaker": True,
        "dc": members[0],
        "online": members,
        "uptime": 100.0,
    }
    return observed(name, **(answer | more))


def whole(time=0.0):
    return Snapshot(
        time,
        (
            seen(NAMES[0], domains={"web1": "running"}, heartbeats={"web1": 7}),
            seen(NAMES[1], addresses=(VIPS["vip-ap"],)),
            seen(NAMES[2]),
        ),
    )


def cut(time=5.0):
    """Node 1 is alone, node 3 silent; the VM and the address are on node 2."""
    moved = {"domains": {"web1": "running"}, "addresses": (VIPS["vip-ap"],)}
    two = ("ha-host2", "ha-host3")
    return Snapshot(
        time,
        (seen(NAMES[0], NAMES[:1]), seen(NAMES[1], two, **moved), ObservedNode.unseen(NAMES[2])),
    )


def told(before, now):
    return [f"{change.name}: {change.what}" for change in changes.between(before, now, VIPS, {})]


def test_the_first_look_tells_what_there_is():
    assert told(None, whole()) == [
        "vip-ap: is on ha-host2",
        "web1: is on ha-host1",
        *(f"{name}: responds" for name in NAMES),
        "membership: ha-host1, ha-host2, ha-host3 (quorum, DC ha-host1)",
    ]
    assert "ha-host3: does not respond" in told(None, cut())


def test_nothing_changed_is_nothing_told():
    assert told(whole(), whole(5.0)) == []


def test_a_cut_is_told_as_it_was_seen():
    assert told(whole(), cut()) == [
        "web1: moved from ha-host1 to ha-host2",
        "ha-host3: does not respond",
        "membership: ha-host2, ha-host3 (quorum, DC ha-host2) | ha-host1 (no quorum, DC ha-host1)",
        "ha-host1: link 0 to ha-host2 is down",
        "ha-host1: link 0 to ha-host3 is down",
        "ha-host2: link 0 to ha-host1 is down",
    ]


def test_what_somebody_has_to_see_is_marked():
    bad = {event.name for event in changes.between(whole(), cut(), VIPS, {}) if event.bad}
    assert bad == {*NAMES, "membership"}, "a VM that moved is no trouble"
    healed = changes.between(cut(), whole(10.0), VIPS, {})
    assert not any(event.bad for event in healed)


def test_what_runs_twice_is_on_both():
    nodes = [changed(node, domains={"web1": "running"}) for node in whole().nodes]
    twice = Snapshot(5.0, tuple(nodes[:2]))
    assert "web1: is on ha-host1 and ha-host2" in told(whole(), twice)


def test_a_boot_and_lost_daemons_are_told():
    first, *rest = whole().nodes
    booted = changed(first, uptime=3.0, pacemaker=False, errors={"slots of a": "no disk"})
    lines = told(whole(), Snapshot(5.0, (booted, *rest)))
    assert lines == [
        "ha-host1: pacemaker is not running",
        "ha-host1: booted 3 s ago",
        "ha-host1: slots of a: no disk",
    ]


def with_first(time, **fields):
    first, *rest = whole().nodes
    return Snapshot(time, (changed(first, **fields), *rest))


def told_of(name, *looks):
    """Return what a watch says of ``name`` after its first look, at the whole cluster."""
    seeing = watch.Watch(VIPS)
    seeing.take(whole())
    return [event.what for look in looks for event in seeing.take(look) if event.name == name]


@pytest.mark.parametrize(
    "blind",
    [{"answered": False}, {"errors": {"libvirt": "no answer"}}, {"errors": {"look": "it failed"}}],
)
def test_a_vm_is_gone_only_when_its_host_says_so(blind):
    hidden = [with_first(time, domains={}, **blind) for time in (5.0, 10.0)]
    lost, empty = "cannot be seen on ha-host1", with_first(15.0, domains={})
    assert told_of("web1", *hidden) == [lost]
    assert told_of("web1", *hidden, whole(15.0)) == [lost, "is on ha-host1"]
    assert told_of("web1", *hidden, cut(15.0), cut(20.0)) == [lost, "is on ha-host2"]
    assert told_of("web1", *hidden, empty, cut(20.0))[:2] == [lost, "is gone from ha-host1"]
    assert told_of("web1", empty) == ["is gone from ha-host1"]


@pytest.mark.parametrize(
    ("aspect", "said"), [("addresses", "cannot be seen on"), ("libvirt", "is gone from")]
)
def test_an_address_is_gone_only_when_its_host_says_so(aspect, said):
    first, _, third = whole().nodes
    look = Snapshot(5.0, (first, seen(NAMES[1], errors={aspect: "no answer"}), third))
    assert told_of("vip-ap", look) == [f"{said} ha-host2"]


def test_a_stop_is_told_once_and_so_is_its_power_cut():
    stopping = with_first(50.0, transitions={"vm-web1": Transition("stopping", "ha-host1", 8.0)})
    assert told(whole(), stopping) == [
        "web1: is stopping on ha-host1 since 1970-01-01 00:00:08 UTC"
    ]
    forced = with_first(60.0, power_cuts={"web1": 59})
    assert told(stopping, forced) == [
        "web1: did not shut down: its power was cut on ha-host1 at 1970-01-01 00:00:59 UTC"
    ]
    for look in (stopping, forced):
        assert told(look, dataclasses.replace(look, time=70.0)) == []
    assert framed(stopping).places["web1"][1] == "stopping for 42 s"


def test_unreachable_storage_is_told():
    stalled = with_first(5.0, unreachable={"fs-vmstore": Unreachable("stalled", 5)})
    assert told(whole(), stalled) == ["ha-host1: storage fs-vmstore is unreachable (stalled)"]


def test_cpu_time_is_no_heartbeat():
    state = watch.Watch()
    state.take(whole())
    assert state.places["web1"][1] == "running, guest not checked"


def drawn(shown, width=80, height=24):
    console = Console(file=io.StringIO(), width=width, height=height, force_terminal=False)
    with console.capture() as captured:
        console.print(shown, height=height)
    return captured.get().splitlines()


def framed(snapshot, **more):
    state = watch.Watch(VIPS, serial=["web1"])
    state.take(whole())
    state.take(snapshot)
    return frame.Frame("alpha", snapshot, state.places, **more)


def test_the_screen_shows_nodes_quorum_links_and_places():
    lines = drawn(framed(cut()))
    rows = {line.split()[0]: line for line in lines if line.strip()}
    assert [" ".join(row.split()) for row in lines[1:5]] == [
        "node state quorum DC sees links",
        "1 ha-host1 online NO, 1 of 3, needs 2 ha-host1 1 down: 0 to 2, 0 to 3",
        "2 ha-host2 online yes, 2 of 3, needs 2 ha-host2 2 3 down: 0 to 1",
        "3 ha-host3 silent ? ? ? ?",
    ]
    assert rows["web1"].split()[1] == "ha-host2" and "heartbeat 7, 5 s old" in rows["web1"]
    assert rows["vip-ap"].split()[1] == "ha-host2"


@pytest.mark.parametrize(("width", "height"), [(80, 24), (40, 12), (200, 60)])
@pytest.mark.parametrize("vms", [0, 3, 50])
def test_the_screen_fits_whatever_there_is(width, height, vms):
    names = tuple(f"ha-host{number}" for number in range(1, 6))
    nodes = tuple(
        seen(name, names, domains={f"vm{n}": "running" for n in range(vms)}) for name in names
    )
    log = tuple(frame.Line("10:00:00", "vm1", "x" * 300) for _ in range(100))
    lines = drawn(framed(Snapshot(5.0, nodes), log=log, drill="partition3"), width, height)
    assert len(lines) <= height
    assert max(map(len, lines)) <= width
    if width >= 80:
        assert any("xxx" in line for line in lines) and "drill: partition3" in lines[1]


def followed(looks, **more):
    out, left = io.StringIO(), list(looks)
    count = watch.follow(
        lambda: left.pop(0),
        title="alpha",
        vips=VIPS,
        interval=1,
        **({"count": len(left), "pause": lambda _: None, "stream": out} | more),
    )
    return count, out.getvalue().splitlines()


def test_without_a_terminal_events_are_lines():
    count, lines = followed([whole(1_800_000_000.0), cut(1_800_000_005.0)])
    assert count == 2
    assert lines[0] == "2027-01-15T08:00:00Z  vip-ap       is on ha-host2"
    assert "2027-01-15T08:00:05Z  web1         moved from ha-host1 to ha-host2" in lines


@pytest.mark.parametrize("interrupt", [KeyboardInterrupt, SystemExit])
def test_an_interrupt_is_the_normal_end(interrupt):
    def pause(_seconds):
        raise interrupt

    assert followed([whole()], count=0, pause=pause)[0] == 1


def record(*verdicts, ends="interrupted", healed=False, named="p3-1"):
    steps = tuple(
        StepRecord(f"step {n}", "cut 1-2", 1.0, 2.0, whole(), verdict=verdict)
        for n, verdict in enumerate(verdicts, 1)
    )
    return DrillRecord(named, "partition3", "that it holds", "alpha", "", 1.0, ends, healed, steps)


def steps_of(state, event):
    return [change.what for change in state.drilled(event, 1.0)]


def test_a_drill_is_followed_step_by_step():
    state = watch.Watch()
    assert steps_of(state, None) == []
    assert steps_of(state, record()) == ["started: that it holds"]
    assert steps_of(state, record("observed")) == ["step 1: cut 1-2: observed"]
    assert steps_of(state, record("observed")) == []
    assert state.drill is not None
    ended = record("observed", "as predicted", ends="passed", healed=True)
    assert steps_of(state, ended) == ["step 2: cut 1-2: as predicted", "passed"]
    assert steps_of(state, ended) == []
    assert state.drill is None


def test_a_drill_that_had_begun_is_followed_from_its_next_step():
    state = watch.Watch()
    assert steps_of(state, record("observed")) == []
    assert state.drill is None  # nobody knows yet whether it goes on
    assert steps_of(state, record("observed", "observed")) == ["step 2: cut 1-2: observed"]
    assert state.drill is not None
    assert steps_of(state, record("observed", "observed", healed=True)) == ["interrupted"]


@pytest.mark.parametrize("ends", ["passed", "interrupted"])
def test_a_drill_that_ended_before_is_not_told(ends):
    state = watch.Watch()
    for _ in range(2):
        assert steps_of(state, record("observed", ends=ends)) == []
    assert steps_of(state, record(named="p3-2")) == ["started: that it holds"]


def test_what_could_not_be_healed_is_told():
    state = watch.Watch()
    state.drilled(None, 0.0)
    assert steps_of(state, record("broken", ends="broken"))[-1] == "broken, NOT healed"


def test_a_missing_library_is_named(monkeypatch):
    class Terminal(io.StringIO):
        def isatty(self):
            return True

    monkeypatch.setitem(sys.modules, "rich.live", None)
    with pytest.raises(KvmhaError, match="salt-pip install rich"):
        followed([whole()], stream=Terminal())

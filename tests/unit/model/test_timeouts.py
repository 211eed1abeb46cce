"""Derived timeouts, against the figures that crmsh's health check wants."""

from __future__ import annotations

import dataclasses

from hypothesis import given
from hypothesis import strategies as st

from kvmha.core.values import MILLISECOND, SECOND, ZERO
from kvmha.model.cib import Cib
from kvmha.model.cib.parts import NvSet
from kvmha.model.cluster import Cluster, ClusterSpec, Corosync, Node
from kvmha.model.corosync.quorum import Device, Quorum
from kvmha.model.corosync.totem import Totem
from kvmha.model.fencing import Fencing, FencingDevice, Sbd
from kvmha.model.timeouts import cluster_notes, derive, node_notes
from tests.support.check_all import check_all


def spec(nodes=3, token=5, watchdog=5, consensus=None, *, disks=1, device=None, **fencing):
    devices = tuple(f"/dev/x{number}" for number in range(disks))
    quorum = Quorum(device=device or Device())
    return ClusterSpec(
        cluster=Cluster(name="a"),
        nodes=tuple(Node(name=f"n{i}", id=i, links=(f"10.0.0.{i}",)) for i in range(1, nodes + 1)),
        fencing=Fencing(
            **{"sbd": Sbd(devices=devices, watchdog_timeout=watchdog * SECOND)} | fencing
        ),
        corosync=Corosync(token=token * SECOND, consensus=consensus, quorum=quorum),
    )


@check_all(
    ("nodes", "token", "watchdog", "expected"),
    [
        (3, 5, 5, (71, 21, 90)),  # the field's example: disk SBD, three nodes, token 5
        (3, 5, 15, (71, 41, 90)),
        (3, 10, 15, (82, 52, 90)),
        (2, 5, 15, (71, 71, 90)),  # crmsh's own tests: SBD_DELAY_START 71 on two nodes
        (2, 10, 15, (82, 82, 98)),  # and 82 with token 10
        (3, 5, 60, (155, 131, 157)),
        (3, 5, 31, (85, 73, 90)),  # int(1.2 * 62) is 74
    ],
)
def test_sbd_timeouts_are_those_of_crmsh(nodes, token, watchdog, expected):
    timeouts = derive(spec(nodes, token, watchdog))
    seconds = (timeouts.stonith_timeout, timeouts.delay_start, timeouts.start_limit)
    assert seconds == tuple(figure * SECOND for figure in expected)
    assert timeouts.msgwait == 2 * watchdog * SECOND


def test_the_real_token_grows_with_every_node_beyond_two():
    assert [derive(spec(n)).token // MILLISECOND for n in (2, 3, 5)] == [5_000, 5_650, 6_950]
    assert derive(spec(3)).consensus == 6_780 * MILLISECOND


def test_a_written_consensus_is_kept():
    timeouts = derive(spec(2, consensus=9 * SECOND))
    assert timeouts.consensus == 9 * SECOND
    assert timeouts.stonith_timeout == (60 + 5 + 9) * SECOND


def test_only_two_nodes_need_a_random_delay():
    assert [derive(spec(n)).delay_max for n in (2, 3)] == [30 * SECOND, ZERO]


@given(
    st.integers(2, 32),
    st.floats(1, 60).map(lambda seconds: round(seconds, 3)),
    st.integers(5, 600),
)
def test_fencing_is_given_longer_than_the_message_takes(nodes, token, watchdog):
    timeouts = derive(spec(nodes, token, watchdog))
    assert timeouts.stonith_timeout > timeouts.msgwait  # Pacemaker adds pcmk_delay_max by itself
    assert timeouts.delay_start > timeouts.msgwait
    assert timeouts.start_limit > timeouts.delay_start
    assert all(
        time % SECOND == ZERO
        for time in (
            timeouts.msgwait,
            timeouts.stonith_timeout,
            timeouts.delay_start,
            timeouts.start_limit,
        )
    )


def test_a_coefficient_of_the_pillar_counts():
    small = spec(nodes=4)
    corosync = dataclasses.replace(small.corosync, totem=Totem(token_coefficient=SECOND))
    assert derive(small).token == (5_000 + 2 * 650) * MILLISECOND
    assert derive(dataclasses.replace(small, corosync=corosync)).token == (5 + 2) * SECOND


@check_all(
    ("nodes", "token", "watchdog", "device", "expected"),
    [
        (3, 5, 15, None, (30, 71, 41, 90)),  # max(1.2 * 30, 60) + 11; 11 + 30
        (3, 5, 5, None, (10, 71, 21, 90)),
        (3, 10, 60, None, (120, 166, 142, 170)),  # 144 + 22; 22 + 120; 1.2 * 142
        # crmsh makes 35 of the watchdog with a qdevice, whose sync_timeout is 30
        (2, 5, 35, Device(model="net"), (70, 95, 81, 97)),
    ],
)
def test_diskless_timeouts_are_those_of_crmsh(nodes, token, watchdog, device, expected):
    timeouts = derive(spec(nodes, token, watchdog, disks=0, device=device))
    seconds = (
        timeouts.watchdog_fencing,
        timeouts.stonith_timeout,
        timeouts.delay_start,
        timeouts.start_limit,
    )
    assert seconds == tuple(figure * SECOND for figure in expected)
    assert (timeouts.msgwait, timeouts.delay_max) == (ZERO, ZERO)
    assert node_notes(spec(nodes, token, watchdog, disks=0, device=device))


def test_disks_and_no_sbd_have_no_watchdog_to_wait_for():
    assert derive(spec()).watchdog_fencing == ZERO
    agents = (FencingDevice(name="a", agent="fence_ipmilan", nodes=("n1",)),)
    timeouts = derive(spec(sbd=None, devices=agents))
    assert (timeouts.watchdog_fencing, timeouts.delay_start, timeouts.start_limit) == (ZERO,) * 3
    assert timeouts.stonith_timeout == 71 * SECOND  # 60 + token + consensus
    assert node_notes(spec(sbd=None, devices=agents)) == ()


def test_a_longer_watchdog_timeout_of_the_pillar_counts():
    cib = Cib(properties=(NvSet(values={"stonith-watchdog-timeout": "100s"}),))
    longer = dataclasses.replace(spec(disks=0), cib=cib)
    assert derive(longer).watchdog_fencing == 100 * SECOND
    assert derive(longer).stonith_timeout == (120 + 11) * SECOND


def test_a_qdevice_decides_the_race_of_two_nodes():
    timeouts = derive(spec(2, device=Device(model="net", sync_timeout=20 * SECOND)))
    assert (timeouts.delay_max, timeouts.priority_delay, timeouts.sync_timeout) == (
        ZERO,
        ZERO,
        20 * SECOND,
    )


@check_all(
    ("watchdog", "explicit", "expected"),
    [(15, None, 10), (30, None, 25), (60, None, 30), (5, None, 10), (15, 30 * SECOND, 30)],
)
def test_the_default_sync_timeout_fits_the_watchdog(watchdog, explicit, expected):
    cluster = spec(2, watchdog=watchdog, device=Device(model="net", sync_timeout=explicit))
    assert derive(cluster).sync_timeout == expected * SECOND


def test_delays_can_be_said():
    explicit = spec(2, sbd=Sbd(devices=("/dev/x",), delay_max=10 * SECOND), priority_delay=ZERO)
    assert (derive(explicit).delay_max, derive(explicit).priority_delay) == (10 * SECOND, ZERO)


def test_everything_is_reckoned_anew_when_nodes_come_and_go():
    """Two nodes, three, and two again: what is shown is what is derived."""
    shown = [(*node_notes(spec(count)), *cluster_notes(spec(count))) for count in (2, 3, 2)]
    assert shown[0] == shown[2] != shown[1]
    assert shown[0] == (
        "msgwait 10s = 2 * watchdog 5s",
        "SBD_DELAY_START 51s = token + consensus 11s + pcmk_delay_max 30s + msgwait 10s",
        "TimeoutStartSec 90s = max(1.2 * SBD_DELAY_START, 90s)",
        "stonith-timeout 71s = max(1.2 * msgwait 10s, 60s) + token + consensus 11s",
        "pcmk_delay_max 30s: two nodes must not fence each other at once",
        "priority-fencing-delay 60s: two nodes must not fence each other at once",
    )
    assert shown[1] == (
        "msgwait 10s = 2 * watchdog 5s",
        "SBD_DELAY_START 21s = token + consensus 11s + msgwait 10s",
        "TimeoutStartSec 90s = max(1.2 * SBD_DELAY_START, 90s)",
        "stonith-timeout 71s = max(1.2 * msgwait 10s, 60s) + token + consensus 11s",
    )


def test_formulas_without_disks_name_the_watchdog():
    assert cluster_notes(spec(disks=0)) == (
        "stonith-timeout 71s = max(1.2 * stonith-watchdog-timeout 10s, 60s) + token + consensus"
        " 11s",
        "stonith-watchdog-timeout 10s = 2 * watchdog 5s",
    )


@given(nodes=st.integers(2, 16), token=st.integers(4, 60), more=st.none() | st.integers(0, 60))
def test_fast_failover_keeps_the_sum_and_all_other_timeouts(nodes, token, more):
    consensus = None if more is None else (2 * token + more) * SECOND
    off, on = (derive(spec(nodes, token, 15, consensus, fast_failover=it)) for it in (False, True))
    rest = off.token + off.consensus - 4 * SECOND
    assert on == dataclasses.replace(off, token=4 * SECOND, consensus=rest, priority_delay=ZERO)

"""The failover time that a pillar implies, and when the plan shows it."""

from __future__ import annotations

import re

import pytest
import yaml

from kvmha.core.allowance import Allowance
from kvmha.core.plan import Change, Plan
from kvmha.core.values import SECOND
from kvmha.operations.plans import cluster_plan, failover_time, preview
from kvmha.operations.plans.cluster_plan import CLUSTER, Part
from kvmha.stack.pillar import load
from tests.conftest import ROOT


def test_the_lab_is_expected_to_take_what_the_benchmark_measures(example):
    """Its floor is token 10.7 + consensus 12.8 + msgwait 30 + start 4.1."""
    time = failover_time.expected(load(example("lab")))
    assert (time.seconds, time.detection, time.fencing, time.devices) == (58, 24, 30, "sbd")
    assert time.fallback is None


def test_without_disks_the_watchdog_is_waited_for(example):
    spec = load(example("diskless"))
    assert failover_time.expected(spec).fencing * SECOND == 2 * spec.fencing.sbd.watchdog_timeout


def test_two_nodes_wait_for_their_delays(example):
    time = failover_time.expected(load(example("two_node")))
    assert time.delays > 60 and f"up to {time.seconds} s" in time.text()


@pytest.fixture
def fast(example):
    """Return the manual's section on a shorter failover, and its pillar."""
    text = (ROOT / "docs/how-to/fencing.md").read_text().partition("## Try the boards first")[2]
    block = re.search(r"```yaml\n(.*?)```", text, re.DOTALL)[1]
    return text, example("three_node") | yaml.safe_load(block)["kvmha"]


def test_a_power_device_first_takes_what_the_manual_says(fast):
    text, pillar = fast
    time = failover_time.expected(load(pillar))
    assert time.text() in text and time.with_power <= 15


def test_a_board_without_power_times_out_before_the_next_level(fast):
    time = failover_time.expected(load(fast[1]))
    assert (time.seconds, time.devices, time.fallback) == (105, "sbd", None)
    assert "power loss: up to 105 s" in time.text()


def test_a_power_switch_does_not_lose_power_with_its_host(fast):
    _, pillar = fast
    for device in pillar["fencing"]["devices"]:
        device["agent"] = "fence_apc_snmp"
    time = failover_time.expected(load(pillar))
    assert (time.seconds, time.fallback) == (13, 105)


def test_a_board_is_no_fallback_after_a_power_loss(example):
    assert failover_time.expected(load(example("small_site"))).fallback is None


def test_boards_alone_promise_no_failover_after_a_power_loss(fast):
    _, pillar = fast
    del pillar["fencing"]["sbd"], pillar["fencing"]["levels"]
    assert "power loss: none" in failover_time.expected(load(pillar)).text()


def test_by_default_boards_add_nothing_to_the_time_of_sbd(fast):
    _, pillar = fast
    del pillar["fencing"]["levels"]
    with_boards = failover_time.expected(load(pillar))
    del pillar["fencing"]["devices"]
    assert with_boards == failover_time.expected(load(pillar))


def test_the_slowest_node_counts(fast):
    _, pillar = fast
    del pillar["fencing"]["levels"][0]
    time = failover_time.expected(load(pillar))
    assert (time.seconds, time.devices) == (105, "sbd")


@pytest.mark.parametrize(
    ("address", "is_shown"),
    [
        ("corosync.conf:totem.token", True),
        ("corosync.conf:nodelist.node[ha-host4]", True),
        ("cib:fencing-level/fl-ha-host1-1", True),
        ("sbd:/dev/sdb:header", True),
        ("corosync.conf:totem.token_warning", False),
        ("cib:primitive/fencing-ipmi1/param/ip", False),
        ("cib:primitive/vm-db1", False),
    ],
)
def test_the_text_has_it_only_if_a_change_affects_it(example, address, is_shown):
    part = Part({CLUSTER: Plan((Change.between(address, None, "1"),))})
    plan = cluster_plan.joined([part], Allowance())
    data = preview.of_plan(plan, [], cluster=load(example("lab")))
    assert data["failover_time"]["seconds"] == 58
    assert ("Expected failover" in preview.text(data)) == is_shown
    assert "about 58 s" in preview.text(data, details=True)


def test_a_fast_failover_states_both_times_and_its_price(example, changed):
    pillar = changed(example("lab"), {"fencing.fast_failover": True})
    assert failover_time.expected(load(pillar)).seconds == 17, "its token needs more consensus"
    assert failover_time.expected(load(changed(pillar, {"corosync.token": "5s"}))).text() == (
        "Expected failover after a power loss: about 10 s (token 4, consensus 1, fencing by"
        " reservation 1, start 4), plus the guest's boot; up to 47 s by sbd if the host is not"
        " wholly dead. In return, a host that freezes wholly for four seconds is fenced"
    )


def test_an_obstacle_leaves_the_time_of_sbd(example, changed):
    pillar = changed(example("lab"), {"storage.filesystems[0].device": "/dev/drbd1"})
    with_key = changed(pillar, {"fencing.fast_failover": True})
    assert failover_time.expected(load(with_key)) == failover_time.expected(load(pillar))


def test_a_slow_fast_failover_names_the_watchdog_timeout_that_mends_it(example, changed):
    pillar = changed(example("lab"), {"fencing.fast_failover": True})
    setting = failover_time.expected(load(pillar)).text().partition("(hint: ")[2]
    key, seconds = setting.split()[:2]
    mended = failover_time.expected(load(changed(pillar, {key.rstrip(":"): seconds})))
    assert (mended.seconds, mended.remedy) == (10, "")


def test_o2cb_holds_a_dead_hosts_files_until_its_own_timeout(example):
    time = failover_time.expected(load(example("o2cb")))
    assert time.seconds == 120 + time.start
    assert "fencing by sbd 30, o2cb's timeout 77, start 4" in time.text()

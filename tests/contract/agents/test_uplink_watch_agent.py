"""When UplinkWatch hands VMs over, and what people are told."""

from __future__ import annotations

import functools
import re
import shutil

import pytest

from kvmha.core.runner import Runner
from kvmha.core.serialize import to_dict
from kvmha.observing.facts.aspects import Aspect
from kvmha.observing.problems.checks import status
from kvmha.observing.readers.on_node import observe
from kvmha.stack.host import uplinks
from kvmha.stack.node_calls import NodeContext
from kvmha.stack.pillar import load
from kvmha.unattended.watcher.uplinks import conditions
from tests.support.observed import snapshot_from
from tests.support.real.uplink_hosts import A, B, C, Hosts

STATUS = {"resources": [{"clone": "uplink-watch-clone"}]}


@pytest.fixture
def hosts(tmp_path):
    site = Hosts(tmp_path)
    site.wait(60, step=30)
    return site


def told(hosts, runner=None):
    return [each.sentence for each in conditions(runner or Runner(), hosts.folder / C, STATUS)]


def test_a_link_that_flaps_after_its_loss_is_one_verdict_and_one_message(hosts):
    hosts.link(0, A)
    assert not hosts.wait(30)
    assert hosts.wait(10) == {A}
    for carrier in (1, 0, 1, 0, 1):
        hosts.link(carrier, A)
        hosts.wait(20)
        assert [text.partition(".")[0] for text in told(hosts)] == [f"{A} lost the uplink of eth0"]
    assert (hosts.folder / B / "kvmha-has-uplink-eth0").read_text() == "1\n"
    assert re.findall(r"\[(\w+)\]", (hosts.folder / A / "log").read_text()) == ["down", "lost"]
    hosts.wait(40)
    assert (hosts.lost(), hosts.drawing(), told(hosts)) == (set(), set(), [])


def test_a_switch_may_return_unevenly_but_not_leave_a_host_out(hosts):
    hosts.link(0, A, B, C)
    assert not hosts.wait(60, step=20)
    assert told(hosts) == [
        f"{A}, {B}, {C} lost the uplink of eth0. No host has it, so no VM moves."
    ]
    hosts.link(1, A)
    assert not hosts.wait(180, step=20)
    hosts.link(1, B)
    assert hosts.wait(80, step=20) == {C}


def test_reports_from_before_a_wait_for_the_network_prove_nothing(hosts):
    hosts.write(C, "run/kvmha/network-wait", hosts.now + 60)
    hosts.link(0, C)
    assert not hosts.wait(240, step=20)
    assert hosts.wait(60, step=20) == {C}


def test_two_hosts_give_up_together_and_return_together(hosts):
    for carrier, before, after in ((0, set(), {A, B}), (1, {A, B}, set())):
        hosts.link(carrier, A)
        hosts.wait(20)
        hosts.link(carrier, B)
        hosts.wait(30)
        assert hosts.lost() == before
        hosts.wait(20)
        assert hosts.lost() == after
        assert hosts.drawing() == ({C} if after else set())


def test_healthy_hosts_draw_alike_while_hosts_rest_rejoin_and_die(hosts):
    hosts.link(0, A)
    hosts.wait(30, [A, B])
    assert not hosts.drawing()
    hosts.wait(10, [A])
    assert hosts.drawing() == {B, C}
    for host, interval in ((B, 5000), (C, 0)):  # another host's monitor, or its own probe
        (hosts.folder / C / "kvmha-has-uplink-eth0").unlink()
        hosts.act("monitor", host, interval)
        assert hosts.drawing() == {B, C}
    hosts.act("stop", A)
    hosts.wait(20, [B])
    assert hosts.drawing() == {B, C}
    hosts.names = (B, C)
    hosts.wait(10, [B])
    assert not hosts.drawing()


def test_a_host_whose_monitors_rest_is_no_witness(hosts):
    hosts.link(0, A)
    assert not hosts.wait(120, [A])


def test_a_witness_needs_all_networks_of_the_vm(hosts):
    hosts.networks += " both=eth0;eth1"
    hosts.link(0, A)
    hosts.link(0, B, C, card="eth1")
    hosts.wait(120, step=20)
    assert (hosts.lost("eth0"), hosts.lost("both")) == ({A}, set())


def test_a_card_that_is_missing_since_the_boot(tmp_path):
    hosts = Hosts(tmp_path)
    shutil.rmtree(tmp_path / A / "sys/class/net/eth0")
    assert hosts.wait(80, step=20) == {A}


def test_the_verdict_outlasts_restarts_but_not_a_timeout_of_zero(hosts):
    hosts.link(0, A)
    hosts.wait(40)
    hosts.act("stop", A)
    (hosts.folder / A / "kvmha-no-uplink-eth0").unlink()  # as a restart of Pacemaker does
    hosts.act("start", A)
    assert hosts.wait(10) == {A}
    hosts.timeout = 0
    assert not hosts.wait(20)
    assert told(hosts)


def test_a_dc_in_standby_asks_for_the_reports(hosts):
    class StandinAttributes(Runner):
        def run(self, _argv, **options):
            return super().run(["cat", f"{hosts.folder / B}/run/kvmha/uplinks/reports"], **options)

    hosts.act("stop", C)
    hosts.link(0, A)
    hosts.wait(20, [A, B])
    assert len(told(hosts, StandinAttributes())) == 1


def test_the_status_has_the_problem(hosts, example, monkeypatch):
    hosts.link(0, A)
    hosts.wait(30)
    reported = functools.partial(uplinks.reported, hosts.folder / A)
    monkeypatch.setattr(uplinks, "reported", reported)
    spec = load(example("lab"))
    answers = {A: to_dict(observe(NodeContext(Runner(), spec, A), frozenset({Aspect.NETWORK})))}
    assert "UPLINK_DOWN" in status(spec, snapshot_from(spec, answers, 0.0)).problem_codes

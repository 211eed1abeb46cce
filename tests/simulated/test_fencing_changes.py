"""Changes of fencing. After each step, ``Cluster.check`` asks whether all hosts can be fenced."""

from __future__ import annotations

import pytest

from kvmha.core.errors import KvmhaError
from kvmha.stack.pacemaker.cib import merge
from kvmha.stack.pacemaker.cib.document import SBD_BRIDGE
from kvmha.stack.pillar import load
from kvmha.stack.resources import desired
from tests.conftest import slow
from tests.simulated import cib_tools, sbd_model
from tests.simulated.scenario_player import interruptions, run
from tests.simulated.simulated_world import Killed, Minion

DEPLOY = "deploy allow=cluster_stop"
AGENTS = [slow("external/sbd"), "fence_sbd"]
HOSTS = ["ha-host1", "ha-host2", "ha-host3"]
BOARD = {"name": "board", "agent": "fence_ipmilan", "nodes": HOSTS}


def disks(names):
    return tuple(f"/dev/disk/by-id/{name}" for name in names.split())


@pytest.fixture
def edited(site_with, changed):
    """Return a function that deploys the ``old`` disks, and puts the ``new`` into the pillar."""

    def make(old, new, agent="external/sbd", dead=""):
        site = site_with({"fencing.sbd.devices": disks(old)})
        fencing = desired.build(load(site.document), agent, "fencing")
        cib = site.cluster.cib.replace("external/sbd", agent)  # also in its history
        site.cluster.cib = cib_tools.canonical(merge.edit(cib, fencing)[0])
        site.cluster.settle()
        for host in site.cluster.hosts.values():
            host.sbd.dead = disks(dead)
        site.document = changed(site.document, {"fencing.sbd.devices": list(disks(new))})
        return site

    return make


def assert_uses(site, names):
    agent, named, _ = sbd_model.fencing_of(site.cluster.cib)
    assert {host.sbd.watched for host in site.cluster.hosts.values()} == {disks(names)}
    assert named == (disks(names) if agent == "fence_sbd" else ())
    assert bool(agent) == bool(names) and SBD_BRIDGE not in site.cluster.cib


def take_down(site):
    for name in HOSTS:
        site.cluster.power_off(name)
        site.cluster.hosts[name].is_on = True


def kill_after_first_restart(site):
    steps = run(site.copy(), DEPLOY).steps
    number = next(n for n, step in enumerate(steps, 1) if "restart_services" in step)
    with pytest.raises(Killed):
        site.type(DEPLOY, site.world(kill_after=number))


@pytest.mark.parametrize("agent", AGENTS)
@pytest.mark.parametrize(
    ("old", "new", "dead"),
    [
        ("a", "b", ""),
        ("a", "a b c", ""),
        ("a b c", "c", ""),
        ("a b c", "d b c", "a"),
        ("a b c", "a-link b-link c-link", ""),
    ],
)
def test_the_nodes_restart_in_turn(edited, agent, old, new, dead):
    site = edited(old, new, agent, dead)
    assert run(site, DEPLOY).status == 0, site.cluster.log
    assert_uses(site, new)
    assert "db1" not in site.cluster.stopped


@pytest.mark.parametrize(
    ("old", "new", "dead", "reason"),
    [
        ("a", "b c d", "", "too many disks change at once"),
        ("a", "b", "a", "a cannot be read"),
        ("a", "", "", "with and without SBD disks"),
        ("", "a", "", "with and without SBD disks"),
    ],
)
def test_the_plan_says_why_the_cluster_stops(edited, old, new, dead, reason):
    site = edited(old, new, "fence_sbd", dead)
    plan = site.type(f"{DEPLOY} test=True").answer["text"]
    assert run(site, DEPLOY).status == 0, site.cluster.log
    assert reason in plan and "all VMs shut down" in plan
    assert_uses(site, new)


@pytest.mark.parametrize("agent", AGENTS)
@pytest.mark.parametrize("new", ["b", slow("a b c"), slow("")])
def test_a_killed_change_is_continued(edited, agent, new):
    assert not list(interruptions(run(edited("a", new, agent), DEPLOY)))


@pytest.mark.parametrize("then", [slow("a"), "b", slow("c")])
def test_in_the_middle_a_host_reboots_and_the_pillar_may_change_again(edited, changed, then):
    site = edited("a", "b", "fence_sbd")
    kill_after_first_restart(site)
    site.fault("power_off", "ha-host2")
    site.fault("power_on", "ha-host2")
    site.document = changed(site.document, {"fencing.sbd.devices": list(disks(then))})
    assert run(site, DEPLOY).status == 0, site.cluster.log
    assert_uses(site, then)


def test_the_old_disk_stays_in_use_while_a_node_cannot_restart(edited):
    site = edited("a", "b", "fence_sbd")
    site.fault("nowayout", "ha-host3")
    assert "connected until all nodes have restarted" in str(site.type(DEPLOY).answer["notes"])
    assert sbd_model.fencing_of(site.cluster.cib)[1] == disks("b a")


def test_a_stop_for_another_setting_takes_the_disks_along(edited, changed):
    site = edited("a", "b", "fence_sbd")
    site.document = changed(site.document, {"corosync.crypto_cipher": "aes128"})
    assert "set_bridge" not in str(run(site, DEPLOY).steps)
    assert_uses(site, "b")


def test_a_cluster_that_is_down_gets_the_disks_before_it_starts(edited):
    site = edited("a", "b", "fence_sbd", dead="a")
    take_down(site)
    site.type(DEPLOY)  # a simulated deployment starts no services
    assert not any(host.held for host in site.cluster.hosts.values())
    assert "stop.json" not in site.world().records()
    for name in HOSTS:
        site.cluster.start(name)
    site.cluster.check()
    assert_uses(site, "b")


@pytest.mark.parametrize(("command", "dead"), [("deploy", ""), (DEPLOY, "b")])
def test_nothing_changes_without_permission_or_without_the_new_disk(edited, command, dead):
    done = run(edited("a", "b", dead=dead), command)
    assert (done.status, done.steps) == (1, [])


def test_sbd_gives_way_only_to_a_device_that_works(edited, changed):
    site = edited("a", "a")
    before = site.state()

    def deploy(cut_off):
        fencing = {"devices": [BOARD | {"params": {"cut_off": cut_off}}]}
        site.document = changed(site.document, {"fencing": fencing})
        return site.type("deploy")

    assert "ha-host2 cannot use the fencing device board" in str(deploy("ha-host2 ha-host3"))
    assert site.state()["cib"] == before["cib"]
    assert "ha-host3 cannot use" in str(deploy("ha-host3").answer["notes"])
    assert not sbd_model.fencing_of(site.cluster.cib)[0] and not site.cluster.stopped


def test_sbd_stays_if_an_unchanged_device_has_failed(edited, changed, monkeypatch):
    site = edited("a", "a")
    site.document = changed(site.document, {"fencing.devices": [BOARD]})
    assert site.type("deploy").status == 0
    monkeypatch.setattr(Minion, "fencing_change__try_devices", lambda _: {"board": "no login"})
    site.document = changed(site.document, {"fencing": {"devices": [BOARD]}})
    assert "no login" in str(site.type("deploy"))
    assert sbd_model.fencing_of(site.cluster.cib)[0]


def test_no_node_of_a_half_switched_cluster_starts(edited, monkeypatch):
    site, switch = edited("a", "b", "fence_sbd"), Minion.fencing_change__switch_stopped

    def fails_on_one(node):
        if node.host.name == "ha-host3":
            raise KvmhaError("no space left")
        return switch(node)

    take_down(site)
    with monkeypatch.context() as patched:
        patched.setattr(Minion, "fencing_change__switch_stopped", fails_on_one)
        assert "no space left" in str(site.type(DEPLOY))
    for name in HOSTS:
        site.cluster.power_on(name)
    assert not site.cluster.members
    assert "was interrupted" in str(site.type("start test=True"))
    assert site.type(DEPLOY).status == 0, site.cluster.log
    assert_uses(site, "b")


def test_the_plan_refuses_other_disks_for_an_sbd_as_found(edited, changed):
    site = edited("a", "b", "fence_sbd")
    site.document = changed(site.document, {"as_found": ["sbd"]})
    assert "remove sbd from as_found" in str(site.type("plan"))

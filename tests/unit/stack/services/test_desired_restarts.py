"""Settings that take a restart of the cluster services, judged from what those run with."""

from __future__ import annotations

import pytest

from kvmha.core.allowance import Allowance
from kvmha.core.plan import Plan
from kvmha.stack.corosync import desired as corosync_desired
from kvmha.stack.corosync import format_cmap as corosync_cmap
from kvmha.stack.corosync import format_conf as corosync_conf
from kvmha.stack.fencing import desired_sbd as sbd
from kvmha.stack.pillar import load
from kvmha.stack.services import desired_restarts

# What corosync-cmapctl 3.1.7 prints of a node of three.
CMAP = """\
nodelist.local_node_pos (u32) = 0
nodelist.node.0.name (str) = ha-host1
nodelist.node.0.nodeid (u32) = 1
nodelist.node.0.ring0_addr (str) = 192.168.56.101
nodelist.node.1.name (str) = ha-host2
nodelist.node.1.nodeid (u32) = 2
nodelist.node.1.ring0_addr (str) = 192.168.56.102
nodelist.node.2.name (str) = ha-host3
nodelist.node.2.nodeid (u32) = 3
nodelist.node.2.ring0_addr (str) = 192.168.56.103
quorum.provider (str) = corosync_votequorum
totem.cluster_name (str) = alpha
totem.crypto_cipher (str) = aes256
totem.crypto_hash (str) = sha256
totem.interface.0.knet_transport (str) = udp
totem.token (u32) = 10000
totem.transport (str) = knet
totem.version (u32) = 2
"""
ALLOWED = Allowance.from_pillar("cluster_stop")


@pytest.fixture
def spec(example):
    return load(example("diskless"))


def outstanding(spec, timeout=0, **running):
    environment = sbd.settings(spec) | running
    return {
        change.address: change.old for change in desired_restarts.of_sbd(spec, environment, timeout)
    }


def test_what_sbd_runs_with_is_held_against_the_pillar(spec):
    assert outstanding(spec, SBD_DELAY_START="7") == {}
    assert outstanding(spec, SBD_WATCHDOG_TIMEOUT="35") == {"running:SBD_WATCHDOG_TIMEOUT": "35"}
    # Pacemaker alone was restarted since: the watchdog itself tells. A driver may round.
    assert outstanding(spec, timeout=35) == {"running:SBD_WATCHDOG_TIMEOUT": "35"}
    assert outstanding(spec, timeout=16) == {}
    assert not list(
        desired_restarts.of_sbd(spec, {}, 0)
    )  # a stopped cluster reads its files anyway


@pytest.mark.parametrize(
    ("section", "key", "value", "alone"),
    [
        ("totem", "token", "12000", None),
        ("quorum", "wait_for_all", "1", True),
        ("system", "sched_rr", "no", True),
        ("totem", "cluster_name", "beta", False),
        ("totem", "crypto_hash", "sha512", False),
    ],
)
def test_what_corosync_reads_at_its_start(section, key, value, alone):
    running = corosync_cmap.parse(CMAP)
    desired = corosync_cmap.parse(CMAP)
    assert not list(desired_restarts.of_corosync(running, desired))
    desired.section(section).set(key, value)
    changes = list(desired_restarts.of_corosync(running, desired))
    assert [change.address for change in changes] == (
        [] if alone is None else [f"running:{corosync_conf.FILE}:{section}.{key}"]
    )
    assert [desired_restarts.takes_all(change) for change in changes] == (
        [] if alone is None else [not alone]
    )


def plans(spec, nodes, **running):
    """Return the plans of all nodes, of which ``nodes`` run with other settings."""
    environment = sbd.settings(spec) | running
    changes = tuple(desired_restarts.of_sbd(spec, environment, 0))
    names = [node.name for node in spec.nodes]
    vms = [vm.name for vm in spec.vms]
    return {
        name: Plan(changes, name, impact=desired_restarts.impact(spec, name, vms))
        if name in nodes
        else Plan()
        for name in names
    }


def test_only_nodes_with_older_settings_restart_and_only_when_allowed(spec):
    names = [node.name for node in spec.nodes]
    planned = plans(spec, names[1:], SBD_WATCHDOG_TIMEOUT="35")
    todo = desired_restarts.of_cluster(spec, planned, ALLOWED)
    assert [desired_restarts.node_of(change) for change in todo.changes] == names[1:]
    assert [line.partition(":")[0] for line in todo.impact] == names[1:]
    refused = desired_restarts.of_cluster(spec, planned, Allowance.from_pillar("reload"))
    assert not refused and not refused.impact
    assert all(desired_restarts.COMMAND in note and "35 -> 15" in note for note in refused.notes)
    assert desired_restarts.of_cluster(spec, dict.fromkeys(names, Plan()), ALLOWED) == Plan()


def test_preview_says_what_each_vm_does(example, changed):
    spec = load(changed(example("lab"), {"vms[0].migrate": True}))
    vm = spec.vms[0].name
    assert desired_restarts.impact(spec, "ha-host1", [vm, "stranger"]) == (
        f"ha-host1: its cluster services restart; live-migrated to another node: {vm}",
    )


def test_no_node_restarts_where_the_others_would_lose_quorum(example, changed):
    two = load(changed(example("lab"), {"nodes[2]": None, "corosync.quorum.two_node": False}))
    assert not desired_restarts.keeps_quorum(two, "ha-host1")
    planned = plans(two, ["ha-host1"], SBD_WATCHDOG_DEV="/dev/watchdog9")
    todo = desired_restarts.of_cluster(two, planned, ALLOWED)
    assert not todo and "would lose quorum" in todo.notes[0]


def test_qdevice_waits_no_longer_than_the_watchdog_in_use():
    conf = "quorum {\n device {\n model: net\n sync_timeout: %s\n }\n}\n"
    old = corosync_conf.parse(conf % 30000)

    def written(milliseconds, watchdog):
        new = corosync_conf.parse(conf % milliseconds)
        note = corosync_desired.hold_sync_timeout(old, new, watchdog)
        value = new.section("quorum").section("device").get("sync_timeout")
        assert bool(note) == (value != str(milliseconds))
        return value

    assert written(60000, watchdog=35) == "30000"
    assert written(60000, watchdog=65) == "60000"
    assert written(20000, watchdog=35) == "20000"
    assert written(60000, watchdog=0) == "60000"  # this node does not reset itself

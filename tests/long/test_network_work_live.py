"""Hosts and disks fail during announced network work, on the demo's cluster.

The outage for which the work is announced is in ``tests/long/test_network_loss_live.py``.
"""

from __future__ import annotations

import time
from itertools import combinations

import pytest

from kvmha.core.values import MILLISECOND
from kvmha.core.wait import pause
from kvmha.operations.cluster.network_work.on_node import CONSENSUS, END, UNIT
from tests.cluster.storage_loss import boots, recover, reset_since

pytestmark = pytest.mark.lab

ANNOUNCE = "salt-run kvmha.network_work duration=1h confirm=alpha"


def waiting_hosts(story):
    """Return the hosts that have the long timeout."""
    timeouts = story.everywhere("corosync-cmapctl -g runtime.config.totem.consensus")
    return {
        name for name, text in timeouts.items() if text.endswith(f" {CONSENSUS // MILLISECOND}")
    }


def end_on(story, names):
    for name in names:
        story.lab.node(name).run(f"rm -f {END}")
    story.until(lambda: not any(story.succeeds(it, f"systemctl is-active {UNIT}") for it in names))


@pytest.fixture
def announced(story):
    recover(story)
    story.lab.master.run(ANNOUNCE)
    names = {node.name for node in story.nodes}
    assert waiting_hosts(story) == names
    yield names
    story.lab.heal()
    recover(story)
    end_on(story, names)


@pytest.mark.disrupts(hosts=1, vms=["web1"])
def test_a_waiting_host_without_disks_resets_before_it_counts_as_fenced(story, announced):
    """The worst case: the others have their normal timeouts, and its own service hangs."""
    host = story.host_of("web1")
    others = announced - {host}
    end_on(story, others)
    guest, before, peer = story.guest("web1"), boots(story), story.lab.node(min(others))
    fenced = f"stonith_admin --history {host} --output-as=xml | grep -c 'status=.success'"
    earlier = peer.run(fenced, check=False).stdout

    def counts_as_fenced():
        return peer.run(fenced, check=False).stdout != earlier

    guest.wait()
    story.lab.node(host).run(f"systemctl kill --signal=STOP {UNIT}")
    assert waiting_hosts(story) == {host}
    last = guest.status()
    for disk in ("vmstore", "sbd"):
        story.lab.disk_hang(host, disk)
    began = time.monotonic()
    for other in others:
        story.lab.cut(host, other)
    story.until(lambda: reset_since(story, before) or counts_as_fenced())
    print(f"# {host} was reset after {time.monotonic() - began:.0f} s")
    assert not counts_as_fenced()
    story.until(counts_as_fenced)
    print(f"# it counted as fenced after {time.monotonic() - began:.0f} s")
    guest.wait(after=last)
    assert guest.losses(last) == []


def test_a_stall_of_all_sbd_disks_resets_nobody(story, announced):
    for name in announced:
        story.lab.disk_hang(name, "sbd")
    try:
        pause(60)  # four times the watchdog's timeout
        assert not waiting_hosts(story)
        preview = story.lab.master.run(f"{ANNOUNCE} test=True", check=False)
        assert preview.returncode == 1
        assert "ha-host1 cannot read the SBD disks" in preview.stdout + preview.stderr
    finally:
        for name in announced:
            story.lab.disk_heal(name, "sbd")
    story.until(lambda: waiting_hosts(story) == announced)


@pytest.mark.disrupts(hosts=2)
def test_hosts_with_different_timeouts_cost_no_other_host(story, announced):
    """A host dies, and returns without the announcement. Then the network is lost."""
    host = min(announced - {story.host_of("web1")})
    before = boots(story)
    story.lab.kill(host)
    story.until(lambda: reset_since(story, before))
    recover(story)
    assert boots(story) == before | {host: before[host] + 1}
    story.until(lambda: waiting_hosts(story) == announced - {host})

    for node, peer in combinations(announced, 2):
        story.lab.cut(node, peer)
    pause(60)
    story.lab.heal()
    returned = time.monotonic()
    story.until(lambda: boots(story)[host] > before[host] + 1)
    seconds = time.monotonic() - returned
    print(f"# {host} was fenced {seconds:.0f} s after the network's return")
    assert seconds < CONSENSUS.total_seconds()
    recover(story)
    assert boots(story) == before | {host: before[host] + 2}

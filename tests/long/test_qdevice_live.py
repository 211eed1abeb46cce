"""A qdevice with TLS comes to a running cluster of two, changes, and goes."""

from __future__ import annotations

import re
import time

import pytest

from kvmha.core.values import SECOND
from kvmha.core.wait import pause
from kvmha.stack.corosync.desired_network_wait import OUTAGE
from tests.cluster.network_outage import cut_all, cut_off, journal, until_all, waited_out
from tests.long.day_two import edited, run

pytestmark = [pytest.mark.lab, pytest.mark.sequence]


def tool(story, number=0) -> str:
    return story.nodes[number].run("corosync-qdevice-tool -s -v").stdout


def test_a_minion_becomes_the_server_only_by_its_own_pillar(story):
    net = {"host": f"192.168.56.10{len(story.nodes)}", "algorithm": "ffsplit", "tls": "required"}
    with edited(story) as pillar:
        pillar["corosync"]["quorum"] = {"device": {"model": "net", "votes": 1, "net": net}}
        pillar["qdevice"] = {"minion": story.nodes[-1].name}
    assert "give it the pillar kvmha_qnetd: [alpha]" in run(story, "plan", 1)


def test_it_comes_with_tls(story):
    (story.lab.paths.salt / "srv/pillar/kvmha_secrets.sls").write_text("kvmha_qnetd: [alpha]")
    story.lab.master.run(f"salt {story.nodes[-1].name} saltutil.refresh_pillar wait=True")
    run(story, "deploy")
    for number in (0, 1):
        assert re.search(r"TLS active:\s+Yes \(client certificate sent\)", tool(story, number))
        sync = story.nodes[number].run("corosync-cmapctl -g quorum.device.sync_timeout").stdout
        assert sync.split()[-1] == "10000"  # below the watchdog timeout
    assert "Nothing to change" in run(story, "plan")


def test_an_outage_with_and_without_the_server_costs_nothing(story):
    with waited_out(story) as ask_for_locks:
        cut_all(story, [node.name for node in story.nodes])
        ask_for_locks()
        pause(OUTAGE // SECOND)
        story.lab.heal()
        cut_all(story)
        pause(30)
    story.until(lambda: all("Connected" in tool(story, number) for number in (0, 1)))


@pytest.mark.disrupts(hosts=1)
def test_one_host_keeps_quorum_when_the_other_loses_power(story):
    lost = story.host_of("web1")
    (left,) = (node for node in story.nodes[:2] if node.name != lost)
    since = left.run("date +@%s").stdout.strip()
    story.lab.off(lost)
    story.until(lambda: story.running("web1", [left.name]))
    assert "non-primary component" not in left.run(f"journalctl -u corosync -S {since}").stdout
    story.lab.on(lost)
    story.until(lambda: story.succeeds(lost, "mountpoint -q /srv/vmstore"))
    left.run("crm_resource --wait")
    story.lab.wait_minions()


@pytest.mark.disrupts(hosts=1)
def test_a_host_that_loses_peer_and_server_is_not_waited_for(story):
    lost = story.host_of("web1")
    (left,) = (node.name for node in story.nodes[:2] if node.name != lost)
    until_all(story, "watching")
    began = time.time()
    cut_off(story, lost)
    story.until(lambda: story.running("web1", [left]))
    print(f"# web1 ran again after {time.time() - began:.0f} s")
    print(log := journal(story, left, began))
    assert "one side still has its network" in log
    story.lab.heal()
    story.until(lambda: story.succeeds(lost, "mountpoint -q /srv/vmstore"))
    story.lab.node(left).run("crm_resource --wait")
    story.lab.wait_minions()


def test_algorithm_and_heuristics_change(story):
    with edited(story) as pillar:
        device = pillar["corosync"]["quorum"]["device"]
        device.pop("votes", None)
        device["net"]["algorithm"] = "lms"
        device["heuristics"] = {"mode": "on", "exec": {"true": "/bin/true"}}
    run(story, "deploy")
    assert re.search(r"Algorithm:\s+LMS", tool(story))
    assert re.search(r"Heuristics result:\s+Pass", tool(story))


def test_it_goes(story):
    with edited(story) as pillar:
        pillar["corosync"].pop("quorum", None)
        pillar["qdevice"] = {"state": "absent"}
    run(story, "deploy")
    for node in story.nodes[:2]:
        votes = node.run("corosync-quorumtool -s").stdout
        assert "2Node" in votes and re.search(r"Expected votes:\s+2", votes)
        assert not story.succeeds(node.name, "systemctl is-enabled corosync-qdevice")

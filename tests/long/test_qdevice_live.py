"""A qdevice with TLS comes to a running cluster of two, changes, and goes."""

from __future__ import annotations

import re

import pytest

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

"""Two, three, five, four, two nodes by editing the pillar, beside a VM that counts on."""

from __future__ import annotations

import re

import pytest

from tests.cluster.story import Story
from tests.long.day_two import edited, kill_at, run
from tests.pieces.pillars import LINK

pytestmark = [pytest.mark.lab, pytest.mark.sequence]

# Neither `crm_node --list` nor SBD's slots: the controller of Pacemaker 2.1.5 keeps a removed node.
TRACES = """
corosync-cmapctl nodelist; cibadmin --query --xpath '//nodes|//node_state[@id]' |
    grep -o ' uname="[^"]*"'
sed -n '/kvmha/,/kvmha/p' /etc/hosts
"""


def set_nodes(story: Story, *numbers: int) -> None:
    with edited(story) as document:
        document["nodes"] = [
            {"name": f"ha-host{number}", "id": number, "links": [f"{LINK}{number}"]}
            for number in numbers
        ]


def deploy(story: Story, *numbers: int, allow: str = "reload") -> None:
    """Have these nodes be the cluster; nobody is fenced, and nothing is left of others."""
    set_nodes(story, *numbers)
    assert "changed after planning" not in run(story, f"deploy allow={allow}")
    for number in numbers:
        node = story.nodes[number - 1]
        assert set(map(int, re.findall(r"ha-host(\d)", node.run(TRACES).stdout))) == set(numbers)
        votes = node.run("corosync-quorumtool -s").stdout
        assert re.search(rf"Expected votes: +{len(numbers)}\n", votes), votes
        assert ("2Node" in votes) == (len(numbers) == 2)
    assert "Nothing to change" in run(story, "plan")


def test_nodes_are_added_as_fast_as_quorum_permits(story: Story) -> None:
    set_nodes(story, 1, 2, 3, 4)
    assert "would lose quorum" in run(story, "deploy", 1)
    deploy(story, 1, 2, 3)
    deploy(story, 1, 2, 3, 4, 5)


@pytest.mark.disrupts(hosts=1)
def test_a_dead_node_is_removed_once_it_is_fenced(story: Story) -> None:
    story.lab.off("ha-host5")
    story.until(lambda: story.succeeds("ha-host1", "crm_mon -1 | grep 'OFFLINE: . ha-host5'"))
    deploy(story, 1, 2, 3, 4)


@pytest.mark.disrupts(vms=["web1"])
def test_two_of_four_leave_with_their_vms_though_the_run_is_killed(story: Story) -> None:
    set_nodes(story, 3, 4)
    assert "cluster_stop: [ha-host1, ha-host2]" in run(story, "plan", 1)
    kill_at(story, "removal: ha-host2 leaves", "kvmha.deploy", "allow=cluster_stop")
    deploy(story, 3, 4, allow="cluster_stop")
    for name in ("ha-host1", "ha-host2"):
        assert not story.succeeds(name, "test -e /etc/corosync/authkey")
        assert not story.succeeds(name, "grep -r kvmha /root/.ssh")
        assert not story.succeeds(name, "test -e /etc/pki/qemu/server-key.pem")
        assert not story.succeeds(name, "systemctl is-enabled corosync pacemaker sbd")


def test_no_other_host_gets_the_id_of_a_former_node(story: Story) -> None:
    set_nodes(story, 3, 4, 1)
    with edited(story) as document:
        document["nodes"][2]["id"] = 5
    assert "id 5 was used by ha-host5 (hint: id: 6)" in run(story, "plan", 1)

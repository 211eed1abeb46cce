"""Settings that all nodes have to change together: live, or in one stop."""

from __future__ import annotations

import re

import pytest

from tests.long.day_two import confirm, edited, kill_at, link, run, starts
from tests.pieces.pillars import DISK

pytestmark = [pytest.mark.lab, pytest.mark.sequence]


KEY = "sha256sum /etc/corosync/authkey"
RING = "corosync-quorumtool -s | grep 'Ring ID'"  # changes with the membership


def first(story, command: str) -> str:
    return story.nodes[0].run(command).stdout.strip()


@pytest.mark.disrupts(vms=["*"])
def test_the_key_is_rotated_though_the_run_is_killed(story):
    key, ring = first(story, KEY), first(story, RING)
    vms = ",".join(vm["name"] for vm in story.spec["vms"])
    assert "VMs are running" in run(story, f"rotate_key live=True {confirm(story)}", 1)
    run(story, f"stop_vm {vms} force=True confirm={vms}")
    kill_at(story, "writing corosync's key", "kvmha.rotate_key", "live=True", confirm(story))
    run(story, f"rotate_key live=True {confirm(story)}")
    assert first(story, KEY) != key and first(story, RING) == ring
    run(story, f"start_vm {vms}")
    assert "Nothing to change" in run(story, "plan")


@pytest.mark.parametrize("network", [56, 57, None])
def test_a_link_comes_moves_and_goes(story, network):
    link(story, network)
    ring = first(story, RING)
    run(story, "deploy")
    links = first(story, "corosync-cfgtool -s")
    assert re.findall(r"addr\s+= 10\.0\.(\d+)", links) == [str(network)] * bool(network)
    assert "disconnected" not in links and first(story, RING) == ring


def test_a_node_that_reads_the_key_from_its_disk_joins(story):
    """Nothing else shows that the others run with the new one."""
    idle = {"ha-host1", "ha-host2", "ha-host3"} - {story.host_of("web1"), story.host_of("db1")}
    node = min(idle)
    run(story, f"maintenance {node} confirm={node}")
    run(story, f"maintenance {node} end=True confirm={node}")


@pytest.mark.disrupts(vms=["*"])
def test_watchdog_cipher_and_protocol_change_in_one_stop(story):
    with edited(story) as pillar:
        pillar["fencing"]["sbd"]["watchdog_timeout"] = "16s"
        pillar["storage"]["dlm_protocol"] = "sctp"
        pillar["corosync"]["crypto_cipher"] = "aes192"
    before = starts(story, "db1")
    assert "db1 is down for about" in run(story, "plan", 1)
    assert "db1 was down for at most" in run(story, "deploy allow=cluster_stop")
    assert starts(story, "db1") == before + 1
    assert re.search(r"watchdog\) *: 16", first(story, f"sbd -d {DISK}sbd dump"))
    assert first(story, "cat /sys/kernel/config/dlm/cluster/protocol") == "1"


@pytest.mark.disrupts(vms=["*"])
def test_the_cluster_is_renamed_though_the_run_is_killed_twice(story):
    xml = first(story, "cat /srv/vmstore/db1/db1.xml")
    with edited(story) as pillar:
        pillar["cluster"] = {"name": "beta", "former_names": ["alpha"]}
        pillar["storage"]["dlm_protocol"] = "tcp"
    before = starts(story, "db1")
    kill_at(story, "stopping the cluster services", "kvmha.deploy", "allow=cluster_stop")
    kill_at(story, "writing the new settings", "kvmha.deploy", "allow=cluster_stop")
    assert "was interrupted" in run(story, "start confirm=beta", 1)
    run(story, "deploy allow=cluster_stop")
    assert starts(story, "db1") == before + 1
    assert first(story, "crm_attribute --query --quiet --name cluster-name") == "beta"
    assert first(story, "cat /srv/vmstore/db1/db1.xml") == xml
    assert "Nothing to change" in run(story, "plan")

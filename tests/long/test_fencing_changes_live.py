"""A deployment that changes fencing is killed, a host is fenced, and the next run continues."""

from __future__ import annotations

import pytest

from lab import bmc
from lab.model import MASTER_ADDRESS
from tests.cluster.story import background
from tests.long.day_two import edited, run, set_secrets

pytestmark = [pytest.mark.lab, pytest.mark.sequence, pytest.mark.disrupts(hosts=1, vms=["*"])]

FIRST, SECOND, THIRD = (f"/dev/disk/by-id/scsi-lab-{name}" for name in ("sbd", "sbd2", "sbd3"))
DEPLOY = "deploy allow=cluster_stop"
CIB = "cibadmin --query --scope configuration"


def watched(node) -> set[str]:
    """Return the disks that sbd has open."""
    paths = "for pid in $(pgrep -x sbd); do readlink /proc/$pid/fd/*; done"
    script = f"for it in {FIRST} {SECOND} {THIRD}; do ({paths}) | grep -qx $(realpath $it)"
    return set(node.run(f"{script} && echo $it; done", check=False).stdout.split())


def settle(story) -> None:
    story.until(story.is_whole)
    story.nodes[0].run("crm_resource --wait")


def deploy_until(story, holds) -> None:
    """Kill the deployment; the step that a node has begun runs to its end."""
    with background(story.start(*f"kvmha.{DEPLOY}".split())) as process:
        story.until(holds, during=process)
        story.lab.master.run("pkill -KILL -f '[s]alt-run'", check=False)
    settle(story)
    story.until(lambda: "jid" not in story.lab.master.run("salt '*' saltutil.running").stdout)


def fence(story, by, victim) -> bool:
    """Fence ``victim``; return whether most of the disks that it watched got the poison pill."""
    boots, disks = victim.state()["boots"], watched(victim)
    by.run(f"stonith_admin --reboot {victim.name} --timeout 300")
    pills = [
        story.succeeds(by.name, f"sbd -d {it} list | grep '{victim.name}.reset'") for it in disks
    ]
    story.until(lambda: victim.state()["boots"] == boots + 1)
    story.until(lambda: story.succeeds(victim.name, "pgrep -x pacemakerd"))
    settle(story)
    story.lab.wait_minions()
    return 2 * sum(pills) > len(disks)


def set_disks(story, *disks: str) -> None:
    with edited(story) as pillar:
        pillar["fencing"]["sbd"]["devices"] = disks


def finish(story, *disks: str) -> None:
    run(story, DEPLOY)
    assert all(watched(node) == set(disks) for node in story.nodes)
    assert "sbd_device" not in story.nodes[0].run(CIB).stdout


def test_another_disk(story):
    first, *_, last = story.nodes
    set_disks(story, SECOND)
    plan = story.lab.master.run(f"salt-run kvmha.{DEPLOY} test=True 2>&1", check=False).stdout
    assert "fence through" in plan and "cannot fence" not in plan, plan
    deploy_until(story, lambda: watched(first) == {SECOND})
    assert watched(last) == {FIRST}
    assert fence(story, by=first, victim=last)
    finish(story, SECOND)


def test_from_one_disk_to_three(story):
    first, *_, last = story.nodes
    set_disks(story, SECOND, THIRD, FIRST)
    deploy_until(story, lambda: len(watched(first)) == 3)
    assert len(watched(last)) == 1
    assert fence(story, by=last, victim=first)
    finish(story, SECOND, THIRD, FIRST)


def set_boards(story, agent: str, user: str = bmc.USER) -> None:
    login = {"ip": MASTER_ADDRESS, "username": user, "lanplus": True, "cipher": 3}
    with edited(story) as pillar:
        devices, levels = [], []
        for node in pillar["nodes"]:
            name, nodes = f"board{node['id']}", [node["name"]]
            params = login | {"ipport": bmc.port(node["name"])}
            board = {"name": name, "agent": agent, "params": params, "nodes": nodes}
            devices.append(board | {"secrets": {"password": "ipmi"}})
            levels.append({"nodes": nodes, "level": 1, "devices": [name]})
        levels.append({"level": 2, "devices": ["sbd"]})
        pillar["fencing"] |= {"devices": devices, "levels": levels}


def test_another_agent(story):
    first, *_, last = story.nodes
    set_secrets(story, {"ipmi": bmc.PASSWORD})
    set_boards(story, "fence_ipmilan")
    run(story, "deploy")
    set_boards(story, "fence_idrac", user="nobody")
    assert "cannot use the fencing device" in run(story, "deploy", status=1)
    assert "fence_idrac" not in first.run(CIB).stdout
    set_boards(story, "fence_idrac")
    deploy_until(story, lambda: "fence_idrac" in first.run(CIB).stdout)
    assert not fence(story, by=first, victim=last), "the board has failed, and SBD has fenced"
    run(story, "deploy")

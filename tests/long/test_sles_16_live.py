"""From SLES 15 to SLES 16 by the commands of the manual, once the VMs are on GFS2.

The releases are stand-ins with the programs of Debian 12 and 13, see ``lab/suse.py``. So Pacemaker,
libvirt, QEMU and the fence agent change. Both have corosync 3, and neither has SELinux or
SUSE's check.
"""

from __future__ import annotations

import json
import re
from dataclasses import asdict

import pytest

from lab.guest_client import Status
from lab.model import CHECKOUT
from tests.cluster.drilling import SLOW
from tests.long.day_two import edited, run
from tests.long.pages import typed
from tests.pieces.pillars import DISK

pytestmark = [pytest.mark.lab, pytest.mark.sequence]

PAGE = CHECKOUT / "docs/how-to/sles-16.md"
# Anything that is made again gets another UUID, inode or time.
IDENTITIES = f"""set -e
sbd -d {DISK}sbd dump | grep UUID
blkid -p -s UUID {DISK}vmstore {DISK}lvm
lvs --nolocking --noheadings -o lv_name,lv_uuid vg
cd /srv/vmstore
stat -c '%n %i %Y' web1/web1.xml db1/db1.xml db1/disks.json
stat -c '%n %i' web1/disk0.raw
sha256sum /etc/corosync/authkey
"""


def follow(story, first, last):
    """Type the page's commands for the master from ``first`` to ``last``; return their output."""
    blocks = "\n".join(re.findall(r"```console\n(.*?)```", PAGE.read_text(), re.DOTALL))
    commands = re.search(rf"(?m)^# (?=.*{first})(?s:.*?){last}.*", blocks)[0]
    patient = commands.replace("kvmha.status", f"kvmha.status {SLOW}")
    return "".join(typed(story, command) for command in re.findall(r"(?m)^# (.+)", patient))


@pytest.fixture
def record(story):
    """Return the file with the state under SLES 15; on a kept lab, a later run finds it."""
    return story.lab.paths.root / "sles-15.json"


@pytest.mark.disrupts(vms=["*"])
def test_the_cluster_stops(story, record):
    story.nodes[0].run("cibadmin --query | grep 'type=\"external/sbd\"'")
    run(story, "stop_vm db1 force=True confirm=db1")
    identities = story.nodes[0].run(IDENTITIES).stdout
    record.write_text(json.dumps([identities, asdict(story.guest("web1").wait())]))
    follow(story, "kvmha.stop", "kvmha.stop")


@pytest.mark.disrupts(hosts=2, vms=["*"])
def test_the_hosts_are_reinstalled(story):
    for node in story.nodes:
        story.lab.off(node.name)
    follow(story, "salt-key", "salt-key")
    story.lab.reinstall_all("sles-16")
    story.lab.wait_minions()  # the lab accepts their keys
    follow(story, "sync_all", "sync_all")


def test_the_plan_creates_and_fences_nothing(story):
    with edited(story) as pillar:
        pillar["validate"], pillar["vms"][1]["stopped"] = {"failover": True}, False
    assert "db1: was stopped on purpose" in run(story, "plan", status=1)
    with edited(story) as pillar:
        pillar["vms"][1]["stopped"] = True
    plan = follow(story, "kvmha.plan", "kvmha.plan")
    assert "VM web1: added to the cluster" in plan
    assert not re.search(r"formatted|:header|\b(lv|vg):vg|host is fenced|data_loss", plan)


@pytest.mark.disrupts(vms=["web1"])
def test_one_deployment_starts_the_same_vms(story, record):
    identities, status = json.loads(record.read_text())
    follow(story, "kvmha.deploy", "kvmha.status")
    guest, before = story.guest("web1"), Status(**status)
    guest.wait(after=before)
    assert not guest.losses(before)
    assert story.host_of("db1") is None
    assert story.nodes[0].run(IDENTITIES).stdout == identities


@pytest.mark.disrupts(hosts=1)
def test_the_new_fence_agent_works(story):
    story.nodes[0].run("cibadmin --query | grep 'type=\"fence_sbd\"'")
    before = story.guest("web1").wait()
    follow(story, "prove_failover", "prove_failover")
    story.guest("web1").wait(after=before)
    assert not story.guest("web1").losses(before)

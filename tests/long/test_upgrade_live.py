"""A cluster that an earlier release deployed is upgraded by the manual, and no VM restarts.

The lab's master runs a copy of the release's Salt code, which is then replaced.
"""

from __future__ import annotations

import json
import re

import pytest

from tests.long.day_two import edited
from tests.long.upgrading import deploy_release, lives, upgrade

pytestmark = [pytest.mark.lab, pytest.mark.sequence]

RELEASE = "71ad376a"


@pytest.fixture(scope="module")
def copy(story, tmp_path_factory):
    """Deploy with the release; return the folder from which the master has it."""
    folder = tmp_path_factory.mktemp("release")
    with edited(story) as pillar:
        del pillar["vms"][0]["migrate"]  # the upgrade switches it on
    deploy_release(story, RELEASE, folder)
    return folder


def backups(story):
    done = story.lab.master.run("salt-run --out=json kvmha.backups")
    return set(json.loads(done.stdout)["backups"])


def agents_in_use(story):
    cib = story.nodes[0].run("cibadmin --query --scope status").stdout
    return {
        line.split('provider="')[1].split('"')[0]
        for line in cib.splitlines()
        if re.search('ce id="(vm|fs)-', line)
    }


def test_the_steps_of_the_manual_upgrade_the_cluster_and_restart_no_vm(story, copy):
    before = lives(story)
    assert agents_in_use(story) == {"heartbeat"}
    story.lab.master.run("salt-run kvmha.backup")
    old_backups = backups(story)

    printed = upgrade(story, copy)

    assert "never runs twice" in printed["salt-run kvmha.plan"]
    assert not re.search("is damaged|a newer kvmha", "".join(printed.values()))
    assert agents_in_use(story) == {"kvmha"}
    assert story.succeeds("ha-host1", "crm_resource -r vm-ocfs1 -m -g allow-migrate | grep true")
    assert story.succeeds("ha-host1", "grep ' tls$' /etc/kvmha/migration-routes")
    assert old_backups and old_backups <= backups(story)
    assert story.deploy()["changes"] == 0
    assert lives(story) == before


def test_migration_and_guest_checks_are_switched_on_without_a_restart(story):
    before = lives(story)
    with edited(story) as pillar:
        _, gfs1, vol1, _ = pillar["vms"]
        vol1["migrate"] = True
        gfs1["monitor"] = {"serial": {"max_age": "30s"}}
        pillar["libvirt"]["migration"] = {"bandwidth": 100}
    assert story.deploy()["changes"]
    assert lives(story) == before
    assert story.succeeds("ha-host1", "crm_resource -r vm-vol1 -g migration_speed | grep -x 100")

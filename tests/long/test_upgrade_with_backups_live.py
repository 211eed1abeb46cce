"""A release is upgraded by the manual. web1 has a chain of backups, web2 a snapshot."""

from __future__ import annotations

import pytest

from lab.nas import MOUNT
from tests.cluster.outages import night_of
from tests.long.day_two import edited, run
from tests.long.upgrading import deploy_release, lives, upgrade

pytestmark = [pytest.mark.lab, pytest.mark.sequence]

COMMITS = {"1.0.0": "1e032b12", "1.1.0": "984f7f85", "1.2.0": "18b8da03"}
# Words of the CIB, by the last release that lacks them.
NEW = {
    "1.0.0": {'on-fail="block"', "location-keep-vms", "migration-limit", "kvmha-retry"}
    | {"uplink-watch", 'kvmha" type="Filesystem'},
    "1.1.0": {'kvmha" type="controld', "cluster-recheck-interval"},
}


def backups(story, vm):
    return story.nodes[0].run(f"ls {MOUNT}/alpha/{vm}", check=False).stdout.split()


def until_the_schedule_saves(story, vm):
    """The service is started as its timer would within five minutes."""
    host = story.lab.node(story.host_of(vm))
    tick = "systemctl is-active kvmha-backups.timer && systemctl start kvmha-backups"
    story.until(lambda: story.succeeds(host.name, tick) and bool(backups(story, vm)))


def around(story, vm, command, words):
    """Run ``command``, which must print ``words``; return the counts that it may have saved."""
    first = story.guest(vm).wait().acknowledged
    assert words in run(story, command)
    return range(first, story.guest(vm).status().acknowledged + 2)


def assert_goes_back(story, vm, command, counts):
    guest = story.guest(vm)
    before = guest.status()
    run(story, command)
    after = guest.wait(after=before)
    assert before.acknowledged not in counts
    assert after.found in counts and after.journal == "intact"


@pytest.fixture(scope="module", params=COMMITS, autouse=True)
def version(request):
    """Each has a lab of its own: see the catalog."""
    return request.param


@pytest.fixture(scope="module")
def night(story):
    with night_of(story) as made:
        yield made


@pytest.fixture(scope="module")
def release(story, version, night, tmp_path_factory):
    deploy_release(story, COMMITS[version], folder := tmp_path_factory.mktemp("release"))
    return folder


@pytest.fixture(scope="module")
def saved(story, release):
    """Return the guests' counts in the last backup and in the snapshot, both by the release."""
    until_the_schedule_saves(story, "web1")
    run(story, "backup_vm web1")  # the schedule may have found the VM still stopped
    return {
        "web1": around(story, "web1", "backup_vm web1", "incremental"),
        "web2": around(story, "web2", "snapshot_vm web2 old", "old"),
    }


def test_the_upgrade_brings_agents_and_settings_and_restarts_no_vm(story, version, release, saved):
    new = {words for last in NEW if last >= version for words in NEW[last]}

    def present():
        text = story.nodes[0].run("cibadmin --query --scope configuration").stdout
        return {words for words in new if words in text}

    before = lives(story)
    assert not present()
    upgrade(story, release)
    assert present() == new
    assert story.deploy()["changes"] == 0
    assert not story.succeeds(story.nodes[0].name, "cd /srv/vmstore/.virtlockd; touch a; rm a")
    print(f"QEMU before: {before}, after: {lives(story)}")
    assert lives(story) == before


@pytest.mark.disrupts(reverts=["web2"])
def test_the_old_snapshot_reverts(story, saved):
    assert_goes_back(story, "web2", "revert_vm web2 old confirm=web2", saved["web2"])


@pytest.mark.disrupts(reverts=["web1"])
def test_the_old_chain_restores(story, saved):
    command = "restore_vm web1 confirm=web1 allow='{data_loss: [web1]}'"
    assert_goes_back(story, "web1", command, saved["web1"])


def test_the_schedule_goes_on(story):
    assert not backups(story, "web2")
    with edited(story) as pillar:
        del pillar["vm_backups"]["exclude"]
    run(story, "deploy")
    until_the_schedule_saves(story, "web2")


@pytest.mark.disrupts(vms=["web1"])
def test_a_message_arrives(story, night):
    assert not night.messages("vm_failed")
    night.host.run("kill -KILL $(cat /run/libvirt/qemu/web1.pid)")
    night.until_told("vm_failed")
    night.until_resolved("vm_failed")
    night.print_messages()

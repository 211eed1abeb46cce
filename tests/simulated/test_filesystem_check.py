"""fsck runs only while no host can have the filesystem mounted, and nothing mounts it meanwhile."""

from __future__ import annotations

import pytest

from kvmha.operations.storage.filesystem_check.fsck import Outcome
from tests.simulated.simulated_world import Minion

CHECK = "check_filesystem vmstore confirm=vmstore"


def hosts_with(site, resource):
    return [host for host in site.cluster.hosts if resource in site.cluster.active_on(host)]


@pytest.fixture
def held(site_with):
    site = site_with({"unmanaged": "remove"})
    site.fault("leftovers", "/srv/vmstore/damage")
    assert "has failed the check" in str(site.type(CHECK).problems)
    return site


def test_a_silent_member_prevents_the_check_and_a_fenced_host_does_not(site_with):
    site = site_with()
    world = site.world()
    world.lag = {"ha-host1": 10_000}
    assert "ha-host1 does not respond, and may use" in str(site.type(CHECK, world).problems)
    assert not world.steps
    site.fault("power_off", "ha-host1")
    assert site.type(CHECK).status == 0


@pytest.mark.parametrize("option", ["end=True", "repair=True allow=data_loss"])
def test_an_earlier_fsck_prevents_both_a_mount_and_a_repair(held, monkeypatch, option):
    def use(node, name):
        return "open in fsck.ocfs2 (pid 7)" if node.host.name == "ha-host3" else ""

    monkeypatch.setattr(Minion, "filesystem_check__use", use)
    assert "ha-host3: vmstore is open in fsck" in str(held.type(f"{CHECK} {option}").problems)
    assert "/srv/vmstore/damage" in held.cluster.files
    assert not hosts_with(held, "fs-vmstore")


def test_a_repair_that_never_began_is_reported_with_its_reason(held, monkeypatch):
    reason = "fsck.ocfs2: Cluster stack specified does not match the one currently running"
    outcome = Outcome(0, (reason,), is_clean=False, has_finished=False)
    monkeypatch.setattr(Minion, "filesystem_check__run_fsck", lambda *_, **__: outcome)
    problems = str(held.type(f"{CHECK} repair=True allow=data_loss").problems)
    assert "vmstore is not repaired" in problems and reason in problems
    assert not hosts_with(held, "fs-vmstore")


def test_neither_a_boot_nor_a_deployment_nor_a_start_mounts_it(held):
    held.fault("power_off", "ha-host2")
    held.fault("power_on", "ha-host2")
    assert not held.type("plan").answer["changes"]
    assert "the check of filesystem vmstore has not ended" in str(held.type("plan").problems)
    held.type("start_vm db1")
    assert not hosts_with(held, "fs-vmstore")
    assert len(hosts_with(held, "fs-fast")) == 3
    assert "= CHECKING fs-vmstore-clone" in held.summary()


def test_a_disk_that_only_the_pillar_names_is_not_checked(site_with, changed):
    site = site_with()
    other = {"storage.filesystems[0].device": "/dev/disk/by-id/scsi-other"}
    site.document = changed(site.document, other)
    assert "scsi-other in the pillar" in str(site.type(CHECK).problems)
    assert hosts_with(site, "fs-vmstore")


def test_an_exclusive_volume_stays_on_the_host_of_the_check(site_with):
    group = {"name": "vg", "devices": ["/dev/disk/by-id/scsi-lab-lvm"], "access": "exclusive"}
    single = {"name": "one", "type": "ext4", "device": "/dev/vg/one", "mount": "/srv/one"}
    groups = [group | {"volumes": [{"name": "one", "size": "1GiB"}]}]
    site = site_with({"storage.volume_groups": groups, "storage.filesystems[2]": single})
    site.fault("power_off", "ha-host1")
    site.fault("leftovers", "/srv/one/damage")
    (host,) = hosts_with(site, "lv-vg-one")
    assert f"log on {host}" in str(site.type("check_filesystem one confirm=one").problems)
    wish = '<rsc_location id="wish" rsc="lv-vg-one" node="ha-host1" score="1000"/>'
    site.cluster.cib = site.cluster.cib.replace("<constraints>", f"<constraints>{wish}")
    site.fault("power_on", "ha-host1")
    assert hosts_with(site, "lv-vg-one") == [host]
    assert site.type("check_filesystem one confirm=one end=True").status == 0
    assert hosts_with(site, "fs-one") and "kvmha-check" not in site.cluster.cib

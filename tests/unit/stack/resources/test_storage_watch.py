"""What the CIB says about storage failover, and how older configurations get it."""

from __future__ import annotations

import pytest
from lxml.builder import E

from kvmha.core.values import SECOND
from kvmha.model import timeouts
from kvmha.stack.pacemaker.cib import document, merge, versions
from kvmha.stack.pillar import load
from kvmha.stack.resources.agents import switch
from kvmha.stack.resources.desired import build
from kvmha.stack.resources.storage_watch import Watched, needed_by, watched
from kvmha.upgrades import cib_backups
from tests.conftest import ROOT
from tests.pieces.pillars import DISK, DISK_OF, on_storage, xfs_on_a_volume

RELEASED = ROOT / "tests/cases/cib/released_cluster_gets_the_agents/observed.xml"
TARGET = {"iqn": "iqn.2026-11.com.example:san1", "portals": ["192.0.2.1", "192.0.2.2"]}


def test_each_vm_needs_its_own_storage():
    spec = load(on_storage(DISK_OF)["kvmha"])
    assert {vm.name: needed_by(spec, vm) for vm in spec.vms} == {
        "ocfs1": ["fs-vmstore"],
        "gfs1": ["fs-gfs"],
        "vol1": ["fs-vmstore", "vg-vg"],
        "lun1": ["fs-vmstore", "lun-scsi-lab-raw"],
    }


@pytest.mark.parametrize(
    ("disk", "avoid", "needed"),
    [
        ({"source": {"dev": f"{DISK}spare"}}, [], ["lun-scsi-lab-spare"]),
        ({"source": {"dev": "/dev/mapper/vg-old"}}, [], ["vg-vg"]),
        ({"source": {"dev": f"{DISK}spare"}}, ["ha-host1"], []),
        ({"source": {"dev": f"{DISK}spare"}, "device": "cdrom"}, [], []),
    ],
)
def test_the_disks_of_an_adopted_vm_are_watched_too(changed, disk, avoid, needed):
    disks = [{"type": "block", "target": {"dev": "sdx", "bus": "scsi"}, **disk}]
    changes = {"vms[0].domain": {"devices": {"disks": disks}}, "vms[0].avoid": avoid}
    changes["storage.volume_groups[0].volumes[1]"] = {"name": "old", "size": "1GiB"}
    spec = load(changed(on_storage(DISK_OF)["kvmha"], changes))
    assert needed_by(spec, spec.vms[0]) == ["fs-vmstore", *needed]
    assert set(needed) <= {each.name for each in watched(spec)}


def test_luns_with_the_same_file_name_are_told_apart(example, changed):
    disks = [{"device": f"/dev/{group}/data", "size": "1GiB"} for group in ("vga", "vgb")]
    spec = load(changed(example("lab"), {"vms[0].disks": disks}))
    names = [each.name for each in watched(spec)]
    assert names == needed_by(spec, spec.vms[0])
    assert names[1] == "lun-data" != names[2]


def test_a_single_mount_is_banned_from_a_host_that_has_lost_it():
    tree = build(load(xfs_on_a_volume()["kvmha"]), "sbd").tree
    bans = tree.xpath("//rsc_location[rule/@score='-INFINITY']")
    found = {ban.get("rsc"): ban.find("rule/expression").get("attribute") for ban in bans}
    assert found == {"fs-dbfiles": "kvmha-lost-fs-dbfiles"}


def test_volumes_are_watched_through_the_disks_of_their_group(changed):
    volumes = [{"name": "vol1", "size": "1GiB", "access": "exclusive"}]
    volumes.append({"name": "gfs", "size": "1GiB"})
    changes = {"storage.volume_groups[0].volumes": volumes}
    changes["storage.filesystems[1].device"] = "/dev/vg/gfs"
    assert watched(load(changed(on_storage(DISK_OF)["kvmha"], changes)))[1:3] == [
        Watched("fs-gfs", (f"{DISK}lvm",), ("/srv/gfs",)),
        Watched("vg-vg", (f"{DISK}lvm",), ("/dev/vg/vol1",)),
    ]


@pytest.mark.parametrize(
    ("changes", "seconds"),
    [
        ({}, 30),
        ({"storage.failover": {"timeout": "2min"}}, 120),
        ({"storage.failover": {"enabled": False}}, 0),
        ({"storage.multipath": {"defaults": {"fast_io_fail_tmo": 25}}}, 50),
        ({"storage.iscsi": {"targets": [TARGET]}}, 30),
        ({"storage.iscsi": {"targets": [TARGET | {"replacement_timeout": "20s"}]}}, 60),
    ],
)
def test_the_timeout_outlasts_a_path_failover(example, changed, changes, seconds):
    assert timeouts.derive(load(changed(example("lab"), changes))).storage_loss == seconds * SECOND


def test_an_override_in_cib_keeps_the_agent_and_decides_the_time_to_stop(example, changed):
    override = {"id": "vm-web1", "agent": "ocf:heartbeat:VirtualDomain"}
    override["ops"] = [{"name": "stop", "interval": "0s", "timeout": "20min"}]
    tree = build(load(changed(example("lab"), {"cib": {"resources": [override]}})), "sbd").tree
    assert tree.xpath("//primitive[@id='vm-web1']/@provider") == ["kvmha"]
    assert not tree.xpath("//nvpair[@name='shutdown_timeout']")


def test_a_backup_from_before_the_agents_is_restored_with_them(example):
    desired = build(load(example("lab")), "external/sbd")
    current = document.parse(merge.edit(RELEASED.read_text(), desired)[0]).find("configuration")
    saved = document.parse(RELEASED.read_text())
    cib_backups.upgrade(saved.find("configuration"), current)
    versions.restore(current, saved.find("configuration"))
    changes = merge.edit(document.xml_text.text_of(current.getparent()), desired)[1]
    assert [change for change in changes if "fencing" not in change.address] == []


def test_an_older_backup_gets_the_bans_for_lost_storage_once(example, changed):
    desired = build(load(changed(example("lab"), {"vms[0].migrate": True})), "external/sbd")
    text = merge.edit(document.EMPTY, desired)[0]
    saved, current = (document.parse(text).find("configuration") for _ in range(2))
    for name, target, attribute in (
        ("new-pattern", {"rsc-pattern": "^vm-"}, "kvmha-lost-x"),
        ("new-vm", {"rsc": "vm-web1"}, "kvmha-lost-x"),
        ("new-absent-vm", {"rsc": "vm-later"}, "kvmha-lost-x"),
        ("new-of-operator", {"rsc": "vm-web1"}, "room"),
    ):
        rule = E.rule(E.expression(attribute=attribute))
        current.find("constraints").append(E.rsc_location(rule, target, id=name))
    cib_backups.upgrade(saved, current)
    cib_backups.upgrade(saved, current)
    assert saved.xpath(".//@id[starts-with(., 'new-')]") == ["new-pattern", "new-vm"]


def test_each_stage_of_a_deployment_switches_its_own_resources(example, changed):
    named = {"resources": [{"id": "fs-vmstore", "agent": "ocf:heartbeat:Filesystem"}]}
    spec, text = load(changed(example("lab"), {"cib": named})), RELEASED.read_text()
    planned = {change.address for change in switch.edit(text, build(spec, "external/sbd")).changes}
    for part, switched in {
        "locking": ("dlm",),
        "filesystems": ("fs-vmstore",),
        "vms": ("vm-web1",),
    }.items():
        edited = switch.edit(text, build(spec, "external/sbd", part))
        assert edited.switched == switched
        assert {change.address for change in edited.changes} <= planned
        text = edited.text

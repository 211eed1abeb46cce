"""Which VMs have a CD drive, and what a running VM takes of another medium or network."""

from __future__ import annotations

import pytest

from kvmha.pillar import load
from kvmha.vm_backup.restore import domain as restore_domain
from kvmha.vms.cdrom import desired as cdrom
from kvmha.vms.domain import format as domain
from kvmha.vms.domain.desired import build, complete
from kvmha.vms.domain.live import live

ONE, TWO = "/srv/vmstore/iso/one.iso", "/srv/vmstore/iso/two.iso"


@pytest.fixture
def spec_of(example, changed):
    def spec(**keys):
        vm = {"name": "db1", "memory": "1GiB", **keys}
        cluster = load(changed(example("three_node"), {"vms": [vm], "validate": None}))
        return cluster, cluster.vms[0]

    return spec


@pytest.fixture
def deploy(spec_of):
    def deployed(stored=None, **keys):
        root = complete(*spec_of(**keys), stored, {})
        assert not domain.diff("db1", root, complete(*spec_of(**keys), root, {}))
        return root

    return deployed


def medium(root):
    return cdrom.medium_in(cdrom.drive_of(root))


def test_an_existing_vm_gets_a_drive_only_by_the_key_and_then_keeps_it(deploy, spec_of):
    old = deploy(build(*spec_of()), os="linux")
    assert not old.xpath("devices/disk | os/boot")
    loaded = deploy(old, cdrom=ONE)
    assert medium(loaded) == ONE and not live("db1", old, loaded).steps
    (step,) = live("db1", loaded, deploy(loaded)).steps
    assert (step.change.old, step.change.new) == (ONE, "no CD")


def test_a_command_is_forgotten_once_the_pillar_has_changed(deploy):
    cdrom.override(root := deploy(), ONE)
    assert medium(root := deploy(root, vcpus=2)) == ONE
    assert medium(root := deploy(root, cdrom=TWO)) == TWO
    assert medium(deploy(root)) == ""


def test_the_drive_gives_way_to_a_disk_and_a_boot_order_of_the_pillar(deploy):
    disks = [{"file": "a.raw", "size": "1GiB", "bus": "sata", "target": "sde"}]
    order = {"devices": {"disks": [{"target": {"dev": "sde"}, "boot": {"order": 1}}]}}
    root = deploy(deploy(cdrom=ONE), cdrom=ONE, disks=disks, domain=order)
    assert domain.disk_files(root) == {"sde": "/srv/vmstore/db1/a.raw", "sdd": ONE}
    assert not root.xpath("os/boot | devices/disk[@device='disk'][readonly or alias]")


def test_a_restored_vm_has_its_drive_but_no_file_that_the_backup_names(deploy):
    root, left_out = restore_domain.hardware(deploy(cdrom=ONE), "db1", [])
    assert not left_out
    assert cdrom.drive_of(deploy(root)).find("source") is None


def test_a_vlan_changes_at_once_and_a_model_at_the_next_start(deploy):
    running = deploy(interfaces=[{"bridge": "br0", "vlan": 42}])
    stored = deploy(running, interfaces=[{"bridge": "br0", "vlan": 43, "model": "e1000"}])
    todo = live("db1", running, stored)
    (step,) = todo.steps
    assert '<tag id="43"/>' in step.xml and "e1000" not in step.xml
    assert [change.new for change in todo.rest] == ["e1000"]

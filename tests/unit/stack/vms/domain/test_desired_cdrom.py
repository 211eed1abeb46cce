"""Which VMs have a CD drive, and what a running VM takes of another medium or network."""

from __future__ import annotations

from dataclasses import replace

import pytest

from kvmha.core.errors import Refused
from kvmha.stack.pillar import load
from kvmha.stack.vm_backup import desired_domain
from kvmha.stack.vms.actions.install import by_hand
from kvmha.stack.vms.domain import desired_cdrom as cdrom
from kvmha.stack.vms.domain import format as domain
from kvmha.stack.vms.domain.desired import Observed, build, complete, desired_xml
from kvmha.stack.vms.domain.desired_disks import FINISHED, Block, ObservedDisks
from kvmha.stack.vms.domain.live import live
from kvmha.stack.vms.files import places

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


def test_an_empty_drive_whose_format_libvirt_has_left_out_is_no_drift(deploy, spec_of):
    root = deploy(deploy(cdrom=ONE))
    del cdrom.drive_of(root).find("driver").attrib["type"]
    assert desired_xml(*spec_of(), Observed("ocfs2", True, domain.render(root))) is None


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
    root, left_out = desired_domain.hardware(deploy(cdrom=ONE), "db1", [])
    assert not left_out
    assert cdrom.drive_of(deploy(root)).find("source") is None


def test_a_vlan_changes_at_once_and_a_model_at_the_next_start(deploy):
    running = deploy(interfaces=[{"bridge": "br0", "vlan": 42}])
    stored = deploy(running, interfaces=[{"bridge": "br0", "vlan": 43, "model": "e1000"}])
    todo = live("db1", running, stored)
    (step,) = todo.steps
    assert '<tag id="43"/>' in step.xml and "e1000" not in step.xml
    assert [change.new for change in todo.rest] == ["e1000"]


def test_an_empty_drive_does_not_keep_a_cd_of_the_domain_from_booting(deploy):
    own = {"device": "cdrom", "source": {"file": ONE}, "target": {"dev": "sde", "bus": "sata"}}
    settings = {"os": {"boot": ["cdrom", "hd"]}, "devices": {"disks": [own]}}
    for stored in (None, deploy()):
        root = deploy(stored, domain=settings)
        assert [*map(cdrom.medium_in, root.xpath("devices/disk"))] == [ONE]
    asked_for = deploy(root, domain=settings, cdrom=TWO)
    assert cdrom.drive_of(deploy(asked_for, domain=settings)) is not None
    assert cdrom.drive_of(deploy(driver_disk=ONE, seed={"user_data": "#cloud-config"})) is not None


def test_the_boot_order_of_a_copy_gives_way_to_that_of_the_pillar(deploy):
    root = deploy(desired_domain.hardware(deploy(), "db1", [])[0])
    assert root.xpath("os/boot/@dev") == ["hd", "cdrom"]
    order = {"devices": {"disks": [{"target": {"dev": "vda"}, "boot": {"order": 1}}]}}
    root = deploy(root, disks=[{"file": "a.raw", "size": "1GiB"}], domain=order)
    assert not root.xpath("os/boot")


def test_a_vm_does_not_leave_the_filesystem_of_its_cd(deploy, spec_of, monkeypatch):
    spec, vm = spec_of(disks=[{"file": "a.raw", "size": "1GiB"}])
    home, root = spec.filesystem_of(vm), deploy()
    both = (home, replace(home, name="fast", mount="/srv/fast"))
    spec = replace(spec, storage=replace(spec.storage, filesystems=both))
    moving = replace(spec, moving_vms=(replace(vm, filesystem="fast"),))
    monkeypatch.setattr(places, "_root", lambda *_: root)
    for cluster, path in ((moving, ONE), (spec, "/srv/fast/iso/a.iso")):
        cdrom.override(root, path)
        with pytest.raises(Refused, match="cdrom db1 eject=True"):
            places.refuse_mistakes(cluster, vm)
    places.refuse_mistakes(spec, replace(vm, cdrom=TWO))
    places.refuse_mistakes(spec, replace(vm, disks=(replace(vm.disks[0], filesystem="fast"),)))
    cdrom.override(root, "/srv/vmstore/db1/install.iso")  # moves with the VM
    places.refuse_mistakes(moving, vm)


NEW, LUN = {"file": "new.qcow2", "size": "1GiB"}, {"device": "/dev/mapper/lun", "size": "1GiB"}


@pytest.mark.parametrize(
    ("disks", "record", "is_forced"),
    [
        ([NEW], "", True),
        ([LUN], "", True),
        ([LUN], FINISHED, False),  # only its XML was lost
        ([NEW, LUN | {"existing": True}], "", False),
        ([], "", False),  # its disks may be under domain
    ],
)
def test_a_deployment_forces_the_cd_only_on_disks_that_it_creates(
    spec_of, monkeypatch, disks, record, is_forced
):
    (spec, vm), written = spec_of(cdrom=ONE, disks=disks), []
    monkeypatch.setattr("kvmha.core.files.write", lambda path, _: written.append(path.name))
    observed = Observed(disks=ObservedDisks({LUN["device"]: Block(record=record)}))
    by_hand.prepare(None, spec, vm, observed, domain.render(complete(spec, vm, None, {})))
    assert written == [".boot-cd"] * is_forced

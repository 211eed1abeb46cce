"""What shared volume groups and their volumes need, and what is refused."""

from __future__ import annotations

import dataclasses

import pytest

from kvmha.core.consent import UNKNOWN, Signature
from kvmha.core.errors import InvalidInput, KvmhaError, Refused
from kvmha.core.plan import Action, Disruption
from kvmha.model.cib import Cib, Constraint
from kvmha.model.volumes import volumes
from kvmha.stack.host import platforms
from kvmha.stack.host.desired_packages import packages_for
from kvmha.stack.pacemaker.cib import document as cib
from kvmha.stack.pacemaker.cib import merge as cib_merge
from kvmha.stack.pillar import load
from kvmha.stack.resources import desired
from kvmha.stack.resources.lvm import resources
from kvmha.stack.storage.lvm import desired as lvm_desired
from kvmha.stack.storage.lvm.format_report import Group, Volume

MIB = 1024 * 1024
ONE, TWO = (
    "/dev/disk/by-id/dm-uuid-mpath-36001405aa11bb22cc33dd44ee55ff662",
    "/dev/disk/by-id/dm-uuid-mpath-36001405aa11bb22cc33dd44ee55ff663",
)
BLANK = lvm_desired.ObservedDisk()
OURS = lvm_desired.ObservedDisk(known="/dev/dm-1", group="vg-vms")
EXT4 = lvm_desired.ObservedDisk((Signature("ext4", "mine"),), stamp=lambda: "5ea1")


@pytest.fixture
def spec(example):
    return load(example("shared_lvm"))


def consenting(example, changed, *devices):
    entries = [f"{device} 5ea1" for device in devices]
    return load(changed(example("shared_lvm"), {"consent": {"overwrite": entries}}))


def group(
    *volumes_there, lock="dlm", devices=("/dev/dm-1", "/dev/dm-2"), free=10_000 * MIB, missing=0
):
    return Group("vg-vms", "u-u", lock, 4 * MIB, free, devices, tuple(volumes_there), missing)


def plan(spec, observed=None, first=BLANK, two=BLANK):
    return lvm_desired.plan_group(
        spec, spec.storage.volume_groups[0], observed, {ONE: first, TWO: two}
    )


def volume(spec, name="db1"):
    return next(item for item in volumes(spec) if item.volume.name == name)


def test_blank_disks_become_a_group_without_consent(spec):
    todo = plan(spec)
    assert [change.text() for change in todo.changes] == [f"+ vg:vg-vms = {ONE}, {TWO} (lock: dlm)"]
    assert todo.disruption is Disruption.NONE


def test_a_physical_volume_in_no_group_holds_nothing(spec):
    idle = lvm_desired.ObservedDisk((Signature("LVM2_member"),), known="/dev/dm-1")
    assert plan(spec, first=idle).disruption is Disruption.NONE


def test_a_right_group_is_adopted_as_it_is(spec):
    both = lvm_desired.ObservedDisk(known="/dev/dm-2", group="vg-vms")
    assert not plan(spec, group(), OURS, both)


@pytest.mark.parametrize(
    "content",
    [
        EXT4,
        lvm_desired.ObservedDisk((Signature(UNKNOWN),), stamp=lambda: "5ea1"),
        lvm_desired.ObservedDisk(known="/dev/dm-1", group="vg-other", stamp=lambda: "5ea1"),
    ],
    ids=["filesystem", "unknown", "another_group"],
)
def test_content_takes_consent(spec, example, changed, content):
    with pytest.raises(Refused, match=f"{ONE} contains .*consent: {{overwrite"):
        plan(spec, first=content)
    agreed = consenting(example, changed, ONE)
    todo = plan(agreed, first=content)
    assert todo.disruption is Disruption.DATA_LOSS
    group_ = agreed.storage.volume_groups[0]
    idle = lvm_desired.ObservedDisk(known="/dev/dm-2")
    assert lvm_desired.to_empty(group_, {ONE: content, TWO: idle}) == [ONE]


def test_a_disk_in_use_is_refused_whatever_the_consent(example, changed):
    busy = lvm_desired.ObservedDisk((Signature("ext4"),), in_use="mounted at /mnt")
    with pytest.raises(Refused, match="mounted at /mnt"):
        plan(consenting(example, changed, ONE), first=busy)


def test_a_disk_more_is_added_and_a_disk_less_is_kept(spec):
    grown = plan(spec, group(devices=("/dev/dm-1",)), OURS, BLANK)
    assert [change.text() for change in grown.changes] == [f"~ vg:vg-vms:devices: None -> {TWO}"]
    both = lvm_desired.ObservedDisk(known="/dev/dm-2", group="vg-vms")
    todo = plan(spec, group(devices=("/dev/dm-1", "/dev/dm-2", "/dev/dm-9")), OURS, both)
    assert not todo
    assert todo.notes == ("vg-vms has disks that are not in the pillar: /dev/dm-9 (kept)",)


@pytest.mark.parametrize(
    ("observed", "first", "message"),
    [
        (group(lock=""), OURS, "lock type is none, not dlm.*vgchange --lock-type dlm"),
        (group(lock="sanlock"), OURS, "lock type is sanlock"),
        (group(missing=1), OURS, "is missing 1 of its disks"),
        (group(devices=("/dev/dm-7",)), BLANK, "on other disks: /dev/dm-7"),
    ],
)
def test_another_group_of_that_name_is_an_error_that_says_what_to_do(
    spec, observed, first, message
):
    with pytest.raises(KvmhaError, match=message):
        plan(spec, observed, first, BLANK)


def test_commands_never_force(spec):
    vg = spec.storage.volume_groups[0]
    made = lvm_desired.commands(spec, vg, exists=False, add=[ONE, TWO])
    assert made == ["vgcreate", "--shared", "vg-vms", ONE, TWO]
    assert lvm_desired.commands(spec, vg, exists=True, add=[TWO]) == ["vgextend", "vg-vms", TWO]


def test_a_volume_is_made_in_whole_extents(spec):
    todo = lvm_desired.plan_volume(volume(spec), group(free=300 * 1024 * MIB))
    assert [change.text() for change in todo.changes] == ["+ lv:vg-vms/db1 = 200GiB, exclusive"]
    assert lvm_desired.lvcreate(volume(spec))[:3] == ["lvcreate", "--activate", "ey"]
    assert lvm_desired.lvcreate(volume(spec, "images"))[:3] == ["lvcreate", "--activate", "sy"]


def test_a_volume_is_planned_before_its_group_is_there(spec):
    assert lvm_desired.plan_volume(volume(spec), None).changes[0].action is Action.CREATE


def test_a_volume_grows_and_never_shrinks(spec):
    size = 200 * 1024 * MIB
    assert not lvm_desired.plan_volume(volume(spec), group(Volume("db1", "u", size)))
    smaller = Volume("db1", "u", size - 8 * MIB)
    todo = lvm_desired.plan_volume(volume(spec), group(smaller))
    assert [change.text() for change in todo.changes] == [
        "~ lv:vg-vms/db1:size: 204792MiB -> 200GiB"
    ]
    larger = lvm_desired.plan_volume(volume(spec), group(Volume("db1", "u", 2 * size)))
    assert not larger
    assert "never shrunk" in larger.notes[0]


def test_more_than_there_is_free_is_refused(spec):
    with pytest.raises(KvmhaError, match="needs 200GiB more, but vg-vms has only 10000MiB free"):
        lvm_desired.plan_volume(volume(spec), group())


def test_an_exclusive_volume_grows_where_it_is_active(spec):
    smaller = Volume("db1", "u", 4 * MIB)
    wide = group(smaller, free=300 * 1024 * MIB)
    assert lvm_desired.is_idle(volume(spec), wide)
    away = lvm_desired.plan_volume(volume(spec), wide, "ha-host2")
    assert not away
    assert "active on ha-host2" in away.notes[0]
    here = group(Volume("db1", "u", 4 * MIB, active=True), free=300 * 1024 * MIB)
    assert (
        lvm_desired.plan_held(volume(spec), here, lambda _: 4 * MIB).changes[0].action
        is Action.UPDATE
    )
    assert not lvm_desired.plan_held(volume(spec), wide, lambda _: 4 * MIB)


def test_a_shared_volume_that_grew_elsewhere_is_refreshed(spec):
    images = volume(spec, "images")
    observed = group(Volume("images", "u", 50 * 1024 * MIB, active=True))
    todo = lvm_desired.plan_held(images, observed, lambda _: 1024 * MIB)
    assert [change.text() for change in todo.changes] == [
        "! lv:vg-vms/images:refresh: refresh to 50GiB"
    ]
    assert not lvm_desired.plan_held(images, observed, lambda _: 50 * 1024 * MIB)
    assert "shupdate" in lvm_desired.lvextend(images)
    assert "shupdate" not in lvm_desired.lvextend(volume(spec))


def test_a_volume_goes_only_with_consent_by_its_path(spec, example, changed):
    old = volume(spec, "old1")
    leaving = Volume("old1", "u", 20 * 1024 * MIB)
    entry = f"/dev/vg-vms/old1 {leaving.stamp()}"
    agreed = load(changed(example("shared_lvm"), {"consent": {"overwrite": [entry]}}))
    todo = lvm_desired.plan_removal(agreed, old, leaving)
    assert todo.disruption is Disruption.DATA_LOSS
    with pytest.raises(Refused, match="/dev/vg-vms/old1 contains a logical volume"):
        lvm_desired.plan_removal(consenting(example, changed), old, leaving)
    assert not lvm_desired.plan_removal(consenting(example, changed), old, None)


def test_a_volume_that_a_killed_run_made_is_emptied_by_the_next(spec):
    made = Volume("db1", "u", volume(spec).volume.size, active=True, is_new=True)
    todo = lvm_desired.plan_volume(volume(spec), group(made))
    assert todo.text() == "! lv:vg-vms/db1:empty: wipe the new volume"
    assert todo.disruption is Disruption.NONE


@pytest.mark.parametrize("state", [{"active": True}, {"active": True, "open": True}])
def test_a_volume_in_use_stays_whatever_the_consent(spec, state):
    with pytest.raises(Refused, match="on this node"):
        lvm_desired.plan_removal(spec, volume(spec, "old1"), Volume("old1", "u", 4 * MIB, **state))


def standing(spec, *more):
    """Return the CIB of a cluster whose volumes all are there still, and ``more`` constraints."""
    changed = dataclasses.replace(spec.storage.volume_groups[0].volumes[2], state="present")
    groups = spec.storage.volume_groups
    smaller = dataclasses.replace(groups[0], volumes=(*groups[0].volumes[:2], changed))
    storage = dataclasses.replace(spec.storage, volume_groups=(smaller,))
    other = dataclasses.replace(spec, storage=storage, cib=Cib(constraints=more))
    return cib_merge.edit(cib.EMPTY, desired.build(other, "external/sbd"))[0]


def test_the_resource_of_a_former_volume_goes_with_its_own_constraints(spec):
    before = standing(spec)
    gone = desired.without(resources(volume(spec, "old1")))
    after, changes = cib_merge.edit(before, gone)[:2]
    assert [change.address for change in changes] == [
        "cib:constraint/order-locking-lv-vg--vms-old1",
        "cib:constraint/colocation-locking-lv-vg--vms-old1",
        "cib:primitive/lv-vg--vms-old1",
    ]
    assert "lv-vg--vms-db1" in after
    assert "lv-vg--vms-old1" not in after
    assert cib_merge.edit(after, gone)[:2] == (after, ())


def test_a_resource_that_others_need_stays(spec):
    need = Constraint(kind="order", id="mine", first="lv-vg--vms-old1", then="lv-vg--vms-db1")
    with pytest.raises(InvalidInput, match="is still needed: cib:constraint/mine"):
        cib_merge.edit(standing(spec, need), desired.without(resources(volume(spec, "old1"))))


def test_the_locking_daemon_is_installed_where_volume_groups_are_wanted(spec, example):
    assert "lvm2-lockd" in packages_for(platforms.DEBIAN, spec)
    without = load(example("lab"))
    assert packages_for(platforms.DEBIAN, without) == platforms.DEBIAN.packages
    for platform in (platforms.SLES_15, platforms.LEAP_15, platforms.SLES_16, platforms.RHEL_9):
        assert "lvm2-lockd" in platform.packages

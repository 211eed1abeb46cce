"""Filesystems that one node mounts at a time, and packages that only a type needs."""

from __future__ import annotations

import pytest

from kvmha.observing.problems import storage as problems_storage
from kvmha.observing.problems.status import combined
from kvmha.stack.host import platforms
from kvmha.stack.host.desired_packages import packages_for
from kvmha.stack.pillar import load
from kvmha.stack.resources.shorthands import shorthand
from tests.support.observed import snapshot_from

NODES = ["ha-host1", "ha-host2", "ha-host3"]


@pytest.fixture
def spec(example):
    return load(example("single_mount"))


def problems(spec, **mounts):
    """Return what is wrong where all have the shared store, and each node its ``mounts``."""
    node = {"answered": True, "pacemaker": True, "quorate": True}
    answers = {
        name: {**node, "mounts": ["/srv/vmstore", *mounts.get(name.replace("-", "_"), ())]}
        for name in NODES
    }
    status = combined(spec, snapshot_from(spec, answers, 0.0))
    return [problem.message for problem in problems_storage.storage(spec, status)]


XFS, EXT4 = "/srv/dbfiles", "/srv/archive"


def test_a_single_mount_is_a_plain_resource_and_begins_on_the_first_node(spec):
    cib = shorthand(spec, "external/sbd")
    kinds = {resource.id: resource.kind for resource in cib.resources}
    assert kinds["fs-vmstore-clone"] == "clone"
    assert kinds["fs-dbfiles"] == kinds["fs-archive"] == "primitive"
    about = [resource for resource in cib.constraints if resource.rsc == "fs-dbfiles"]
    assert [(resource.node, resource.score) for resource in about if resource.node] == [
        ("ha-host1", "10")
    ]


def test_a_vm_runs_where_its_single_mount_is(example, changed):
    changes = {"vms[0].filesystem": "dbfiles", "vms[0].migrate": False}
    cib = shorthand(load(changed(example("single_mount"), changes)), "external/sbd")
    about = [
        constraint
        for constraint in cib.constraints
        if "vm-web1" in (constraint.rsc, constraint.then)
    ]
    assert {constraint.with_rsc or constraint.first for constraint in about} == {"fs-dbfiles"}


def test_all_is_well_when_each_is_mounted_once(spec):
    assert problems(spec, ha_host1=[XFS], ha_host3=[EXT4]) == []


def test_a_single_mount_nowhere_or_twice_is_told(spec):
    assert problems(spec, ha_host1=[XFS], ha_host2=[XFS]) == [
        "/srv/dbfiles (xfs) IS MOUNTED ON ha-host1 AND ha-host2: risk of data corruption",
        "/srv/archive (ext4) is not mounted on any node",
    ]


def test_only_shared_filesystems_are_read_by_all(spec):
    files = {
        name: {"test_files": {"vmstore": dict.fromkeys(NODES, "aa"), "dbfiles": {name: name}}}
        for name in NODES
    }
    status = combined(spec, snapshot_from(spec, files, 0.0))
    assert list(problems_storage.test_files(spec, status)) == []


@pytest.mark.parametrize(
    ("name", "platform", "package"),
    [
        ("gfs2", platforms.SLES_16, "gfs2-utils"),
        ("gfs2", platforms.SLES_15, "gfs2-kmp-default"),
        ("gfs2", platforms.RHEL_9, "gfs2-utils"),
        ("single_mount", platforms.DEBIAN, "xfsprogs"),
        ("o2cb", platforms.SLES_15, "ocfs2-tools-o2cb"),
    ],
)
def test_a_choice_brings_its_packages(example, name, platform, package):
    assert package in packages_for(platform, load(example(name)))


def test_without_a_choice_the_list_is_the_platforms_own(example):
    for platform in (platforms.DEBIAN, platforms.SLES_15, platforms.LEAP_15):
        assert packages_for(platform, load(example("lab"))) == platform.packages

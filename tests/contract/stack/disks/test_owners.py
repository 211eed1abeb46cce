"""One disk under several names is one disk on a host: loop devices, partitions, links."""

from __future__ import annotations

import os
import subprocess
from pathlib import Path

import pytest

from kvmha.core.consent import Note
from kvmha.core.errors import Refused, texts
from kvmha.core.runner import Runner
from kvmha.core.serialize import from_dict
from kvmha.observing.facts.host_facts import HostDisks
from kvmha.observing.problems.disks import check_disks
from kvmha.observing.readers import host
from kvmha.stack.disks import blockdev, owners
from kvmha.stack.fencing import sbd
from kvmha.stack.pillar import load
from kvmha.stack.storage.local import local
from tests.support.real import disks

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="loop devices need root")


@pytest.fixture
def device(tmp_path):
    with disks.loop(disks.sparse(tmp_path / "lun")) as path:
        yield path


@pytest.fixture
def conflicts(example, changed, tmp_path):
    """Return a function that judges the disks of VM ap1, said in libvirt's words."""

    def judge(*sources, **changes):
        described = [{**source, "target": {"dev": f"vdx{i}"}} for i, source in enumerate(sources)]
        described = {"storage.filesystems[0].mount": str(tmp_path / "vmstore"), **changes} | {
            "vms[1].domain": {"devices": {"disks": described}}
        }
        spec = load(changed(example("three_node"), described))
        return owners.conflicts(spec, spec.vms[1])

    return judge


@pytest.mark.parametrize(
    ("key", "use"),
    [
        ("fencing.sbd.devices[0]", "an SBD disk"),
        ("storage.filesystems[1].device", "the disk of a filesystem in storage.filesystems"),
    ],
)
def test_a_disk_of_the_cluster_by_another_name_is_refused(device, conflicts, tmp_path, key, use):
    other = tmp_path / "by-path"
    other.symlink_to(Path(device).resolve())
    assert conflicts({"source": {"dev": str(other)}}, **{key: device}) == [
        f"ap1 would use {other}, which is {use}, under the name {device}"
    ]
    assert conflicts({"source": {"dev": f"{tmp_path}/none"}}, **{key: device}) == []


def test_what_stands_on_the_disk_of_another_is_refused_both_ways(device, conflicts, tmp_path):
    """A loop device over a file stands for all that stands on something."""
    file = f"{tmp_path}/lun"
    for mine, theirs in ((file, device), (device, file)):
        disk = {"device": theirs, "size": "1MiB"}
        (conflict,) = conflicts({"source": {"dev": mine}}, **{"vms[0].disks[1]": disk})
        assert conflict == f"ap1 would use {mine}, which is a disk of db1, under the name {theirs}"


def test_one_image_by_two_names_is_shared_only_on_purpose(conflicts, tmp_path):
    disks.sparse(tmp_path / "image")
    (tmp_path / "hard").hardlink_to(tmp_path / "image")
    for more, count in (({}, 1), ({"shareable": True}, 0), ({"readonly": True}, 0)):
        theirs = {"devices": {"disks": [
            {"source": {"file": f"{tmp_path}/image"}, "target": {"dev": "vdy"}, **more}
        ]}}  # fmt: skip
        mine = {"source": {"file": f"{tmp_path}/hard"}, **more}
        assert len(conflicts(mine, **{"vms[0].domain": theirs})) == count


def test_a_disk_given_up_that_this_host_uses_is_told(device, example, changed):
    """Another node would overwrite it; once it is overwritten, a forgotten line says nothing."""
    disks.ext4(device)

    def told(*listed):
        changes = {"fencing.sbd.devices[0]": device, "consent": {"overwrite": [*listed]}}
        return list(owners.given_up(load(changed(example("three_node"), changes))))

    entry = f"{device} {blockdev.stamp(device)} ext4 'mine'"
    assert told(entry) == []
    with Path(device).open("rb") as stream, subprocess.Popen(["sleep", "60"], stdin=stream) as user:
        (line,) = told(entry)
        assert line.startswith(
            f"{device} is listed in consent.overwrite, but is open in sleep (pid {user.pid})"
        )
        assert told(device) == told(f"{device} 000000000000 ext4 'mine'") == []
        user.kill()
    with blockdev.held(
        device
    ) as taken:  # a run that has emptied the disk goes on by the same entry
        blockdev.wipe(Runner(), taken, Note("formatting", gave_up=entry.split()[1]))
    with Path(device).open("rb") as stream, subprocess.Popen(["sleep", "60"], stdin=stream) as user:
        assert len(told(entry)) == 1
        user.kill()


def test_what_the_host_has_mounted_is_refused(device, example, changed, tmp_path):
    disks.ext4(device)
    point = tmp_path / "mnt"
    point.mkdir()
    disks.run("mount", device, str(point))
    try:
        disk = {"device": device, "size": "1MiB", "existing": True}
        spec = load(changed(example("three_node"), {"vms[1].disks[1]": disk}))
        with pytest.raises(Refused, match=f"is mounted at {point} on this host"):
            owners.refuse(spec, spec.vms[1])
    finally:
        disks.unmount(point)


def test_one_disk_for_sbd_and_a_filesystem_is_refused_whatever_the_consent(
    device, example, changed, tmp_path
):
    """A loop device has no WWID: the kernel's number tells that two names lead to it."""
    other = tmp_path / "by-path"
    other.symlink_to(Path(device).resolve())
    disks.text_in_the_head(device)
    store = {"name": "data", "type": "ext4", "device": str(other), "mount": "/srv/data"}
    entries = [f"{name} {blockdev.stamp(device)} unknown data" for name in (device, other)]
    changes = {
        "fencing.sbd.devices[0]": device,
        "storage.filesystems[2]": store,
        "consent": {"overwrite": entries},
    }
    spec = load(changed(example("three_node"), changes))
    with pytest.raises(
        Refused, match=f"{other} is an SBD disk, under the name {device}"
    ) as refused:
        local.plan(Runner(), spec, "data")
    assert "consent" not in str(refused.value)
    with pytest.raises(Refused, match=r"is the disk of a filesystem in storage\.filesystems"):
        sbd.plan_devices(Runner(), spec)
    facts = {spec.nodes[0].name: from_dict(HostDisks, host.disks(spec))}
    assert f"{device} and {other} are the same disk" in " ".join(texts(check_disks(spec, facts)))

"""The paths of a host's disks, in a folder that stands for its root; programs are scripted."""

from __future__ import annotations

import os
import stat

import pytest
import yaml

from kvmha.core.runner import Result, Runner
from kvmha.stack.pillar import load
from kvmha.stack.storage.multipath import multipath
from kvmha.stack.storage.multipath import paths as multipath_paths
from kvmha.stack.storage.multipath.blacklist import DiskPath

WWID = "3600a0980000000000000000000000001"
DISK = f"/dev/disk/by-id/scsi-{WWID}"
MAJOR = 240  # for local use: no driver has it, and the nodes are never opened
FC, ISCSI = "host1/rport-1:0-{}/target1:0:0/1:0:0:1", "host2/session{}/target2:0:0/2:0:0:1"


class Host(Runner):
    def __init__(self, root):
        super().__init__()
        self.root, self.features, self.polling = root, "0", 10
        self.paths = []

    def run(self, argv, **_):
        answers = {
            "dmsetup": f"0 2097152 multipath {self.features} 0 1 1 service-time 0 1 2 8:16 1 1\n",
            "multipathd": f"defaults {{\n\tmax_polling_interval {self.polling}\n}}\n",
        }
        return Result(tuple(argv), 0, answers[argv[0]], "", 0.0)

    def write(self, folder, **values):
        (self.root / folder).mkdir(parents=True, exist_ok=True)
        for name, value in values.items():
            (self.root / folder / name).write_text(f"{value}\n")

    def block(self, folder, minor, **values):
        self.write(folder, dev=f"{MAJOR}:{minor}", **values)
        self.write("sys/dev/block")
        (self.root / f"sys/dev/block/{MAJOR}:{minor}").symlink_to(self.root / folder)

    def add_paths(self, count, transport=FC):
        for minor in range(count):
            folder = f"sys/devices/{transport.format(minor)}/block/sd{'abcd'[minor]}"
            self.block(folder, minor)
            self.write(f"{folder}/device", wwid=f"naa.{WWID[1:]}", vendor="NETAPP  ", model="LUN")
            self.paths.append(self.root / folder)

    def add_map(self, minor=9):
        folder = "sys/devices/virtual/block/dm-0"
        self.block(folder, minor)
        self.write(f"{folder}/dm", uuid=f"mpath-{WWID}", name="mpatha")
        self.write(f"{folder}/slaves")
        for path in self.paths:
            (self.root / folder / "slaves" / path.name).symlink_to(path)
        return minor

    def name(self, minor):
        self.write("dev/disk/by-id")
        os.mknod(self.root / DISK[1:], stat.S_IFBLK, os.makedev(MAJOR, minor))


@pytest.fixture
def host(tmp_path):
    return Host(tmp_path)


@pytest.fixture
def facts(host, example, changed):
    def observe(**storage):
        changes = {f"storage.{key}": value for key, value in storage.items()}
        spec = load(changed(example("lab"), {"fencing.sbd.devices": [DISK], **changes}))
        return multipath_paths.facts(host, spec, host.root)

    return observe


@pytest.mark.parametrize("is_partition", [False, True])
def test_one_of_several_paths_is_refused_unless_the_run_starts_multipath(host, facts, is_partition):
    host.add_paths(4)
    host.block(host.paths[0] / "sda1", 8, partition=1)
    host.name(8 if is_partition else 0)
    (problem,) = facts()["path_problems"]
    assert problem.startswith(f"{DISK} is 1 of 4 paths to its disk, not a multipath map")
    assert f"add the WWID {WWID} to storage.multipath.aliases" in problem
    assert facts(multipath={"defaults": {"find_multipaths": "yes"}})["path_problems"] == []


def test_a_path_beside_its_map_is_refused(host, facts):
    host.add_paths(2)
    host.add_map()
    host.name(1)
    (problem,) = facts(multipath={"defaults": {"find_multipaths": "yes"}})["path_problems"]
    assert f"use its multipath map, /dev/disk/by-id/dm-uuid-mpath-{WWID}" in problem


@pytest.mark.parametrize("count", [1, 2])
def test_a_map_and_a_disk_with_one_path_pass(host, facts, count):
    host.add_paths(count)
    host.name(host.add_map() if count > 1 else 0)
    assert facts() == {"path_problems": [], "path_notes": []}


def test_a_queueing_sbd_disk_is_noted_unless_the_run_mends_it(host, facts):
    host.add_paths(2)
    host.name(host.add_map())
    host.features = "1 queue_if_no_path"
    (note,) = facts()["path_notes"]
    assert f"set no_path_retry fail for {WWID}" in note
    assert facts(multipath={"defaults": {"find_multipaths": "yes"}})["path_notes"] == []


def test_a_data_map_that_does_not_queue_is_noted_until_the_hint_is_followed(host, example, changed):
    def notes(changes):
        spec = load(changed(example("lab"), {"storage.filesystems[0].device": DISK, **changes}))
        return multipath_paths.facts(host, spec, host.root)["path_notes"]

    host.add_paths(2)
    host.name(host.add_map())
    (note,) = notes({})
    assert note.startswith(f"{DISK} does not queue")
    entry = yaml.safe_load(note[note.index("{") : note.rindex("}") + 1])
    assert notes({"storage.multipath": {"aliases": [entry]}}) == []
    host.features = "1 queue_if_no_path"
    assert notes({}) == []


def test_the_polling_interval_in_force_is_compared_with_the_watchdog(host, facts):
    host.add_paths(2)
    host.name(host.add_map())
    host.polling = 20
    (note,) = facts()["path_notes"]
    assert "15s is not longer than max_polling_interval, 20s" in note
    assert "set max_polling_interval: 10 in storage.multipath.defaults" in note
    assert facts(multipath={"defaults": {"max_polling_interval": 10}})["path_notes"] == []


@pytest.mark.parametrize(("transport", "seconds"), [(ISCSI, 130), (FC, 60)])
def test_the_slowest_path_failover_is_compared_with_the_watchdog(host, facts, transport, seconds):
    host.add_paths(2, transport)
    host.name(host.add_map())
    host.write("sys/class/iscsi_connection/connection1:0", recv_tmo=5, ping_tmo=5)
    host.write("sys/class/iscsi_session/session1", recovery_tmo=120)
    host.write("sys/class/fc_remote_ports/rport-1:0-0", fast_io_fail_tmo=5, dev_loss_tmo=600)
    host.write("sys/class/fc_remote_ports/rport-1:0-1", fast_io_fail_tmo="off", dev_loss_tmo=60)
    (note,) = facts()["path_notes"]
    assert f"15s is not longer than a path failover, {seconds}s" in note


def test_the_paths_of_a_disk_are_found_by_its_wwid(host):
    host.add_paths(2)
    host.add_map()
    paths = [DiskPath(name, "NETAPP", "LUN") for name in ("sda", "sdb")]
    assert multipath.disk_paths(host.root) == {WWID: paths}

"""The paths of a host's disks, in a folder that stands for its root."""

from __future__ import annotations

import pytest

from kvmha.stack.pillar import load
from kvmha.stack.storage.multipath import multipath
from kvmha.stack.storage.multipath import paths as multipath_paths
from kvmha.stack.storage.multipath.blacklist import DiskPath
from tests.support.sysfs import DISK, FC, ISCSI, TARGET, WWID, Host


@pytest.fixture
def host(tmp_path):
    return Host(tmp_path)


@pytest.fixture
def facts(host, example, changed):
    def observe(**storage):
        changes = {f"storage.{key}": value for key, value in storage.items()}
        spec = load(changed(example("lab"), {"fencing.sbd.devices": [DISK], **changes}))
        return multipath_paths.facts(spec, host.root)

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


def test_an_sbd_disk_on_a_data_lun_is_noted(host, facts):
    host.add_paths(2)
    host.name(host.add_map())
    host.block("sys/devices/virtual/block/dm-1", 10)
    host.write("sys/devices/virtual/block/dm-1/slaves")
    block = host.root / "sys/devices/virtual/block"
    (block / "dm-1/slaves/dm-0").symlink_to(block / "dm-0")
    host.name(10, f"{DISK}-part2")
    (note,) = facts(**{"filesystems[0].device": f"{DISK}-part2"})["path_notes"]
    assert "give SBD a LUN of its own" in note


def test_a_data_disk_that_nothing_lets_wait_is_noted(host, example, changed):
    def notes(changes):
        spec = load(changed(example("lab"), {"storage.filesystems[0].device": DISK, **changes}))
        return multipath_paths.facts(spec, host.root)["path_notes"]

    host.add_paths(1, ISCSI)
    host.name(0)
    host.write("sys/class/iscsi_session/session0", recovery_tmo=120, targetname=TARGET["iqn"])
    (note,) = notes({})
    assert note.startswith(f"{DISK} fails I/O after 120s without its array")
    assert notes({"storage.iscsi": {"targets": [TARGET]}}) == []


def test_a_polling_interval_of_the_pillar_is_compared_with_the_watchdog(host, facts):
    host.add_paths(2)
    host.name(host.add_map())
    (note,) = facts(multipath={"defaults": {"max_polling_interval": 20}})["path_notes"]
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

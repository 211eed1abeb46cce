"""StorageWatch and UplinkWatch with full filesystems, failing programs, and faults that flap."""

from __future__ import annotations

import os
import subprocess

import pytest

from kvmha.stack.resources.agents.storage_watch import SCRIPT
from tests.support.real import uplink_hosts
from tests.support.real.uplink_hosts import A, B
from tests.support.real.watching_hosts import Hosts
from tests.support.small_tmpfs import fill, tmpfs


@pytest.fixture
def hosts(tmp_path):
    made = Hosts(tmp_path, "ab")
    made.params["holds"] = "lun-db=/"
    made.wait(10)
    return made


def flap(hosts, names, times):
    for _ in range(times):
        hosts.fail(names)
        hosts.wait(25)
        hosts.heal(names)
        hosts.wait(5)


def test_a_disk_that_flaps_is_given_up_until_it_has_been_good_for_the_timeout(hosts):
    hosts.params["holds"] = ""
    flap(hosts, "a", 3)
    hosts.wait(25)
    assert hosts.lost == ["a"]
    hosts.wait(5)
    assert not hosts.lost


@pytest.mark.parametrize(("names", "times"), [("a", 2), ("ab", 4)])
def test_flapping_that_ends_soon_or_hits_all_hosts_fences_nobody(hosts, names, times):
    flap(hosts, names, times)
    hosts.wait(35)
    assert not hosts.asking


def test_a_host_whose_folder_has_filled_up_still_asks_for_fencing(hosts):
    with tmpfs(hosts.folder / "a/storage") as folder:
        hosts.act("a", "start")
        hosts.wait(5)
        fill(folder)
        hosts.fail("a")
        hosts.wait(35)
    assert hosts.asking == ["a"]
    assert f"cannot write {folder}/unreachable" in hosts.text("a", "log")


def test_a_host_that_never_had_room_says_so_and_is_no_witness(hosts):
    with tmpfs(hosts.folder / "a/storage") as folder:
        fill(folder)
        assert hosts.act("a", "start") == 0
        hosts.fail("ab")
        hosts.wait(45)
    assert not hosts.asking
    assert f"cannot write {folder}/state" in hosts.text("a", "log")


def test_a_full_tmp_does_not_matter(hosts):
    """With this setting, any bash writes here-strings to files."""
    with tmpfs(hosts.folder / "tmp") as folder:
        fill(folder)
        hosts.install("a", f"BASH_COMPAT=44 TMPDIR={folder}\n{SCRIPT}")
        hosts.fail("a")
        hosts.wait(35)
    assert hosts.asking == ["a"]


def test_a_check_that_cannot_run_is_no_failed_disk(hosts):
    (hosts.folder / "a/broken-dd").touch()
    hosts.wait(45)
    assert not hosts.asking
    assert hosts.text("a", "log").count("[blind]") == 1


def test_a_ban_that_a_stop_could_not_lift_is_not_forgotten(hosts):
    hosts.params["holds"] = ""
    hosts.fail("a")
    hosts.wait(35)
    (hosts.folder / "a/broken-attrd").touch()
    assert (hosts.act("a", "stop"), hosts.lost) == (0, ["a"])
    (hosts.folder / "a/broken-attrd").unlink()
    hosts.heal("a")
    hosts.act("a", "start")
    hosts.wait(10)
    assert (hosts.lost, hosts.having("kvmha-storage")) == ([], ["a", "b"])


def test_a_file_that_hangs_does_not_fail_a_stop(tmp_path):
    (tmp_path / "storage").mkdir()
    os.mkfifo(tmp_path / "storage/state")
    (tmp_path / "logger").symlink_to("/bin/echo")
    env = {"PATH": f"{tmp_path}:/usr/bin", "KVMHA_RUN": tmp_path}
    env["OCF_RESKEY_CRM_meta_timeout"] = "4000"
    said = subprocess.check_output(["bash", "-c", SCRIPT, "agent", "stop"], env=env, timeout=30)
    assert b"stop has not finished in time" in said


@pytest.mark.parametrize(
    ("flapping", "calm", "lost"), [([A], 10, {A}), ([A], 40, set()), ([A, B], 10, set())]
)
def test_the_outages_of_a_link_add_up(tmp_path, flapping, calm, lost):
    hosts = uplink_hosts.Hosts(tmp_path, names=(A, B))
    found = hosts.wait(60, step=30)
    for _ in range(3):
        hosts.link(0, *flapping)
        found |= hosts.wait(20)
        hosts.link(1, *flapping)
        found |= hosts.wait(calm)
    assert found == lost


def test_a_verdict_ends_although_the_state_was_deleted(tmp_path):
    hosts = uplink_hosts.Hosts(tmp_path, names=(A, B))
    hosts.link(0, A)
    assert hosts.wait(80, step=20) == {A}
    (tmp_path / A / "run/kvmha/uplinks/state").unlink()
    hosts.link(1, A)
    hosts.wait(60, step=20)
    assert not hosts.lost()

"""The agent StorageWatch on hosts whose clock, disks and cluster are stand-ins."""

from __future__ import annotations

import subprocess

import pytest

from tests.support.real.watching_hosts import Hosts, released

HOSTS = "abc"
TWO_ARRAYS = {"fs-x": ["x"], "fs-y": ["y"]}
JOINED = "[  359.12] gfs2: fsid=alpha:lun-db: Joined cluster. Now mounting FS (format 1802)...\n"
WRITE_ERROR = "[  360.76] gfs2: fsid=alpha:lun-db.0: Error -5 writing to journal, jid=0\n"
ABORTED = (
    "(ocfs2cmt-C42768,2774,0):ocfs2_commit_thread:2422 ERROR: status = -5, journal is already "
    "aborted.\n"
)
BAD_BLOCK = "[  363.89] gfs2: fsid=alpha:lun-db.0: fatal: invalid metadata block - bh = 4658\n"


@pytest.fixture
def cluster(tmp_path):
    """Yield a function that makes hosts which have all their storage mounted."""
    made = []

    def make(*args, **kwargs):
        made.append(hosts := Hosts(tmp_path, *args, **kwargs))
        hosts.params["holds"] = " ".join(f"{name}=/" for name in hosts.storage)
        hosts.wait(10)
        return hosts

    yield make
    for hosts in made:
        hosts.heal(hosts.names)


@pytest.fixture
def hosts(cluster):
    made = cluster()
    made.params["holds"] = ""
    return made


@pytest.mark.parametrize("fault", [Hosts.fail, Hosts.hang])
def test_a_host_gives_up_a_disk_that_only_the_others_reach(hosts, fault):
    fault(hosts, "a")
    hosts.wait(30)
    assert (hosts.lost, hosts.unreachable("a")) == ([], ["stalled", "lun-db"])
    hosts.wait(5)
    assert (hosts.lost, hosts.unreachable("a")) == (["a"], ["lost", "lun-db"])
    assert not hosts.having("terminate"), "nothing on it is mounted"
    hosts.heal("a")
    hosts.wait(10)
    assert (hosts.lost, hosts.unreachable("a")) == ([], [])


def test_the_report_tells_reads_that_wait_from_those_that_fail(hosts):
    def hanging():
        reports = (hosts.folder / "attributes").glob("kvmha-storage@*")
        return [file.name[-1] for file in reports if ",hangs:lun-db" in file.read_text()]

    hosts.hang("a")
    hosts.fail("b")
    hosts.wait(15)
    assert hanging() == ["a"]
    hosts.heal("a")
    hosts.wait(10)
    assert not hanging()


def test_a_host_with_a_filesystem_on_the_lost_disk_asks_for_fencing_for_good(hosts):
    hosts.params["holds"] = "lun-db=/nowhere;/"
    hosts.hang("b")
    hosts.wait(40)
    assert hosts.having("terminate") == ["b"]
    hosts.heal("b")
    hosts.wait(10)
    assert hosts.having("terminate") == ["b"]


@pytest.mark.parametrize("dead", [("ocfs2 ro", 0), ("gfs2 rw", 1)])
def test_a_host_whose_filesystem_has_shut_down_after_disk_errors_asks_for_fencing(hosts, dead):
    hosts.params["holds"] = "lun-db=/srv/db"
    hosts.fail("b")
    hosts.wait(5)
    hosts.heal("b")
    hosts.mount("b", *dead)
    hosts.wait(45)
    assert hosts.asking == ["b"]


@pytest.mark.parametrize(
    ("log", "dead"),
    [(JOINED + WRITE_ERROR, ("gfs2 ro", 1)), (ABORTED, ("ocfs2 rw", 0))],
    ids=["gfs2", "ocfs2"],
)
def test_so_does_one_that_could_not_write_its_journal(hosts, log, dead):
    hosts.params["holds"] = "lun-db=/srv/db"
    (hosts.folder / "b/dmesg").write_text(log)
    hosts.mount("b", *dead)
    hosts.wait(40)
    assert hosts.asking == ["b"]


@pytest.mark.parametrize("kind", ["ocfs2", "gfs2"])
def test_damage_is_reported_and_gets_no_host_fenced(hosts, kind):
    hosts.params["holds"] = "lun-db=/srv/db"
    of_another = WRITE_ERROR.replace("lun-db", "other")
    (hosts.folder / "b/dmesg").write_text(WRITE_ERROR + JOINED + of_another + BAD_BLOCK)
    hosts.mount("b", f"{kind} ro", 1)
    hosts.wait(50)
    assert (hosts.asking, hosts.lost, hosts.unreachable("b")) == ([], [], ["damaged", "lun-db"])
    assert hosts.text("attributes", "kvmha-storage@b").endswith(",damaged:lun-db\n")
    hosts.mount("b", f"{kind} rw")
    hosts.wait(5)
    assert not hosts.unreachable("b")


def test_a_host_with_damage_that_also_loses_the_disk_asks_for_fencing(hosts):
    hosts.params["holds"] = "lun-db=/srv/db"
    hosts.mount("b", "ocfs2 ro")
    hosts.wait(10)
    hosts.fail("b")
    hosts.wait(45)
    assert hosts.asking == ["b"]


@pytest.mark.parametrize(("fault", "calm"), [(Hosts.hang, 5), (Hosts.fail, 30)])
def test_short_stalls_and_rare_errors_do_not_add_up(hosts, fault, calm):
    for _ in range(3):
        fault(hosts, "a")
        hosts.wait(25)
        hosts.heal("a")
        hosts.wait(calm)
        assert not hosts.lost


def test_a_host_that_stays_cut_off_after_the_array_returns_gives_it_up(hosts):
    for host in HOSTS:
        hosts.hang(host)
    hosts.wait(60)
    hosts.heal("b")
    hosts.heal("c")
    hosts.wait(205)
    assert not hosts.lost
    hosts.wait(15)
    assert hosts.lost == ["a"]


def test_reports_from_before_a_wait_for_the_network_prove_nothing(hosts):
    (hosts.folder / "a/network-wait").write_text(f"{hosts.time + 20}\n")
    hosts.hang("a")
    hosts.wait(200)
    assert not hosts.lost
    hosts.wait(30)
    assert hosts.lost == ["a"]


def test_the_last_report_of_a_host_in_maintenance_proves_nothing(hosts):
    hosts.set_mode("c", "maintenance")
    hosts.hang("a")
    hosts.hang("b")
    hosts.wait(240)
    assert not hosts.lost


def test_time_without_monitors_does_not_count(hosts):
    hosts.fail("a")
    hosts.wait(15)
    hosts.heal("a")
    hosts.time += 3600
    hosts.wait(5)
    assert not hosts.lost


def test_without_failover_a_lost_disk_is_only_reported(hosts):
    hosts.params["timeout"] = "0"
    hosts.fail("a")
    hosts.wait(60)
    assert (hosts.lost, hosts.unreachable("a")) == ([], ["stalled", "lun-db"])
    for host in HOSTS:  # VirtualDomain excuses the guests' checks by it
        assert hosts.text(host, "storage/stalls") == f"lun-db {hosts.time}\n"


def test_a_stop_leaves_nothing(hosts):
    hosts.fail("a")
    hosts.wait(40)
    assert hosts.act("a", "stop") == 0
    assert (hosts.lost, hosts.having("kvmha-storage")) == ([], ["b", "c"])
    assert hosts.act("a", "monitor") == 7


@pytest.mark.parametrize(
    ("names", "modes", "settings", "asks"),
    [
        ("ab", {}, {}, True),
        ("ab", {"b": "standby"}, {}, False),
        ("ab", {}, {"flags": "Qdevice", "qdevice": 1}, True),
        ("ab", {}, {"flags": "Qdevice", "qdevice": 0}, False),
        ("ab", {}, {"flags": "AutoTieBreaker"}, False),
        ("ba", {}, {"flags": "AutoTieBreaker"}, True),
        ("abc", {"c": "standby"}, {}, True),
        ("abc", {"c": "down"}, {}, False),
        ("abc", {"c": "shutdown"}, {}, False),
        ("abc", {}, {"votes": {"a": 2, "b": 1, "c": 1}}, False),
    ],
)
def test_a_host_asks_only_if_the_others_keep_quorum(cluster, names, modes, settings, asks):
    hosts = cluster(names)
    vars(hosts).update(settings)
    for host, mode in modes.items():
        hosts.set_mode(host, mode)
    hosts.hang("a")
    hosts.wait(35)
    assert hosts.asking == hosts.lost == (["a"] if asks else [])


def test_a_majority_waits_and_has_time_to_return_host_by_host(cluster):
    hosts = cluster()
    hosts.hang("bc")
    hosts.wait(240)
    assert hosts.text("c", "log").count("would have no quorum") == 1
    hosts.heal("b")
    hosts.wait(25)
    assert not hosts.asking
    hosts.wait(10)
    assert hosts.asking == ["c"]


@pytest.mark.parametrize(("names", "second"), [("abc", []), ("abcde", ["b"])])
def test_hosts_leave_one_at_a_time(cluster, names, second):
    hosts = cluster(names, TWO_ARRAYS)
    hosts.params["holds"], hosts.holds = "", {"a": "fs-x=/", "b": "fs-y=/"}
    hosts.hang("a", "x")
    hosts.hang("b", "y")
    hosts.wait(45)
    assert hosts.asking == ["a"]
    hosts.set_mode("a", "down")
    hosts.wait(5)
    assert hosts.asking == second


@pytest.mark.parametrize(("needs", "lost"), [("fs-x", ["a"]), ("fs-x fs-y", [])])
def test_a_vm_is_powered_off_only_if_another_host_can_run_it(cluster, needs, lost):
    hosts = cluster("ab", TWO_ARRAYS)
    hosts.params["holds"], hosts.vms = "", {"db1": ("a", needs)}
    hosts.fail("a", "x")
    hosts.fail("b", "y")
    hosts.wait(40)
    assert hosts.having("kvmha-lost-fs-x") == lost


@pytest.mark.parametrize(("fault", "lost"), [(Hosts.fail, ["a"]), (Hosts.hang, [])])
def test_a_vm_whose_stop_would_cost_quorum_keeps_waiting(hosts, fault, lost):
    hosts.vms = {"db1": ("a", "lun-db")}
    hosts.set_mode("c", "down")
    fault(hosts, "a")
    hosts.wait(40)
    assert hosts.lost == lost


def test_a_host_that_does_without_a_lun_still_votes(hosts):
    hosts.vms = {"db1": ("a", "lun-db")}
    hosts.fail("c")
    hosts.wait(60)
    hosts.hang("a")
    hosts.wait(35)
    assert hosts.lost == ["a", "c"]


@pytest.mark.parametrize(
    ("names", "fencer", "hanging", "asking"),
    [
        ("abc", "fence_sbd", ["s1"], ["a"]),
        ("abc", "external/sbd", ["s1", "s2"], []),
        ("abc", "fence_ipmilan", ["s1", "s2"], ["a"]),
        ("ab", "fence_ipmilan", ["s1", "s2"], []),
    ],
)
def test_a_host_asks_only_if_the_others_can_fence_it(cluster, names, fencer, hanging, asking):
    hosts = cluster(names)
    hosts.sbd, hosts.fencer = ["s1", "s2", "s3"], fencer
    hosts.hang(names, *hanging)
    hosts.hang("a")
    hosts.wait(35)
    assert hosts.asking == asking


def test_a_ban_ends_although_the_disks_are_slow_and_out_of_step(cluster):
    hosts = cluster("ab", {"vg-vg": ["x", "y"]})
    hosts.params["holds"] = ""
    hosts.hang("a")
    hosts.wait(35)
    assert hosts.lost == ["a"]
    for disk in "xy":
        hosts.delay("a", 6, disk)
        hosts.wait(5)
    hosts.wait(60)
    assert not hosts.lost


@pytest.mark.parametrize("kind", ["ext4", "xfs"])
def test_a_single_mount_that_has_shut_down_is_given_up_without_fencing(hosts, kind):
    mount = hosts.folder / "mount"
    hosts.holds["a"] = f"lun-db={mount}"

    def run(script):
        subprocess.run(["sh", "-ec", script], cwd=hosts.folder, check=True)

    run(f"mkdir mount; truncate -s 300M image; mkfs.{kind} -q image; mount -o loop image mount")
    try:
        hosts.wait(15)
        assert not hosts.unreachable("a")
        run(
            "xfs_io -x -c shutdown mount"
            if kind == "xfs"
            else "mount -o remount,errors=remount-ro mount; disk=$(findmnt -no SOURCE mount); "
            "echo test > /sys/fs/ext4/${disk##*/}/trigger_fs_error"
        )
        hosts.wait(35)
        assert (hosts.lost, hosts.asking) == (["a"], [])
        assert "damaged lun-db" in hosts.text("a", "storage/unreachable")
        hosts.mount("a", f"{kind} rw", errors=1, at=mount)  # as Linux 6.12 lists it
        hosts.wait(45)
        assert hosts.lost == ["a"]
        (hosts.folder / "a/mounts").unlink()
    finally:
        run("umount mount; rm image")
    hosts.wait(5)
    assert not hosts.lost


@pytest.mark.parametrize("upgraded", ["a", "bc"])
def test_hosts_with_the_released_script_and_with_this_one_work_together(cluster, upgraded):
    hosts = cluster(script=released())
    hosts.params["holds"] = ""
    for host in upgraded:
        hosts.install(host)
    hosts.hang("a")
    hosts.wait(35)
    assert hosts.lost == ["a"]
    hosts.install("a")
    hosts.wait(5)
    assert hosts.text("a", "storage/unreachable") == "lost lun-db 35\n"
    hosts.heal("a")
    hosts.wait(5)
    assert not hosts.lost


def test_an_upgrade_while_the_array_returns_remembers_its_stall(cluster):
    hosts = cluster("ab", script=released())
    hosts.hang("ab")
    hosts.wait(30)
    hosts.heal("b")
    hosts.wait(20)
    hosts.install("a")
    hosts.wait(60)
    assert not hosts.asking


@pytest.mark.parametrize("has_returned", [True, False])
def test_a_host_that_mounts_a_late_disk_is_fenced_only_if_that_still_fails(hosts, has_returned):
    hosts.params["holds"] = "lun-db=/srv/db"
    hosts.fail("a", "db")
    hosts.wait(40)
    assert hosts.lost == ["a"]
    if has_returned:
        hosts.heal("a")
    hosts.mount("a", "ocfs2 rw")
    hosts.wait(25)
    assert hosts.asking == ([] if has_returned else ["a"])

"""The agent StorageWatch on three hosts, in a time that the test sets.

Stand-ins: a FIFO is a disk that hangs, a missing file one that fails, and ``attrd_updater`` keeps
attributes in files. Like that of Pacemaker 2.1.5, it lists only the agent's own node while the
environment names one. The last test compares its output with the real program's.
"""

from __future__ import annotations

import os
import subprocess
from contextlib import suppress
from pathlib import Path

import pytest

from kvmha.core.wait import eventually
from kvmha.pacemaker.agents.system import install
from tests.contract.cluster_of_one import Inside, started

ATTRD = r"""#!/bin/bash
name=$2
case $* in
    *--query*) for file in "$ATTRIBUTES/$name"@$OCF_RESKEY_CRM_meta_on_node*; do
        [[ -e $file ]] && echo "name=\"$name\" host=\"${file##*@}\" value=\"$(< "$file")\""
    done ;;
    *--delete*) rm -f "$ATTRIBUTES/$name@$OCF_RESKEY_CRM_meta_on_node" ;;
    *--update*) echo "${@: -1}" > "$ATTRIBUTES/$name@$OCF_RESKEY_CRM_meta_on_node" ;;
esac
"""
HOSTS = ("a", "b", "c")
WITH_KERNEL_FILES = """mount --bind "$0/uptime" /proc/uptime
[ ! -e "$0/sys" ] || { mount --bind "$0/sys" /sys/fs; mount --bind "$0/mounts" /proc/$$/mounts; }
exec "$@"
"""


class Hosts:
    def __init__(self, folder):
        self.folder, self.time = folder, 1000
        self.params = {"timeout": "30", "holds": ""}
        self.monitored = list(HOSTS)
        install(folder / "bin")
        (folder / "bin/attrd_updater").write_text(ATTRD)
        (folder / "bin/attrd_updater").chmod(0o755)
        (folder / "attributes").mkdir()
        for host in HOSTS:
            self.kernel(host).mkdir()
            self.heal(host)
            assert self.act(host, "start") == 0

    def disk(self, host):
        return self.folder / f"disk-{host}"

    def kernel(self, host):
        return self.folder / f"kernel-{host}"

    def mount(self, host, filesystem, withdrawn=0):
        table = self.kernel(host) / "sys/gfs2/alpha:lun-db"
        table.mkdir(parents=True, exist_ok=True)
        (table / "withdraw").write_text(f"{withdrawn}\n")
        (self.kernel(host) / "mounts").write_text(f"/dev/dm-1 /srv/db {filesystem},relatime 0 0\n")

    def act(self, host, action):
        (self.kernel(host) / "uptime").write_text(f"{self.time}.00 0.00\n")
        params = {**self.params, "disks": f"lun-db={self.disk(host)}", "CRM_meta_on_node": host}
        environment = {f"OCF_RESKEY_{name}": value for name, value in params.items()} | {
            "PATH": f"{self.folder}/bin:{os.environ['PATH']}",
            "KVMHA_RUN": str(self.folder / host),
            "ATTRIBUTES": str(self.folder / "attributes"),
        }
        alone = ["unshare", "--mount", "sh", "-ec", WITH_KERNEL_FILES, self.kernel(host)]
        argv = [*alone, self.folder / "bin/StorageWatch", action]
        done = subprocess.run(argv, env=environment, capture_output=True, text=True, check=False)
        assert not done.stderr
        return done.returncode

    def wait(self, seconds):
        for _ in range(seconds // 5):
            self.time += 5
            for host in self.monitored:
                assert self.act(host, "monitor") == 0
                if not self.disk(host).is_fifo():
                    self.await_read(host)

    def await_read(self, host):
        results = list((self.folder / host).glob("storage/probes/*.result"))
        reading = lambda: "" if all(map(Path.read_text, results)) else "dd runs"  # noqa: E731
        eventually(reading, timeout=120, interval=0.005)

    def fail(self, host):
        self.disk(host).unlink()

    def hang(self, host):
        self.fail(host)
        os.mkfifo(self.disk(host))

    def heal(self, host):
        disk = self.disk(host)
        if disk.is_fifo():
            with suppress(OSError):  # nobody reads it
                os.close(os.open(disk, os.O_WRONLY | os.O_NONBLOCK))
                self.await_read(host)
            disk.unlink()
        disk.write_bytes(bytes(4096))

    def having(self, attribute):
        files = (self.folder / "attributes").glob(f"{attribute}@*")
        return sorted(file.name.partition("@")[2] for file in files)

    @property
    def lost(self):
        return self.having("kvmha-lost-lun-db")

    def unreachable(self, host):
        file = self.folder / host / "storage/unreachable"
        return file.read_text().split()[:2] if file.exists() else []


@pytest.fixture
def hosts(tmp_path):
    made = Hosts(tmp_path)
    made.wait(10)
    yield made
    for host in HOSTS:
        made.heal(host)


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


def test_a_host_with_a_filesystem_on_the_lost_disk_asks_for_fencing_for_good(hosts):
    hosts.params["holds"] = "lun-db=/nowhere;/"
    hosts.hang("b")
    hosts.wait(40)
    assert hosts.having("terminate") == ["b"]
    hosts.heal("b")
    hosts.wait(10)
    assert hosts.having("terminate") == ["b"]


@pytest.mark.parametrize(
    ("sound", "dead"), [("ocfs2 rw", ("ocfs2 ro", 0)), ("gfs2 rw", ("gfs2 rw", 1))]
)
def test_a_host_whose_filesystem_has_shut_down_asks_for_fencing(hosts, sound, dead):
    hosts.params["holds"] = "lun-db=/srv/db"
    hosts.mount("a", sound)
    hosts.mount("b", *dead)
    hosts.wait(40)
    assert hosts.having("terminate") == ["b"]


def test_short_stalls_do_not_add_up(hosts):
    for _ in range(3):
        hosts.fail("a")
        hosts.wait(25)
        hosts.heal("a")
        hosts.wait(5)
        assert not hosts.lost


def test_nobody_gives_up_an_array_that_stalls_and_returns_host_by_host(hosts):
    for host in HOSTS:
        hosts.hang(host)
        hosts.wait(5)
    hosts.wait(90)
    for host in HOSTS:
        hosts.heal(host)
        hosts.wait(10)
        assert not hosts.lost


def test_a_host_that_stays_cut_off_after_the_array_returns_gives_it_up(hosts):
    for host in HOSTS:
        hosts.hang(host)
    hosts.wait(60)
    hosts.heal("b")
    hosts.heal("c")
    hosts.wait(50)
    assert hosts.lost == ["a"]


def test_the_last_report_of_a_host_in_maintenance_proves_nothing(hosts):
    hosts.monitored.remove("c")
    hosts.hang("a")
    hosts.hang("b")
    hosts.wait(90)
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


def test_a_stop_leaves_nothing(hosts):
    hosts.fail("a")
    hosts.wait(40)
    assert hosts.act("a", "stop") == 0
    assert (hosts.lost, hosts.having("kvmha-storage")) == ([], ["b", "c"])
    assert hosts.act("a", "monitor") == 7


def test_the_stand_in_answers_as_attrd_updater_does(hosts):
    query = ["attrd_updater", "--name", "kvmha-storage", "--query", "--all"]
    with started() as pid:
        Inside(pid).run([*query[:3], "--private", "--update", "1005"])
        real = Inside(pid).run(query).stdout
    environment = {"PATH": f"{hosts.folder}/bin", "ATTRIBUTES": f"{hosts.folder}/attributes"}
    ours = subprocess.run(query, env=environment, capture_output=True, text=True, check=False)
    assert real.replace("ha-host1", "a").strip() == ours.stdout.splitlines()[0]

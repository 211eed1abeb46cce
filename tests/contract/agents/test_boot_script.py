"""The script that brings a host back. systemctl, iscsiadm, sleep, disks and /sys are stand-ins."""

from __future__ import annotations

import os
import signal
import subprocess
from contextlib import suppress
from types import SimpleNamespace

import pytest

from kvmha.core import files
from kvmha.core.errors import KvmhaError
from kvmha.stack.host import boot
from kvmha.stack.host.desired_boot import HOLD, MOUNT, PROGRAM, UNITS
from kvmha.stack.pacemaker.cib import document, merge
from kvmha.stack.pillar import load
from kvmha.stack.resources import desired
from kvmha.unattended.watcher.boot import conditions

# Each pause between two rounds runs the next of the test's events; without one, the script ends.
STANDINS = r"""
timeout() { "${@:3}"; }
logger() { echo "${*: -1}" >> journal; }
systemctl() {
    local unit=${*: -1}
    [[ ! -e silent ]] || return 1
    case $* in
        *is-enabled*)
            [[ -e $unit ]] && cat "$unit" && return 1
            [[ $1 == --quiet ]] || echo enabled ;;
        *is-active*) [[ -e active ]] || return 3 ;;
        *is-failed*) return 1 ;;
        *start\ pacemaker*) echo start >> log; [[ ! -e broken && ! -e $hold ]] && : > active ;;
    esac
}
iscsiadm() { echo "$6" >> log; }
dd() { command dd "if=./${1##*/}" "${@:2:3}"; }
sleep() {
    (($1 > 1)) || { command sleep 0.1; return; }
    wait
    echo pause >> log
    [[ -e event$((++round)) ]] && source "./event$round" || exit 0
}
"""
RESOURCES_RUN = "mkdir -p run/kvmha/storage; : > run/kvmha/storage/state"
DATA = "scsi-lab-vmstore"


class Host:
    def __init__(self, root, cib):
        self.root, self.groups = root, []
        self.systemd = SimpleNamespace(run=self._systemctl)
        boot.install(self.systemd, root)
        files.below(root, HOLD).parent.mkdir(parents=True)
        self.write("standins", STANDINS)
        self.write("var/lib/pacemaker/cib/cib.xml", cib.replace("><", ">\n<"))
        self.write("etc/default/sbd", '#SBD_DEVICE=""\nSBD_DEVICE="/dev/a"\n')
        self.write("etc/corosync/corosync.conf", " ring0_addr: 127.0.0.1\n ring0_addr: 192.0.2.9\n")
        for disk in ("a", "b", DATA):
            self.write(disk, "x" * 4096)

    def _systemctl(self, argv, **_options):
        if argv[1] == "enable":
            subprocess.run([*argv, f"--root={self.root}"], check=True)

    def write(self, name, text=""):
        files.write(self.root / name, text)

    def run(self, verb, *events):
        for number, event in enumerate(events, 1):
            self.write(f"event{number}", event)
        self.write("log")
        env = {"PATH": os.environ["PATH"], "KVMHA_ROOT": str(self.root), "BASH_ENV": "standins"}
        script = subprocess.Popen(
            [f".{PROGRAM}", verb], cwd=self.root, env=env, start_new_session=True
        )
        self.groups.append(script.pid)
        assert script.wait(120) == 0
        return " ".join((self.root / "log").read_text().split())

    def check(self):
        self.run("check")
        assert files.below(self.root, HOLD).exists() == bool(boot.reason(self.root))
        return boot.reason(self.root)


@pytest.fixture(scope="module")
def cib(example):
    return merge.edit(document.EMPTY, desired.build(load(example("lab")), "fence_sbd"))[0]


@pytest.fixture
def host(tmp_path, cib):
    yield (made := Host(tmp_path, cib))
    for group in made.groups:
        with suppress(ProcessLookupError):
            os.killpg(group, signal.SIGKILL)


@pytest.mark.parametrize(
    ("disks", "waits"), [("", 0), ("a", 0), ("x", 1), ("ax", 0), ("axb", 0), ("axy", 1)]
)
def test_it_needs_as_many_disks_as_sbd(host, disks, waits):
    host.write("etc/default/sbd", f'SBD_DEVICE="{";".join(f"/dev/{d}" for d in disks)}"\n')
    assert bool(host.check()) == waits


def test_it_waits_for_an_address(host):
    host.write("etc/corosync/corosync.conf", "\tring0_addr: 192.0.2.9\n")
    assert "address" in host.check()


def test_a_data_disk_holds_the_start_up_only_while_it_hangs(host):
    (host.root / DATA).unlink()
    assert not host.check()
    os.mkfifo(host.root / DATA)
    assert host.check() == f"wait for disks that do not respond: /dev/disk/by-id/{DATA}"


def test_a_slow_read_of_the_cib_does_not_hide_a_hanging_disk(host):
    takes_20_s = 'timeout() { [[ $3 == cibadmin && $2 -lt 20 ]] && return 137; "${@:3}"; }'
    host.write("standins", STANDINS + takes_20_s)
    (host.root / DATA).unlink()
    os.mkfifo(host.root / DATA)
    assert DATA in host.check()


def test_the_wait_is_reported_and_ends_with_its_cause(host):
    host.write("a")
    host.check()
    (condition,) = conditions(None, host.root, {})
    assert condition.sentence.endswith("wait for SBD disks that cannot be read: /dev/a.")
    with pytest.raises(KvmhaError, match="cannot be read: /dev/a"):
        boot.require_startable(host.root, 0)
    assert host.run("cluster", ":", "cp b a", RESOURCES_RUN) == "pause pause start pause"
    assert conditions(None, host.root, {}) == []
    boot.require_startable(host.root, 0)


def test_it_starts_again_only_until_resources_run(host):
    host.write("broken")
    assert host.run("cluster") == "start pause" and "failed" in boot.reason(host.root)
    log = host.run("cluster", "rm broken", ":", "rm active", f"{RESOURCES_RUN}; rm active")
    assert log == "start pause start pause pause start pause"


@pytest.mark.parametrize(
    ("unit", "state"), [("pacemaker", "masked"), ("pacemaker", "disabled"), ("corosync", "masked")]
)
def test_a_host_that_was_stopped_on_purpose_stays_stopped(host, unit, state):
    host.write(f"{unit}.service", state)
    assert host.run("cluster") == ""
    host.write("a")
    assert not host.check()


def test_a_systemd_that_does_not_answer_does_not_end_the_attempts(host):
    host.write("silent")
    assert host.run("cluster", "rm silent", RESOURCES_RUN) == "pause start pause"


def test_it_logs_in_to_a_missing_portal_although_all_disks_respond(host):
    host.write("etc/iscsi/nodes/iqn.x:y/192.0.2.9,3260", "node.startup = manual\n")
    for number, (address, state) in enumerate([("192.0.2.1", "LOGGED_IN"), ("fd00::1", "FREE")]):
        record = f"var/lib/iscsi/nodes/iqn.x:y/{address},3260,1/default"
        host.write(record, "node.startup = automatic\n")
        host.write(f"sys/class/iscsi_session/session{number}/targetname", "iqn.x:y\n")
        host.write(f"sys/class/iscsi_session/session{number}/state", state)
        host.write(f"sys/class/iscsi_connection/connection{number}:0/persistent_address", address)
        host.write(f"sys/class/iscsi_connection/connection{number}:0/persistent_port", "3260")
    log = host.run("san", ":", "echo LOGGED_IN > sys/class/iscsi_session/session1/state")
    assert log == "[fd00::1]:3260 pause [fd00::1]:3260 pause"


def test_it_scans_for_a_missing_disk_and_spares_those_in_use(host):
    for name in ("class/fc_host/host3/x", "class/scsi_host/host3/scan", "block/sdb/holders/dm-0"):
        host.write(f"sys/{name}")
    host.write("sys/block/dm-0/dm/uuid", "mpath-1")
    host.write("sys/block/dm-1/dm/uuid", "LVM-1")
    host.write(DATA)
    assert host.run("san", f"cp b {DATA}") == "pause"
    assert (host.root / "sys/class/scsi_host/host3/scan").read_text() == "- - -\n"
    assert [file.parent.name for file in host.root.glob("sys/block/*/uevent")] == ["dm-0"]


def test_installation_and_removal(host):
    assert not boot.plan(host.root)
    boot.remove(host.systemd, host.root)
    assert boot.plan(host.root)


def test_systemd_finds_no_unknown_setting_and_no_cycle(host):
    folder = host.root / "etc/systemd/system"
    for unit in UNITS:
        host.write(folder / unit, (folder / unit).read_text().replace(PROGRAM, "/bin/true"))
    wanted = " ".join((*UNITS, MOUNT, "sbd.service", "pacemaker.service", "open-iscsi.service"))
    host.write(folder / "all.target", f"[Unit]\nWants={wanted}\n")
    argv = ["systemd-analyze", "verify", "--man=no", folder / "all.target"]
    done = subprocess.run(argv, capture_output=True, text=True, check=True)
    assert "kvmha-" not in done.stderr and MOUNT not in done.stderr
    assert "cycle" not in done.stderr

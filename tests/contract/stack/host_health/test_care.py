"""The watcher's care of real libvirtd, virtlockd and virtlogd, with a guest that writes.

Loops of a shell stand in for systemd, and a dictionary for Pacemaker's attributes.
"""

from __future__ import annotations

import fcntl
import logging
import os
import signal
import subprocess
from pathlib import Path

import pytest

from kvmha.core import files
from kvmha.core.runner import Result, Runner
from kvmha.core.wait import eventually
from kvmha.stack.agents.state import NO_STARTS, SICK
from kvmha.stack.host.processes import link, processes
from kvmha.stack.host_health import daemons, disks
from kvmha.stack.host_health.examination import present_faults
from kvmha.stack.pacemaker.format_crm_mon import NOT_RUNNING
from kvmha.stack.vms.libvirt import virtlockd
from kvmha.stack.vms.libvirt.blocks import Blocks
from kvmha.unattended.watcher.care import Care
from tests.conftest import slow
from tests.contract.stack.vms.libvirt.test_virtlockd import domain
from tests.support.real.libvirtd import QEMU_CONF, private

DAEMONS = """
mkdir -p "$1/run/libvirt" && mount --bind "$1/run/libvirt" /run/libvirt
ln -s "$1/libvirt-sock" /run/libvirt/
cp "$1/etc/libvirt/qemu-lockd.conf" /etc/libvirt/
loop='while :; do setpriv --pdeathsig KILL "$@"; done'
for daemon in virtlockd virtlogd; do
    setpriv --pdeathsig KILL sh -c "$loop" sh $daemon -p "$1/$daemon.pid" &
    timeout 120 sh -c "until [ -S /run/libvirt/$daemon-sock ]; do sleep 0.1; done"
done
exec sh -c "$loop" sh libvirtd -f "$1/libvirtd.conf" -p "$1/libvirtd.pid"
"""
# A boot sector that writes an x to the serial line at each tick of the timer.
TICKER = bytes.fromhex("baf803 b078 fb ee f4 ebfc").ljust(510, b"\0") + b"\x55\xaa"
UNIT = "LoadState=loaded\n\n"


def until(holds):
    eventually(lambda: "" if holds() else "not yet", timeout=60, interval=0.1)


class Host(Runner):
    def __init__(self, root, uri):
        super().__init__()
        self.root, self.virsh, self.now = root, Blocks(Runner(), uri), 1000
        self.attributes = {}
        self.restart_watcher()

    def restart_watcher(self):
        nodes = {"here": self.attributes, "other": {"online": True}}
        vms = [{"agent": "ocf:kvmha:VirtualDomain"}]
        self.care = Care(self, self.root, lambda: self.now)
        self.care.node = "here"
        self.care.status = NOT_RUNNING | {"running": True, "nodes": nodes, "resources": vms}

    def run(self, argv, **options):
        match argv:
            case ["systemctl", "kill", *_, unit]:
                self.kill(unit.removesuffix(".service"))
            case ["attrd_updater", name, change]:
                self.attributes[name.partition("=")[2]] = change.partition("=")[2]
            case ["sh", *_]:
                return super().run(argv, **options)
        return Result(tuple(argv), 105, UNIT * 4, "", 0)

    def pid(self, name):
        return int(files.read(self.root / f"{name}.pid") or 0)

    def kill(self, daemon, how=signal.SIGKILL):
        os.kill(old := self.pid(daemon), how)
        until(lambda: self.pid(daemon) not in (0, old))
        until(lambda: not list(daemons.faults(self.root, daemons.needed(self.root))))

    def after(self, seconds):
        self.now += seconds
        self.care.step()
        return self.care.verdict.reason

    def start(self, name):
        path = self.root / "disk"
        serial = f'<serial type="file"><source path="{self.root}/{name}.log"/></serial></devices>'
        xml = domain(name, path).replace("</devices>", serial)
        path.write_bytes(TICKER.ljust(1 << 20, b"\0"))
        self.virsh.run("create", "/dev/stdin", xml=xml)

    def until_it_logs(self):
        size = (log := self.root / "web.log").stat().st_size
        until(lambda: log.stat().st_size > size + 3)

    def assert_is_leased(self):
        """Try the lock as another host's virtlockd would."""
        disk, folder = self.root / "disk", self.root / "leases"
        lease = folder / virtlockd.key_of(str(disk)) if folder.exists() else disk
        with lease.open("r+b") as stream, pytest.raises(BlockingIOError):
            fcntl.lockf(stream, fcntl.LOCK_EX | fcntl.LOCK_NB, 1)


@pytest.fixture(scope="module", params=["in a lockspace", slow("on the disks")])
def daemons_up(request, tmp_path_factory):
    root = tmp_path_factory.mktemp("h")
    conf = QEMU_CONF.replace('stdio_handler = "file"', 'lock_manager = "lockd"')
    leases = f'file_lockspace_dir = "{root}/leases"\n' if request.param == "in a lockspace" else ""
    files.write(root / "etc/libvirt/qemu.conf", conf)
    files.write(root / "etc/libvirt/qemu-lockd.conf", leases)
    with pytest.MonkeyPatch.context() as patch, private(root, conf, DAEMONS) as uri:
        ours = link(Path(f"/proc/{Host(root, uri).pid('libvirtd')}/ns/mnt"))
        for module in (virtlockd, daemons):
            patch.setattr(
                module, "processes", lambda: [p for p in processes() if link(p / "ns/mnt") == ours]
            )
        patch.setattr(virtlockd, "RUN", root / "run/libvirt")
        patch.setattr(daemons, "ANSWER_SECONDS", 1)
        patch.setattr(logging.getLogger("kvmha"), "propagate", False)
        yield root, uri


@pytest.fixture
def host(daemons_up):
    made = Host(*daemons_up)
    assert not made.after(0)
    made.start("web")
    yield made
    for name in made.virsh.listed():
        made.virsh.run("destroy", name)
    made.after(5)


def test_leases_return_after_virtlockd_is_killed_and_end_with_their_guest(host):
    host.kill("virtlockd")
    assert not host.after(5)
    host.assert_is_leased()
    host.virsh.run("suspend", "web")
    host.virsh.run("resume", "web")
    os.kill(qemu := host.pid("run/libvirt/qemu/web"), signal.SIGKILL)
    until(lambda: not Path(f"/proc/{qemu}").exists() and not host.virsh.listed())
    host.assert_is_leased()  # this virtlockd never knew that QEMU
    host.restart_watcher()
    host.after(1)
    assert (host.root / "disk").exists()
    host.start("web")


@pytest.mark.slow
def test_a_paused_guest_gets_no_lease_and_can_resume(host):
    host.virsh.run("suspend", "web")
    host.kill("virtlockd")
    host.after(5)
    host.virsh.run("resume", "web")
    host.assert_is_leased()


@pytest.mark.slow
def test_sigterm_makes_virtlockd_kill_its_guests_which_is_why_systemd_must_not_send_it(host):
    host.kill("virtlockd", signal.SIGTERM)
    until(lambda: not host.virsh.listed())


def test_the_serial_log_goes_on_after_each_restart_of_virtlogd(host):
    for _ in range(2):
        host.kill("virtlogd")
        host.after(5)
        host.until_it_logs()


@pytest.mark.parametrize("daemon", ["libvirtd", slow("virtlockd"), slow("virtlogd")])
def test_a_frozen_daemon_makes_the_host_sick_until_it_is_restarted(host, daemon):
    reason = f"{daemon.replace('libvirtd', 'libvirt')} does not respond"
    os.kill(frozen := host.pid(daemon), signal.SIGSTOP)
    assert reason in present_faults(host.root, 0.5)
    assert not host.after(5)
    assert reason in host.after(10) and host.pid(daemon) == frozen
    assert reason in host.attributes[SICK] and host.attributes[NO_STARTS]
    assert reason in (refusal := host.root / "run/kvmha/host/no-starts").read_text()
    assert host.after(30) and host.pid(daemon) != frozen
    assert host.after(5)
    until(lambda: not host.after(20))
    assert not any(host.attributes.values()) and not refusal.exists()
    host.until_it_logs()
    host.assert_is_leased()


@pytest.mark.parametrize(
    ("damage", "text"),
    [
        ("cat /dev/zero > ballast", "is full"),
        ("seq 99 | xargs touch", "is full"),
        ("mount -o remount,ro $PWD", "is read-only"),
    ],
)
def test_a_filesystem_that_takes_nothing_is_a_fault(tmp_path, damage, text):
    (run := tmp_path / "run").mkdir()
    subprocess.run(["mount", "-t", "tmpfs", "-o", "size=1M,nr_inodes=50", "run", run], check=True)
    try:
        assert not list(disks.faults(tmp_path))
        subprocess.run(["sh", "-c", damage], cwd=run, check=False, capture_output=True)
        assert [it.text for it in disks.faults(tmp_path)] == [f"the filesystem /run {text}"]
    finally:
        subprocess.run(["umount", run], check=True)


def test_a_read_only_bind_mount_of_a_sound_filesystem_is_a_fault(tmp_path):
    files.make_folder(tmp_path / "var/lib")
    files.make_folder(cache := tmp_path / "var/cache")
    subprocess.run(["mount", "-o", "bind,ro", cache, cache], check=True)
    try:
        texts = [fault.text for fault in disks.faults(tmp_path)]
    finally:
        subprocess.run(["umount", cache], check=True)
    assert texts == ["the filesystem /var/cache is read-only"]


def test_a_daemon_that_turns_its_client_away_is_not_dead(daemons_up):
    """It does that to a client that SELinux hides from it, and to one of another user."""
    root, _ = daemons_up
    for name in ("virtlockd", "virtlogd"):
        (root / f"run/libvirt/{name}-sock").chmod(0o777)
    folder, helpers = os.open(root / "run/libvirt", os.O_PATH), daemons.processes()
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(daemons, "RUN", f"/proc/self/fd/{folder}")
        patch.setattr(daemons, "processes", lambda: helpers)
        os.seteuid(65534)
        try:
            found = list(daemons.faults(Path("/"), ["virtlockd", "virtlogd"]))
        finally:
            os.seteuid(0)
            os.close(folder)
    assert found == []

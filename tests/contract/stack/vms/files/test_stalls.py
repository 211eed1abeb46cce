"""A real Linux guest passes its check while a job stalls it, and while libvirt restarts."""

from __future__ import annotations

import os
import shutil
import signal
import subprocess
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from kvmha.core.wait import eventually
from kvmha.stack.vms.actions.snapshots.guest import Guest
from kvmha.stack.vms.domain import desired_monitor
from kvmha.stack.vms.files import stalls
from kvmha.stack.vms.libvirt.blocks import Blocks
from tests.contract.stack.vms.actions.install.test_install import cpio
from tests.support.backup_site import run, site
from tests.support.real import agent_guest
from tests.support.real.libvirtd import as_system

pytestmark = pytest.mark.slow

SLOW_FREEZE = {
    "conf": "[general]\nfsfreeze-hook=/hook\n",
    "hook": '#!/bin/busybox sh\n[ "$1" = thaw ] || { echo freezing > /dev/ttyS0; sleep 12; }\n',
}
HUNG = (1, "the guest agent does not answer")


def _boot(folder):
    """Return the guest's ``domain.os``, with the files of SLOW_FREEZE in its initrd."""
    boot = agent_guest.boot()
    added = b"".join(cpio(name, text.encode()) for name, text in SLOW_FREEZE.items())
    (folder / "initrd").write_bytes(Path(boot["initrd"]).read_bytes() + added)
    return boot | {"initrd": f"{folder}/initrd", "cmdline": f"{boot['cmdline']} QGA_CONF=/conf"}


@pytest.fixture(scope="module")
def host(tmp_path_factory):
    vm = {"name": "slow", "memory": "160MiB", "heartbeat": "serial"}
    vm["disks"] = [{"file": "a.qcow2", "size": "32MiB", "format": "qcow2"}]
    vm["monitor"] = {"guest_agent": True, "timeout": "3s"}
    vm["domain"] = {"os": _boot(tmp_path_factory.mktemp("boot"))}
    with site(vm) as made:
        run("qemu-img", "create", "-f", "qcow2", made.files / "a.qcow2", "32M")
        (made.files / "monitor").write_text(desired_monitor.script(made.here.cluster, made.vm))
        made.virsh("create")
        eventually(lambda: check(made)[1], timeout=600)
        yield made


@pytest.fixture
def vm(host, monkeypatch):
    monkeypatch.setattr(stalls, "FOLDER", host.folder / "stalled")
    shutil.rmtree(stalls.FOLDER, ignore_errors=True)
    return host


def check(vm):
    argv = [*as_system(vm.folder), "env", f"KVMHA_RUN={vm.folder}", "bash", vm.files / "monitor"]
    done = subprocess.run(argv, capture_output=True, text=True, check=False, timeout=120)
    return done.returncode, (done.stdout + done.stderr).strip()


def snapshot(vm, name="top", *, quiesce=True):
    """Put an overlay on the disk; return the guest and its two upper files."""
    guest, top = Guest(vm.here.runner, vm.here.uri, "slow"), str(vm.files / name)
    below = guest.root().xpath("string(devices/disk/source/@file)")
    run("qemu-img", "create", "-f", "qcow2", "-u", "-b", below, "-F", "qcow2", top, "32M")
    guest.switch(guest.root(), {"vda": top}, quiesce=quiesce)
    return guest, [top, below]


@pytest.mark.parametrize("job", [lambda vm: vm.back_up(), snapshot], ids=["backup", "snapshot"])
def test_a_slow_freeze_is_no_hang(vm, job):
    def freezes():
        return (vm.files / "serial.log").read_text().count("freezing")

    before = freezes()
    with ThreadPoolExecutor() as pool:
        running = pool.submit(job, vm)
        eventually(lambda: "" if freezes() > before else "no freeze", timeout=120, interval=0.2)
        assert check(vm)[0] == 0
        running.result()


def test_the_pause_of_a_merge_is_no_hang(vm):
    guest, chain = snapshot(vm, "merged", quiesce=False)
    guest.commit("vda", chain, 0, lambda _: None)
    shutil.rmtree(stalls.FOLDER, ignore_errors=True)
    guest.pivot("vda")
    status = check(vm)[0]
    guest.resume()
    assert status == 0


def test_the_pause_of_a_disk_move_is_no_hang_but_another_pause_is(vm):
    blocks = Blocks(vm.here.runner, vm.here.uri)
    blocks.mirror("slow", "vda", str(vm.files / "moved.qcow2"), print)
    blocks.pivot("slow", "vda")
    ours = check(vm)[0]
    shutil.rmtree(stalls.FOLDER, ignore_errors=True)
    other = check(vm)
    blocks.resume("slow")
    assert (ours, other) == (0, HUNG)


def test_a_restart_of_libvirt_is_no_hang(vm):
    qemu, pid = vm.qemu(), vm.folder / "pid"
    started = Path(f"/proc/{qemu}/root/run/libvirt/qemu/driver.pid")
    before = started.stat().st_mtime
    os.kill(int(pid.read_text()), signal.SIGTERM)
    eventually(lambda: "libvirtd runs" if pid.exists() else "", timeout=120, interval=0.1)
    assert check(vm)[0] == 0
    again = ["libvirtd", "-f", vm.folder / "libvirtd.conf", "-p", pid]
    with subprocess.Popen(["nsenter", f"--target={qemu}", "--mount", "--net", *again]) as daemon:
        try:
            eventually(lambda: check(vm)[1], timeout=120)
            assert started.stat().st_mtime > before, "by this file the check knows of a restart"
        finally:
            daemon.kill()

"""Freezes of a real Linux guest by its real agent, whose hook fails on request.

A hook that fails after the thaw stands in for Windows, whose VSS gives up after ten seconds.
"""

from __future__ import annotations

import json
import os
import signal
from dataclasses import replace
from pathlib import Path

import pytest

from kvmha.core.errors import CommandFailed, KvmhaError
from kvmha.core.runner import Runner
from kvmha.core.wait import eventually
from kvmha.operations.vm.snapshot import on_node as snapshots
from kvmha.stack.vm_backup.take.running import Running
from kvmha.stack.vms.files import stalls
from kvmha.stack.vms.libvirt import freezes
from kvmha.stack.vms.libvirt.freezes import Freeze, Freezer
from tests.contract.stack.vms.actions.install.test_install import cpio
from tests.support.backup_site import run, site
from tests.support.real import agent_guest

HOOK = {
    "conf": "[general]\nfsfreeze-hook=/hook\n",
    "hook": '#!/bin/busybox sh\necho "$1" > /dev/ttyS0\n. "/$1"\n',
}


@pytest.fixture(autouse=True)
def _private(tmp_path, monkeypatch):
    monkeypatch.setattr(stalls, "FOLDER", tmp_path)
    monkeypatch.setattr(freezes, "THAW_PAUSES", (0, 0))


def test_an_error_counts_for_its_own_command():
    """libvirt's test driver stands in for the guest; each virsh finds it running anew."""
    freezer = Freezer(Runner(), "test:///default", "test")
    assert freezer.run(["domstate"], [], freeze=True) == Freeze(is_quiesced=True)
    with pytest.raises(CommandFailed, match="not paused"):
        freezer.run(["resume"], [], freeze=True)
    outcome = freezer.run(["destroy"], [], freeze=True)
    assert outcome.is_thawed and not outcome.is_quiesced and "not running" in outcome.error


@pytest.fixture(scope="module")
def vm(tmp_path_factory):
    boot, initrd = agent_guest.boot(), tmp_path_factory.mktemp("boot") / "initrd"
    added = b"".join(cpio(name, text.encode()) for name, text in HOOK.items())
    initrd.write_bytes(Path(boot["initrd"]).read_bytes() + added)
    boot |= {"initrd": str(initrd), "cmdline": f"{boot['cmdline']} QGA_CONF=/conf"}
    entry = {"name": "cold", "memory": "160MiB", "heartbeat": "serial", "domain": {"os": boot}}
    with site(entry | {"disks": [{"file": "a.raw", "size": "32MiB"}]}) as made:
        run("qemu-img", "create", made.files / "a.raw", "32M")
        made.virsh("create")
        running = Running(made.here, made.vm)
        eventually(lambda: freezes.why_not(made.vm, running.xml()), timeout=600)
        shell(made, "umount /data; mkdir -p /data; mke2fs /dev/vda 1024")
        yield made


def ask(vm, command, **arguments):
    text = json.dumps({"execute": f"guest-{command}", "arguments": arguments})
    return json.loads(vm.virsh("qemu-agent-command", "--block", text))["return"]


def shell(vm, script):
    process = ask(vm, "exec", path="/bin/busybox", arg=["sh", "-c", script])

    def missing():
        return "" if ask(vm, "exec-status", **process)["exited"] else "it runs"

    eventually(missing, timeout=120, interval=0.1)


def hooks(vm, freeze="", thaw=""):
    mount = "mount -t ext4 /dev/vda /data"
    shell(vm, f"{mount}; echo 'true; {freeze}' > /freeze; echo 'true; {thaw}' > /thaw")


def calls(vm):
    return [it for it in (vm.files / "serial.log").read_text().split() if it in ("freeze", "thaw")]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("freeze", "thaw", "error"),
    [
        ("", "", ""),
        ("umount /data", "", "the guest agent froze no filesystem"),
        ("exit 3", "", "hook has failed with status 3"),
        ("", "echo true > /thaw; exit 4", "hook has failed with status 4"),
        ("exit 3", "exit 4", "cold may be frozen: "),
    ],
)
def test_backup_and_snapshot_go_on_with_the_reason_of_a_failed_freeze(vm, freeze, thaw, error):
    hooks(vm, freeze, thaw)
    manifest = vm.back_up()
    assert manifest.is_quiesced == (not error) and error in manifest.freeze_error
    hooks(vm, freeze, thaw)
    text = snapshots.create(vm.here, "cold", f"after-{manifest.name}").text()
    assert ("was quiesced" in text) == (not error) and error in text
    assert ("may be frozen" in text) == ("may be frozen" in error)


@pytest.mark.slow
def test_a_frozen_guest_that_does_not_thaw_fails_the_backup_at_once(vm):
    hooks(vm, thaw="exit 4")
    with pytest.raises(KvmhaError, match=r"cold may be frozen: .*status 4.*virsh domfsthaw cold"):
        vm.back_up()
    assert vm.leftovers() == []


@pytest.mark.slow
def test_the_freeze_can_be_switched_off(vm, monkeypatch):
    hooks(vm)
    cluster, before = replace(vm.here.cluster, vms=(replace(vm.vm, freeze=False),)), calls(vm)
    monkeypatch.setattr(vm, "here", replace(vm.here, cluster=cluster))
    manifest = vm.back_up()
    assert "freeze: false" in snapshots.create(vm.here, "cold", "warm").text()
    assert (manifest.is_quiesced, manifest.freeze_error, calls(vm)) == (False, "", before)


@pytest.mark.slow
def test_a_job_that_is_killed_during_the_freeze_only_thaws(vm):
    def until(*wanted):
        eventually(
            lambda: "" if calls(vm) == [*before, *wanted] else "no call", timeout=120, interval=0.05
        )

    hooks(vm, freeze="sleep 3")
    before, disks = calls(vm), vm.virsh("domblklist")
    if not (child := os.fork()):
        try:
            snapshots.create(vm.here, "cold", "killed")
        finally:
            os._exit(1)
    until("freeze")
    os.kill(child, signal.SIGKILL)
    os.waitpid(child, 0)
    until("freeze", "thaw")
    assert (ask(vm, "fsfreeze-status"), vm.virsh("domblklist")) == ("thawed", disks)
    assert "was quiesced" in snapshots.create(vm.here, "cold", "killed").text()

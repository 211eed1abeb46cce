"""A backup of the Linux guest is killed at each of its steps, alone and together with QEMU.

Needs no lab. SIGKILL for QEMU is a stand-in for a power cut: what the host's kernel has cached
survives it. Run it with ``-s`` for the table.
"""

from __future__ import annotations

import json
import os
import re
import shutil
import signal
from contextlib import suppress
from pathlib import Path

import pytest

from kvmha.core import files
from kvmha.core.errors import KvmhaError
from kvmha.core.runner import Runner
from kvmha.core.wait import eventually
from kvmha.operations.vm.tasks.on_node import vacate
from kvmha.stack.vm_backup.transfer import save
from lab import linux_guest
from tests.support.backup_site import Site, run, site
from tests.support.real import agent_guest

pytestmark = pytest.mark.timeout(3600)

# The job dies after the first call that has this text; "during" while that program runs.
STEPS = {
    "bitmap noted": ".backups.json",
    "during freeze, begin and thaw": "backup-begin",
    "export begun": "backup-begin",
    "changes copied": "^save ",
    "manifest written": "manifest.json",
    "backup named": "rename",
    "old bitmap about to go": "--redefine$",
}


@pytest.fixture(scope="module", name="vm")
def running_guest():
    channel = "<channel type='unix'><target type='virtio' name='org.qemu.guest_agent.0'/></channel>"
    vm = {"name": "journal", "memory": "160MiB", "heartbeat": "serial"}
    vm |= {"disks": [{"file": "disk.qcow2", "size": "32MiB", "format": "qcow2"}]}
    vm |= {"domain": {"os": agent_guest.boot(), "devices": {"raw": [channel]}}}
    with site(vm, nas="256m") as made:
        made.set(keep=2)
        run("qemu-img", "convert", "-O", "qcow2", linux_guest.image(), made.files / "disk.qcow2")
        boot(made)
        yield made
        made.virsh("destroy")
        info = json.loads(run("qemu-img", "info", "--output=json", made.files / "disk.qcow2"))
        assert len(info["format-specific"]["data"]["bitmaps"]) == 1


def serial(vm: Site) -> str:
    return (vm.files / "serial.log").read_text(errors="replace")


def acknowledged(vm: Site) -> int:
    return max(map(int, re.findall(r"^(\d{10}) \w+$", serial(vm), re.MULTILINE)), default=0)


def writes(vm: Site) -> int:
    """Wait for one more acknowledged write, and return its number."""
    before = acknowledged(vm)
    eventually(lambda: "" if acknowledged(vm) > before else serial(vm), timeout=300, interval=0.2)
    return acknowledged(vm)


def boot(vm: Site) -> int:
    """Start the VM; return the last record of its journal, which must be intact."""
    (vm.files / "serial.log").write_text("")
    vm.virsh("create")
    writes(vm)
    eventually(lambda: "" if "'connected'" in vm.virsh("dumpxml") else "no agent", timeout=300)
    assert "journal intact" in serial(vm)
    return int(re.findall(r"boot kvmha (\d+)", serial(vm))[0])


def last_record(vm: Site, backup: str) -> int:
    """Return the number of records in the journal of a backup."""
    raw = vm.folder / "restored.raw"
    run("qemu-img", "convert", "-O", "raw", vm.backups / backup / "vda.qcow2", raw)
    journal, size = raw.read_bytes()[linux_guest.JOURNAL_OFFSET :], linux_guest.SECTOR
    slots = [any(journal[at : at + size]) for at in range(size, len(journal), size)]
    assert slots == sorted(slots, reverse=True), "the journal has a gap"
    return sum(slots)


def back_up_and_die(vm: Site, step: str, *others: int) -> None:
    """Run a backup in a child, which kills the processes ``others`` and itself at ``step``."""

    def die(*_):
        for process in (*others, job, os.getpid()):
            os.kill(process, signal.SIGKILL)

    def fatal(function):
        def call(*args, **kwargs):
            words = [word for arg in args for word in (arg if isinstance(arg, list) else [arg])]
            is_step = re.search(STEPS[step], " ".join([function.__name__, *map(str, words)]))
            if is_step and step.startswith("during"):
                signal.signal(signal.SIGALRM, die)
                signal.setitimer(signal.ITIMER_REAL, 0.05)
            result = function(*args, **kwargs)
            return die() if is_step else result

        return call

    if (child := os.fork()) == 0:
        try:
            job, save.save = os.getpid(), fatal(save.save)
            Runner.run, Runner.follow = fatal(Runner.run), fatal(Runner.follow)
            files.write, files.rename = fatal(files.write), fatal(files.rename)
            vm.back_up()
        finally:
            os._exit(1)
    assert os.waitpid(child, 0)[1] == signal.SIGKILL, "the step was not reached"

    def orphans() -> str:
        for process in Path("/proc").glob("[0-9]*/cmdline"):
            with suppress(OSError):
                if re.search(f"{vm.folder}/.*backup-begin".encode(), process.read_bytes()):
                    return "virsh is still at work"
        return ""

    eventually(orphans, timeout=120, interval=0.2)


def next_backup(vm: Site, before: list[str]) -> str:
    """Check the earlier backups, and that the next one cleans up and is right; return its kind."""
    assert before[-1] in vm.verify()
    known = acknowledged(vm)
    manifest = vm.back_up()
    assert manifest.is_quiesced and last_record(vm, manifest.name) >= known
    assert (vm.leftovers(), vm.history().bitmaps) == ([], (manifest.bitmap,))
    return "incremental" if manifest.parent else "full"


@pytest.mark.parametrize("step", STEPS)
@pytest.mark.parametrize("victims", ["job", "job and QEMU"])
def test_no_write_is_lost_and_the_next_backup_cleans_up(vm, victims, step):
    before = vm.verify() or [vm.back_up().name]
    writes(vm)
    if victims == "job":
        back_up_and_die(vm, step)
        status = vm.virsh("qemu-agent-command", '{"execute": "guest-fsfreeze-status"}')
        assert json.loads(status) == {"return": "thawed"}
        written = found = writes(vm)
        assert "disk error" not in serial(vm)
    else:
        back_up_and_die(vm, step, vm.qemu())
        listed = ["virsh", "--connect", vm.here.uri, "list", "--name"]
        eventually(lambda: run(*listed).strip(), timeout=60, interval=0.2)
        written = acknowledged(vm)
        found = boot(vm)
    kind, lost = next_backup(vm, before), max(written - found, 0)
    print(f"\n| {victims} | {step} | {written} acknowledged | {lost} lost | then {kind} |")
    assert (lost, kind) == (0, "incremental" if victims == "job" else "full")


def test_maintenance_cleans_up_after_a_killed_backup(vm, monkeypatch):
    before = vm.verify() or [vm.back_up().name]
    back_up_and_die(vm, "export begun")
    assert "a job" in vm.leftovers()
    monkeypatch.setattr(
        "kvmha.stack.vm_backup.backup_state._folders", lambda _: [("journal", vm.files)]
    )
    monkeypatch.setattr("kvmha.stack.vms.files.tasks.tasks._LEAVING", vm.folder / "paused")
    vacate(vm.here, "for a maintenance")
    assert vm.leftovers() == [".partial"]
    (vm.folder / "paused").unlink()
    assert next_backup(vm, before) == "incremental"


@pytest.mark.parametrize("fault", ["are free", "is not mounted"])
def test_the_guest_does_not_notice_a_full_or_missing_target(vm, fault):
    before, filler = vm.verify() or [vm.back_up().name], vm.nas / "filler"
    if fault == "are free":
        run("fallocate", "--length", shutil.disk_usage(vm.nas).free - 2**20, filler)
    else:
        vm.set(directory=str(vm.folder / "lib"))
    with pytest.raises(KvmhaError, match=fault) as error:
        vm.back_up(full=True)
    filler.unlink(missing_ok=True)
    vm.set(directory=str(vm.nas))
    written = writes(vm)
    assert vm.verify() == before and vm.leftovers() == [] and "disk error" not in serial(vm)
    print(f"\n| {error.value} | {written} acknowledged | then {next_backup(vm, before)} |")

"""Faults of processes, space and disks, made for real where one machine can bear it."""

from __future__ import annotations

import os
import shutil
import signal
import subprocess
import time
from dataclasses import replace
from pathlib import Path

import pytest

from kvmha.core.errors import KvmhaError, Refused
from kvmha.core.runner import Runner
from kvmha.operations.drills.faults import disks, faults, healing, processes, scripts
from kvmha.operations.drills.faults.dead_man import DeadMan, Made, State
from kvmha.operations.drills.faults.fault import Here
from kvmha.stack.pillar import load
from tests.support.real.disks import MIB, loop, needs, run, sparse

DAEMON = "dlm_controld"


@pytest.fixture(name="here")
def new_here(example, tmp_path) -> Here:
    return Here(Runner(), load(example("three_node")), "ha-host1", folder=tmp_path)


def test_only_the_program_of_that_name_is_killed(here, tmp_path):
    """A process can call itself anything, and be started with any words."""
    program = shutil.copy("/bin/sleep", tmp_path / DAEMON)
    names_itself = f"open('/proc/self/comm', 'w').write('{DAEMON}'); import time; time.sleep(60)"
    with (
        subprocess.Popen([program, "60"]) as daemon,
        subprocess.Popen(["/bin/sleep", "60", DAEMON][:2], executable="/bin/sleep") as other,
        subprocess.Popen(["python3", "-c", names_itself]) as pretender,
    ):
        try:
            while DAEMON not in Path(f"/proc/{pretender.pid}/comm").read_text():
                time.sleep(0.01)
            assert processes.pids_of(DAEMON) == [daemon.pid]
            ready = processes.prepare_kill(here, {"daemon": DAEMON})
            assert ready.does == (f"send SIGKILL to {DAEMON} (pid {daemon.pid})",)
            processes.put_kill(here, ready.facts)
            assert daemon.wait(timeout=120) == -signal.SIGKILL
            processes.put_kill(here, ready.facts)  # that is gone: nobody else is hit
            assert (other.poll(), pretender.poll()) == (None, None)
        finally:
            for process in (daemon, other, pretender):
                process.kill()
    with pytest.raises(KvmhaError, match="dlm_controld is not running on ha-host1"):
        processes.prepare_kill(here, {"daemon": DAEMON})


def test_a_freeze_stops_all_but_its_maker_and_ends_by_itself(tmp_path):
    needs("unshare")
    seen = tmp_path / "seen"  # the time of the freeze starts to run when it was seen
    held = f"sleep() {{ until [ $1 = 0 -o -e {seen} ]; do :; done; command sleep $1; }}; "
    # Init of the namespace is not stopped either: it looks, without starting a program.
    watch = (
        "sleep 600 & P=$!; sh -c '" + held + scripts.freezing(0, 0.6) + "' & F=$!\n"
        'until read -r said </proc/$P/stat && [ "${said#*) T}" != "$said" ]; do :; done\n'
        f"echo stopped; : >{seen}; wait $F; read -r said </proc/$P/stat; echo $said; kill $P"
    )
    inside = ("unshare", "--pid", "--fork", "--kill-child", "--mount-proc", "sh", "-c", watch)
    lines = run("timeout", "120", *inside).splitlines()
    assert lines[0] == "stopped"
    assert lines[1].split()[2] in ("S", "R")


def test_healing_ends_a_freeze():
    watch = "sleep 60 & P=$!; kill -s STOP $P; " + healing.thawed() + "cat /proc/$P/status; kill $P"
    output = run("unshare", "--pid", "--fork", "--mount-proc", "sh", "-c", watch)
    assert "(stopped)" not in output


@pytest.mark.parametrize("headroom", [0, 5 * MIB])
def test_a_filesystem_is_full_until_the_process_ends(tmp_path, headroom):
    mount, done = tmp_path / "mnt", tmp_path / "done"
    mount.mkdir()
    with loop(sparse(tmp_path / "disk")) as device:
        run("mkfs.ext4", "-q", "-m", "0", device)
        run("mount", device, str(mount))
        try:
            before = free(mount)
            command = ["sh", "-c", scripts.FILLING, "sh", str(mount), str(headroom), str(done)]
            filler = subprocess.Popen(command)
            try:
                while not done.exists():
                    assert filler.poll() is None
                    time.sleep(0.02)
                assert abs(free(mount) - headroom) < 128 * 1024
                assert [path.name for path in mount.iterdir()] == ["lost+found"]
                if not headroom:
                    with pytest.raises(OSError, match="No space left"):
                        (mount / "more").write_bytes(bytes(MIB))
                    (mount / "more").unlink()
            finally:
                filler.kill()
                filler.wait()
            assert free(mount) == before
        finally:
            run("umount", str(mount))


def free(mount: Path) -> int:
    status = os.statvfs(mount)
    return status.f_bavail * status.f_frsize


def test_a_disk_that_cannot_fail_here_is_told(here, tmp_path):
    with loop(sparse(tmp_path / "disk")) as device, pytest.raises(KvmhaError) as caught:
        disks.prepare_sbd(here, {"devices": (device, "/dev/missing")})
    message = str(caught.value)
    assert "is neither SCSI disk nor" in message.replace("a SCSI", "SCSI")
    assert "/dev/missing: no such device" in message


def test_a_disk_without_a_map_cannot_hang(here, tmp_path, example, changed):
    with loop(sparse(tmp_path / "disk")) as device:
        spec = load(changed(example("lab"), {"storage.filesystems[0].device": device}))
        with pytest.raises(KvmhaError, match=r"loop\d+ is not a device-mapper map.*use multipath"):
            disks.prepare_hang(replace(here, spec=spec), {})


def test_a_vm_with_disk_files_has_no_lun_to_lose(here, example):
    with pytest.raises(KvmhaError, match="web1 has no disk on a LUN"):
        disks.prepare_vm_disk(replace(here, spec=load(example("lab"))), {"vm": "web1"})


def test_nothing_is_made_without_a_timer(here, tmp_path):
    spec = here.spec
    arguments = {"fault": "cut", "arguments": {"peers": "ha-host2"}, "folder": tmp_path}
    with pytest.raises(Refused, match="no timer is armed for drill friday on this node"):
        faults.inject(here.runner, spec, "ha-host1", drill="friday", **arguments)
    state = State("friday", 1e9, "kvmha-drill-heal-none")  # a timer that systemd does not have
    DeadMan(here.runner, tmp_path).add(state, Made("cut", {}, {}))
    with pytest.raises(Refused, match="only 0 s left"):
        faults.inject(here.runner, spec, "ha-host1", drill="friday", **arguments)
    assert not (tmp_path / "healed.json").exists()


def test_a_drill_does_not_heal_another(here, tmp_path):
    man = DeadMan(here.runner, tmp_path)
    man.add(State("friday", 1e9, "none"), Made("cut", {}, {}))
    answer = faults.heal(here.runner, "monday", tmp_path)
    assert answer == {"drill": "", "faults": [], "said": "drill friday is in progress on this node"}
    with pytest.raises(Refused, match="drill friday is in progress"):
        faults.arm(here.runner, "monday", 60, tmp_path)
    assert faults.heal(here.runner, "", tmp_path)["faults"] == ["cut"]
    assert faults.heal(here.runner, "", tmp_path) == {"drill": "", "faults": [], "said": ""}
    assert faults.status(here.runner, tmp_path)["healed"] == "friday"

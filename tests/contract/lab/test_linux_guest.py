"""The Linux guest in a real QEMU, without KVM."""

from __future__ import annotations

import json
import shutil
import socket
import subprocess
from collections.abc import Callable, Iterator
from contextlib import ExitStack, closing
from dataclasses import replace
from pathlib import Path

import pytest

from kvmha.core.wait import eventually
from lab import guest_client, linux_guest, shell
from lab.guest_client import Guest, Status

pytestmark = [pytest.mark.slow, pytest.mark.timeout(900)]
MAC = "52:54:00:56:02:c9"


def run_here(argv: list[str], timeout: float, check: bool) -> shell.Result:
    return shell.execute(argv, "here", timeout, check)


def free_port() -> int:
    with socket.create_server(("127.0.0.1", 0)) as server:
        return int(server.getsockname()[1])


class Machine:
    """One QEMU that boots ``disk``. Its network leads nowhere; one local port leads in."""

    def __init__(self, disk: Path, folder: Path) -> None:
        folder.mkdir()
        self.folder = folder
        self.guest = Guest("127.0.0.1", run_here, free_port())
        forward = f"tcp:127.0.0.1:{self.guest.port}-{guest_client.address_of(MAC)}:80"
        argv = [
            "qemu-system-x86_64", "-accel", "tcg", "-m", "160", "-nodefaults", "-display", "none",
            "-serial", "file:serial.log", "-qmp", "unix:qmp,server=on,wait=off",
            "-drive", f"file={disk},format=raw,if=virtio,id=disk,file.locking=off",
            "-netdev", f"user,id=lan,restrict=on,net={guest_client.NETWORK}.0/24,hostfwd={forward}",
            "-device", f"virtio-net,netdev=lan,mac={MAC},romfile=",
            "-chardev", "socket,id=agent,path=agent,server=on,wait=off", "-device", "virtio-serial",
            "-device", "virtserialport,chardev=agent,name=org.qemu.guest_agent.0",
        ]  # fmt: skip
        self.process = subprocess.Popen(argv, cwd=folder)

    def close(self) -> None:
        self.process.kill()
        self.process.wait()

    def send(self, name: str, *commands: dict[str, object]) -> list[dict[str, object]]:
        """Send commands to the socket ``qmp`` or ``agent``; return the replies."""
        with socket.socket(socket.AF_UNIX) as link:
            link.settimeout(120)
            link.connect(str(self.folder / name))
            link.sendall("".join(json.dumps(command) + "\n" for command in commands).encode())
            with link.makefile() as stream:
                replies = (r for r in map(json.loads, stream) if {"return", "error"} & set(r))
                return [next(replies) for c in commands if c["execute"] != "guest-shutdown"]

    def qemu(self, command: str, **arguments: object) -> None:
        commands = {"execute": "qmp_capabilities"}, {"execute": command, "arguments": arguments}
        assert "return" in self.send("qmp", *commands)[-1]

    def serial(self) -> list[str]:
        return (self.folder / "serial.log").read_bytes().decode().split("\n")

    def says(self, start: str, times: int = 1) -> None:
        def missing() -> str:
            enough = sum(line.startswith(start) for line in self.serial()) >= times
            return "" if enough else f"no {start!r} in {self.serial()}"

        eventually(missing, timeout=120, interval=0.2)

    def writes(self, more: int) -> Status:
        self.says(f"{self.guest.wait().acknowledged + more:010}")
        return self.guest.status()


Boot = Callable[[], Machine]


@pytest.fixture(name="disk")
def new_disk(tmp_path: Path) -> Path:
    return Path(shutil.copy(linux_guest.image(), tmp_path))


@pytest.fixture(name="boot")
def machines(disk: Path, tmp_path: Path) -> Iterator[Boot]:
    names = iter("abcd")
    with ExitStack() as stack:
        yield lambda: stack.enter_context(closing(Machine(disk, tmp_path / next(names))))


def overwrite(disk: Path, record: int, data: bytes) -> None:
    with disk.open("r+b") as file:
        file.seek(linux_guest.JOURNAL_OFFSET + record * linux_guest.SECTOR)
        file.write(data)


def test_acknowledged_writes_survive_a_power_loss_and_a_lost_one_is_reported(boot, disk):
    first = boot()
    before = first.writes(2)
    first.close()
    assert [line for line in first.serial() if "agent" not in line][:3] == [
        f"boot kvmha 0000000000 {before.boot}",
        "journal intact",
        f"0000000001 {before.boot}",
    ]

    second = boot()
    after = second.guest.wait(after=before)
    assert after.found >= before.acknowledged
    assert second.guest.losses(before) == []
    second.close()

    overwrite(disk, before.acknowledged, bytes(1 << 20))
    third = boot()
    assert third.guest.wait().acknowledged >= before.acknowledged, "the number is used again"
    assert third.guest.losses(before) == [
        f"write {before.acknowledged} was acknowledged, and is lost"
    ]


@pytest.mark.parametrize("damage", [b"\x02\0\0\0junk", bytes(512)], ids=["changed", "missing"])
def test_a_damaged_journal_is_reported(boot, disk, damage):
    first = boot()
    before = first.writes(2)
    first.close()
    overwrite(disk, 2, damage)
    second = boot()
    second.guest.wait()
    assert second.guest.losses(before) == ["the journal is damaged"]
    assert "journal damaged" in second.serial()


def test_a_second_writer_is_noticed(boot):
    first = boot()
    before = first.guest.wait()
    second = boot()
    second.guest.wait()

    def missing() -> str:
        found = first.guest.losses(before) + second.guest.losses(before)
        return "" if "a second guest wrote the disk" in found else "no conflict"

    eventually(missing, timeout=120, interval=0.5)
    assert any(line.startswith("conflict kvmha") for line in first.serial() + second.serial())


def test_it_can_ignore_the_power_button_and_the_agent_or_take_its_time(boot):
    machine = boot()
    machine.guest.wait()
    assert machine.send("agent", {"execute": "guest-ping"}) == [{"return": {}}]
    machine.guest.ignore_shutdown()
    machine.qemu("system_powerdown")
    machine.says("shutdown ignored")
    machine.send("agent", {"execute": "guest-shutdown"})
    machine.says("shutdown ignored", times=2)
    machine.writes(2)

    machine.guest.delay_shutdown(10)
    machine.qemu("system_powerdown")
    machine.says("shutdown in 10 s")
    with pytest.raises(subprocess.TimeoutExpired):
        machine.process.wait(timeout=3)
    assert machine.process.wait(timeout=120) == 0


def test_it_answers_while_its_disk_stalls_or_fails_and_then_goes_on(boot):
    machine = boot()
    before = machine.guest.wait()
    limits = {"device": "disk", "bps": 0, "bps_rd": 0, "iops": 0, "iops_rd": 0, "iops_wr": 0}
    machine.qemu("block_set_io_throttle", **limits, bps_wr=1)
    eventually(lambda: "it still writes" if advances(machine) else "", timeout=120, interval=0)
    machine.qemu("block_set_io_throttle", **limits, bps_wr=0)
    assert machine.writes(1).disk_errors == 0

    machine.qemu("block_resize", device="disk", size=linux_guest.JOURNAL_OFFSET)
    machine.says("disk error")
    failing = machine.guest.status()
    machine.says("disk error", times=failing.disk_errors + 2)
    assert replace(machine.guest.status(), disk_errors=failing.disk_errors) == failing
    machine.qemu("block_resize", device="disk", size=linux_guest.SIZE)
    assert machine.writes(1).boot == before.boot

    machine.send("agent", {"execute": "guest-ping"}, {"execute": "guest-shutdown"})
    assert machine.process.wait(timeout=120) == 0


def advances(machine: Machine) -> bool:
    """Return True if the guest acknowledges a write within three seconds."""
    before = machine.guest.status()
    with pytest.raises(subprocess.TimeoutExpired):
        machine.process.wait(timeout=3)
    return machine.guest.status().acknowledged > before.acknowledged

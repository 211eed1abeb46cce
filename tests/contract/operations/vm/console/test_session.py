"""Both consoles through the real ssh, sshd, libvirtd and QEMU, and the limits of their key."""

from __future__ import annotations

import os
import signal
import struct
import subprocess
import termios
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest

from kvmha.core.wait import eventually
from kvmha.operations.vm.console.on_node_access import RELAY
from tests.support.terminal import Terminal

pytestmark = pytest.mark.timeout(300)
VERSION = b"RFB 003.008\n"
# Prints the first bytes that a port sends.
VIEWER = "exec 3<>/dev/tcp/127.0.0.1/5901 && head -c 12 <&3"


@contextmanager
def running(argv: list[str]) -> Iterator[subprocess.Popen[bytes]]:
    pipes = dict.fromkeys(("stdin", "stdout", "stderr"), subprocess.PIPE)
    with subprocess.Popen(argv, **pipes) as process:
        try:
            yield process
        finally:
            process.kill()


def failure(argv: list[str]) -> tuple[int, str]:
    with running(argv) as process:
        return process.wait(), process.stderr.read().decode()


def name_of_screen(process: subprocess.Popen[bytes]) -> bytes:
    """Do the handshake of RFC 6143, without a password."""

    def ask(data: bytes, size: int) -> bytes:
        process.stdin.write(data)
        process.stdin.flush()
        return process.stdout.read(size)

    assert process.stdout.read(12) == VERSION, process.stderr.read()
    assert ask(VERSION, 2) == b"\1\1"
    assert ask(b"\1", 4) == bytes(4)
    return process.stdout.read(*struct.unpack(">20xI", ask(b"\1", 24)))


def types(terminal: Terminal, word: str, times: int = 1) -> None:
    """Wait for the connection number ``times``, type ``word``, and see the guest's answer."""

    def silent() -> str:
        connections = terminal.read().split("connected to web1")[1:]
        if len(connections) == times:
            if "Z" in connections[-1]:
                return ""
            terminal.type("z")  # the firmware drops input
        return f"no echo: {terminal.read()}"

    eventually(silent, timeout=120, interval=0.2)
    terminal.type(word)
    terminal.until(word.upper())


def is_restored(terminal: Terminal) -> bool:
    mode = termios.tcgetattr(terminal.leader)
    return bool(mode[3] & termios.ICANON and mode[1] & termios.OPOST)


def assert_nothing_is_left(host) -> None:
    assert not host.processes("^ssh ")
    assert not list((host.folder / "keys").iterdir())
    eventually(lambda: "a relay" if host.processes(RELAY) else "", timeout=20, interval=0.1)


def test_the_serial_console_follows_its_vm_until_another_takes_it(host):
    with Terminal(*host.console("web1", "serial")) as first:
        types(first, "one")
        assert not list((host.folder / "keys").iterdir())
        first.type("\x03\r")  # these reach the guest as they are
        first.until("ONE#-")
        host.virsh("destroy", "web1")
        first.until("has stopped or left ha-host1", "is not running; waiting")
        host.start("web1")
        types(first, "two", times=2)
        with Terminal(*host.console("web1", "serial", LOGIN="migrator")) as second:
            types(second, "three")
            assert first.process.wait(60) == 1
            assert "taken over" in first.read()
            second.type("\x1d")
            assert second.process.wait(60) == 0
            assert is_restored(first) and is_restored(second)
    assert_nothing_is_left(host)


@pytest.mark.parametrize("ending", [signal.SIGTERM, signal.SIGHUP])
def test_a_signal_restores_the_terminal_and_ends_ssh(host, ending):
    with Terminal(*host.console("web1", "serial")) as terminal:
        types(terminal, "one")
        terminal.process.send_signal(ending)
        assert terminal.process.wait(60) == 0
        assert is_restored(terminal)
    assert_nothing_is_left(host)


def test_the_wait_for_a_stopped_vm_can_be_left(host):
    with Terminal(*host.console("db1", "serial")) as terminal:
        terminal.until("db1 is not running; waiting")
        terminal.type("\x1d")
        assert terminal.process.wait(60) == 0
        assert is_restored(terminal)


def test_the_screen_needs_no_password_and_ends_with_stdin(host):
    with running(host.console("web1", "-")) as process:
        assert name_of_screen(process) == b"QEMU (web1)"
        process.stdin.close()
        assert (process.wait(60), process.stderr.read()) == (0, b"")
    assert_nothing_is_left(host)


def test_the_end_of_the_vm_is_worth_another_attempt(host):
    with running(host.console("web1", "-")) as process:
        name_of_screen(process)
        host.virsh("destroy", "web1")
        host.start("web1")
        assert process.wait(60) == os.EX_TEMPFAIL


@pytest.mark.slow
def test_a_silent_host_is_noticed(host):
    with running(host.console("web1", "-")) as process:
        name_of_screen(process)
        subprocess.run(host.inside("ip", "link", "set", "lo", "down"), check=True)
        try:
            assert process.wait(25) == os.EX_TEMPFAIL
        finally:
            subprocess.run(host.inside("ip", "link", "set", "lo", "up"), check=True)
        assert b"connection to ha-host1 is lost" in process.stderr.read()


def test_a_console_that_cannot_be_opened_is_named(host):
    host.start("db1", "<serial type='null'/>")
    try:
        status, text = failure(host.console("db1", "-"))
        assert status == 1 and "db1 has no screen" in text
        with Terminal(*host.console("db1", "serial")) as terminal:
            terminal.until("the serial console of db1 takes no input")
            assert terminal.process.wait(60) == 1
            assert is_restored(terminal)
    finally:
        host.virsh("destroy", "db1")


def test_the_port_is_for_the_caller_and_root(host):
    def seen_by(uid: int) -> bytes:
        viewer = host.inside("setpriv", f"--reuid={uid}", "bash", "-c", VIEWER)
        return subprocess.run(viewer, check=False, stdout=subprocess.PIPE, timeout=60).stdout

    with running(host.console("web1", "5901", CALLER="alice")) as process:
        process.stdout.readline()
        assert b"ssh -N -L 5901:127.0.0.1:5901 alice@" in process.stdout.readline()
        assert [seen_by(uid) for uid in (64100, 64101, 0)] == [b"", VERSION, VERSION]
        status, text = failure(host.console("web1", "5901", CALLER="alice"))
        assert status == 1 and "already in use" in text
        process.terminate()
        assert process.wait(60) == 0
        assert b"refused a connection of uid 64100" in process.stderr.read()
    assert_nothing_is_left(host)


@pytest.mark.parametrize(
    "asked",
    [["-tt", "touch /run/opened"], [f"python3 {RELAY} qemu:///system db1 serial 9999999999"]],
)
def test_the_key_opens_no_shell_and_no_other_console(host, asked):
    with running(host.console("web1", "ssh", *asked)) as process:
        if "-tt" in asked:
            assert b"PTY allocation request failed" in process.stderr.readline()
        else:
            process.stdout.readline(), process.stdout.readline()  # the relay's marks
            assert name_of_screen(process) == b"QEMU (web1)"
        process.communicate()
    assert not Path(f"/proc/{host.pid}/root/run/opened").exists()


def test_the_key_opens_no_tunnel(host):
    assert "prohibited" in failure(host.console("web1", "ssh", "-W", "127.0.0.1:22"))[1]


def test_the_key_expires_and_its_line_goes(host):
    status, text = failure(host.console("web1", "-", SECONDS="-2", LOGIN="migrator"))
    assert status == 1 and "Permission denied" in text
    trusted = Path(f"/proc/{host.pid}/root/run/migrator/.ssh/authorized_keys")
    expired = trusted.read_text().splitlines()[0]
    with running(host.console("web1", "-", LOGIN="migrator")) as process:
        name_of_screen(process)
        process.communicate()
    assert expired not in trusted.read_text()


def test_the_relay_refuses_an_expired_key_that_sshd_has_accepted(host):
    status, text = failure(host.console("web1", "-", SECONDS="-2", TZ="EAST-14"))
    assert status == 1 and "the key has expired" in text


def test_another_host_key_is_refused(host):
    status, text = failure(host.console("web1", "-", OTHER_HOST="1"))
    assert status == 1 and "Host key verification failed" in text
    assert_nothing_is_left(host)

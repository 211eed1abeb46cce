"""Cockpit inside a lab's namespaces. Those of a sleeping process stand in for the lab."""

from __future__ import annotations

import http.client
import socket
import subprocess
import sys
from base64 import b64encode
from pathlib import Path

import pytest

from kvmha.core.wait import eventually
from lab import LabError, cockpit, control

SALT_RUN = Path(sys.executable).with_name("salt-run")
OF_THE_MACHINE = ("/etc/passwd", "/etc/shadow", "/etc/hosts", "/etc/sudoers.d", "/usr/local/bin")

pytestmark = pytest.mark.skipif(not cockpit.SERVER.exists(), reason="needs cockpit-ws")


@pytest.fixture
def lab():
    """Return the process that holds the namespaces, and the words that enter them."""
    spaces = (*control.NAMESPACES, "--fork", "--kill-child", "--mount-proc")
    argv = ["unshare", *spaces, "sh", "-c", "echo; exec cat"]
    with subprocess.Popen(argv, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as holder:
        holder.stdout.readline()
        first = subprocess.check_output(["pgrep", "-P", str(holder.pid)], text=True).strip()
        yield holder, ["nsenter", "-t", first, *control.NAMESPACES, "--"]


def status_of_login(port: int, user: str, password: str) -> int:
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=60)
    secret = b64encode(f"{user}:{password}".encode()).decode()
    connection.request("GET", "/cockpit/login", headers={"Authorization": f"Basic {secret}"})
    with connection.getresponse() as response:
        return response.status


def listeners(port: int) -> list[str]:
    lines = subprocess.check_output(["ss", "-Hltn", f"sport = :{port}"], text=True).splitlines()
    return [line.split()[3] for line in lines]


def test_it_is_on_loopback_changes_nothing_and_ends_with_the_lab(lab, tmp_path):
    holder, inside = lab
    before = [Path(it).stat().st_mtime_ns for it in OF_THE_MACHINE if Path(it).exists()]
    server = cockpit.start(SALT_RUN, tmp_path, tmp_path / "log", inside=inside)
    port, password = server.login.port, server.login.password
    assert listeners(port) == [f"127.0.0.1:{port}"]
    assert status_of_login(port, "viewer", password) == 200
    assert status_of_login(port, "viewer", "wrong") == 401
    assert [Path(it).stat().st_mtime_ns for it in OF_THE_MACHINE if Path(it).exists()] == before
    holder.stdin.close()
    server.process.communicate(timeout=60)
    eventually(lambda: " ".join(listeners(port)), timeout=60, interval=0.1)


def test_a_port_that_is_taken_is_named(tmp_path):
    with socket.create_server(("127.0.0.1", 0)) as taken:
        port = taken.getsockname()[1]
        with pytest.raises(LabError, match=f"cannot listen on port {port}"):
            cockpit.start(SALT_RUN, tmp_path, tmp_path / "log", port=port)

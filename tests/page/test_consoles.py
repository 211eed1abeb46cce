"""The page's side of both consoles. The simulated hosts have none, so a script takes the verb.

The screen is that of a real QEMU, and shows its monitor: ``quit`` proves that keys arrive.
"""

from __future__ import annotations

import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from tempfile import TemporaryDirectory

import pytest
from selenium.webdriver import ActionChains
from selenium.webdriver.common.keys import Keys

from lab.cockpit import INSTALLED
from tests.page.steps import click, find, see, texts, until

_RELAY = """
import os, select, socket
with socket.socket(socket.AF_UNIX) as screen:
    if not screen.connect_ex("vnc"):
        other = {0: screen.fileno(), screen.fileno(): 1}
        while data := os.read(ready := select.select(other, [], [])[0][0], 65536):
            os.write(other[ready], data)
"""
_COMMAND = """#!/bin/sh
[ "$1" = console ] || exec {installed}/_bin/kvmha "$@"
cd {folder} && echo "$*" >>calls
if [ "$3" != --vnc ]; then echo "serial console of $2"; exec sh; fi
if [ -e refused ]; then echo "$2 has no VNC screen" >&2; exit 1; fi
/usr/bin/python3 -c '{relay}'
echo "$2 is not running" >&2
exit 75
"""
_HAS_PICTURE = """const it = document.querySelector('#screen canvas')
return it.getContext('2d').getImageData(0, 0, 200, 50).data.some((v, at) => at % 4 < 3 && v > 99)"""


@pytest.fixture
def folder(simulation) -> Iterator[Path]:
    """Return the folder of the script, which has its ``calls`` and the socket ``vnc``."""
    command = simulation.server.path("/usr/local/bin/kvmha")
    with TemporaryDirectory(dir="/tmp") as name:  # Cockpit shares /tmp
        Path(name).chmod(0o777)
        original = command.rename(command.with_suffix(".original"))
        command.write_text(_COMMAND.format(installed=INSTALLED, folder=name, relay=_RELAY))
        command.chmod(0o755)
        yield Path(name)
        original.replace(command)


@contextmanager
def _qemu(folder: Path) -> Iterator[subprocess.Popen]:
    argv = ["qemu-system-x86_64", "-M", "none", "-nodefaults", "-monitor", "vc", "-vnc", "unix:vnc"]
    with subprocess.Popen(argv, cwd=folder, umask=0) as process:
        try:
            yield process
        finally:
            process.kill()


def test_the_screen_takes_keys_and_reconnects(folder, visit):
    page = visit("operator", "/kvmha#/vms/web1/console")
    find(page, "#open-screen")
    assert not (folder / "calls").exists()
    click(page, "#open-screen")
    for _ in ("first host", "second host"):
        see(page, "#screen", "web1 is not running")
        with _qemu(folder) as qemu:
            find(page, ".console[data-state=connected]")
            until(page, lambda: page.execute_script(_HAS_PICTURE), "a picture")
            ActionChains(page).send_keys("quit", Keys.ENTER).perform()
            assert qemu.wait(60) == 0
    (folder / "refused").touch()
    see(page, ".console[data-state=closed]", "web1 has no VNC screen")
    assert set((folder / "calls").read_text().splitlines()) == {"console web1 --vnc -"}
    assert [it for it in page.get_log("browser") if "Uncaught" in it["message"]] == []


def test_the_serial_console_is_a_terminal_of_the_right_size(folder, visit):
    page = visit("operator", "/kvmha#/vms/web1/console")
    click(page, "#open-serial")
    see(page, "#serial", "serial console of web1")
    rows = len(texts(page, ".xterm-rows > div"))
    click(page, "#full-screen")
    find(page, ".console:fullscreen :focus.xterm-helper-textarea")
    until(page, lambda: len(texts(page, ".xterm-rows > div")) != rows, "another size")
    ActionChains(page).send_keys("echo rows: $(stty size)", Keys.ENTER).perform()
    see(page, "#serial", f"rows: {len(texts(page, '.xterm-rows > div'))} ")
    ActionChains(page).send_keys("exit", Keys.ENTER).perform()
    click(page, "#reopen")
    find(page, ".console[data-state=connected]")
    ActionChains(page).key_down(Keys.SHIFT).send_keys(Keys.ESCAPE).key_up(Keys.SHIFT).perform()
    assert texts(page, ":focus") == ["Close"]

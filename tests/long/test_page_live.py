"""Keys from a terminal and from the page reach a Linux guest, wherever it runs."""

from __future__ import annotations

import json
import uuid

import pytest
from selenium.webdriver import ActionChains
from selenium.webdriver.common.keys import Keys

from lab import cockpit, control, saltmaster
from lab.model import CHECKOUT
from lab.shell import PATIENCE
from tests.long.day_two import run
from tests.page import browser, steps
from tests.support.chromium import chromium
from tests.support.terminal import Terminal

pytestmark = pytest.mark.lab
# The guest reports each line that it reads from its keyboard or its serial port.
READERS = """
mkdir /run/reading || exit
while read -r line; do echo "keyboard got $line"; done </dev/tty1 >/dev/ttyS0 &
while read -r line; do echo "port got $line"; done </dev/ttyS0 >/dev/ttyS0
"""
LOG = "/var/log/libvirt/qemu/web1-serial.log"
HAS_PICTURE = """const it = document.querySelector('#screen canvas')
const { data } = it.getContext('2d').getImageData(0, 0, it.width, it.height)
return data.some((value, at) => at % 4 < 3 && value > 99)"""


def start_readers(story):
    arguments = {"path": "/bin/busybox", "arg": ["sh", "-c", READERS]}
    request = json.dumps({"execute": "guest-exec", "arguments": arguments})
    argv = ["virsh", "qemu-agent-command", "web1", request]
    story.until(lambda: not story.lab.node(story.host_of("web1")).run(argv, check=False).returncode)


def other_host(story):
    return next(node.name for node in story.nodes if node.name != story.host_of("web1"))


def reaches_guest(story, device, type_line):
    word, host = f"key{uuid.uuid4().hex[:6]}", story.host_of("web1")
    type_line(word)
    story.until(lambda: story.succeeds(host, f"grep -a '{device} got {word}' {LOG}"))
    return word


@pytest.fixture(scope="module", autouse=True)
def _reading_guest(story):
    start_readers(story)


@pytest.fixture
def page(story, tmp_path, monkeypatch):
    """Yield the page of web1's consoles, for its operator."""
    monkeypatch.setattr(steps, "SECONDS", PATIENCE)
    with chromium(tmp_path) as driver:
        driver.set_window_size(1400, 900)
        browser.enter(
            driver, cockpit.of_lab(story.lab.spec), "operator", "/kvmha#/vms/web1/console"
        )
        yield driver


def typing(page, place):
    """Return a function that types a line into the console at ``place``, once it is connected."""

    def type_line(word):
        steps.find(page, ".console[data-state=connected]")
        ActionChains(page).click(steps.find(page, place)).send_keys(word, Keys.ENTER).perform()

    return type_line


def has_openings(story, count):
    """Wait until the history has ``count`` more openings by the operator than now."""

    def openings():
        entries = json.loads(story.lab.master.run("salt-run --out=json kvmha.history web1").stdout)
        own = (it for it in entries["entries"] if it["user"] == "sudo_operator")
        return sum(it["text"].startswith("console") and it["outcome"] == "done" for it in own)

    wanted = openings() + count
    return lambda: story.until(lambda: openings() >= wanted)


def test_the_screen_on_the_page_follows_a_migration(story, page):
    await_two_openings = has_openings(story, 2)
    steps.click(page, "#open-screen")
    reaches_guest(story, "keyboard", typing(page, "#screen canvas"))
    assert page.execute_script(HAS_PICTURE)
    target = other_host(story)
    steps.begin(page, "move", to=target)
    steps.click(page, "#submit")
    assert target in steps.finish(page) and story.host_of("web1") == target
    await_two_openings()
    reaches_guest(story, "keyboard", typing(page, "#screen canvas"))


def test_the_serial_console_on_the_page_follows_a_migration(story, page):
    steps.click(page, "#open-serial")
    for is_first in (True, False):
        steps.see(page, "#serial", f"connected to web1 on {story.host_of('web1')}")
        word = reaches_guest(story, "port", typing(page, ".xterm-screen"))
        steps.see(page, "#serial", f"port got {word}")
        if is_first:
            move = story.start("kvmha.move_vm", "web1", f"to={other_host(story)}")
            steps.see(page, "#serial", "reconnecting")
            steps.see(page, "#serial", "connected to web1")
            assert move.wait(PATIENCE) == 0


@pytest.mark.disrupts(hosts=1)
def test_a_terminal_and_the_screen_follow_a_failover(story, page):
    source, target = story.host_of("web1"), other_host(story)
    argv = [*control.inside(story.lab.paths), str(CHECKOUT / "_bin/kvmha"), "console", "web1"]
    await_two_openings = has_openings(story, 2)
    steps.click(page, "#open-screen")
    with Terminal(*argv, env=saltmaster.environment(story.lab.spec)) as terminal:
        terminal.until_said(f"connected to web1 on {source}", PATIENCE)
        reaches_guest(story, "port", lambda word: terminal.type(f"{word}\r"))
        steps.find(page, ".console[data-state=connected]")
        story.lab.kill(source)
        terminal.until_said(f"connected to web1 on {target}", PATIENCE)
        story.until(story.is_whole)
        start_readers(story)
        reaches_guest(story, "port", lambda word: terminal.type(f"{word}\r"))
        terminal.type("\x1d")
        assert terminal.process.wait(PATIENCE) == 0
    await_two_openings()
    reaches_guest(story, "keyboard", typing(page, "#screen canvas"))
    assert "console" in run(story, "history web1")

"""``salt-run kvmha.watch`` with a real master, in a terminal and into a pipe; Ctrl-C ends it."""

from __future__ import annotations

import json
import signal

import pytest
from salt.config import client_config, minion_config

from kvmha.core.wait import eventually
from kvmha.jobs.salt_adapter.progress_events import TAG, heard
from kvmha.jobs.salt_adapter.signatures import signer
from tests.salt import live
from tests.salt.hostile import attack
from tests.support.terminal import Terminal

pytestmark = pytest.mark.slow


def test_piped_it_prints_lines_of_events(salt):
    done = salt.run("salt-run", "kvmha.watch", "interval=1", "count=2", "silent=10")
    assert done.returncode == 0, done.stderr
    events = [line.split(None, 1)[1].split() for line in done.stdout.splitlines()]
    assert ["ha-host1", "responds"] in events
    assert ["ha-host3", "does", "not", "respond"] in events
    assert all(line.startswith("20") for line in done.stdout.splitlines()), done.stdout


def test_ctrl_c_in_a_terminal_is_the_normal_end(salt):
    argv = salt.argv("salt-run", "kvmha.watch", "interval=1", "silent=3")
    with Terminal(*argv) as terminal:
        terminal.until_said("silent")
        terminal.process.send_signal(signal.SIGINT)
        assert terminal.process.wait(timeout=120) == 0
        output = terminal.read()
    assert "Traceback" not in output and "\x1b[?1049l" in output  # the screen is left


def test_a_deployment_in_a_terminal_shows_what_it_is_at_and_how_it_ended(salt):
    """It is refused before anything is touched: these minions are not the pillar's hosts."""
    with Terminal(*salt.argv("salt-run", "kvmha.deploy")) as terminal:
        terminal.until_said("s] plan: collecting the changes")
        terminal.until_said("0:00:")  # the line that lives
        terminal.until_said("Refused; nothing was changed.")
        terminal.until_said("ha-host3: its minion does not respond")
        assert terminal.process.wait(timeout=120) == 1
        output = terminal.read()
    assert not any(word in output for word in ("Traceback", "FAILED", "retcode", "unclosed"))
    assert output.count("ha-host3: its minion does not respond") == 1
    assert "\x1b[?25h" in output  # the cursor is back


def test_what_a_node_tells_is_heard_and_nobody_else(salt):
    messages, line = [], "disk0 of web1: 40 %"
    opts = client_config(f"{salt.master.config_dir}/master")
    signature = signer(minion_config(salt.minions["ha-host1"].config_file))(TAG, line)
    signed = json.dumps({"message": line, "signature": signature})
    with heard(opts, lambda _opts: live.NODES, messages.append):

        def missing():
            attack(salt, live.STRANGER, "news", "news_of_other")
            salt.call("ha-host1", "event.send", TAG, "{message: nobody signed this}")
            salt.call("ha-host1", "event.send", TAG, signed)
            return "" if messages else "nothing was heard"

        eventually(missing, timeout=120, interval=1)
    assert set(messages) == {f"ha-host1: {line}"}

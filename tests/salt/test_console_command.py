"""``kvmha console`` with a real master and a minion on which no VM runs."""
# ruff: noqa: F811 - the fixture is imported

from __future__ import annotations

import os

import pytest

from tests.salt.live import BIN
from tests.salt.test_command_on_master import KVMHA
from tests.salt.test_own_master import site  # noqa: F401
from tests.support.terminal import Terminal

pytestmark = [pytest.mark.timeout(900), pytest.mark.slow]


def test_it_waits_for_the_vm_until_the_user_leaves(site):
    site.start()
    words = (KVMHA, "console", "-c", str(site.master.root / "etc/salt"))
    env = {"PATH": f"{BIN}:{os.environ['PATH']}"}
    with Terminal(*words, "web1", env=env) as terminal:
        terminal.until_said("; waiting, leave with Ctrl-]")
        terminal.type("\x1d")
        assert terminal.process.wait(60) == 0, terminal.read()
        first, _reason = terminal.read().splitlines()
        assert first == "kvmha: connecting to web1"
    with Terminal(*words, "web9", env=env) as terminal:
        assert terminal.process.wait(300) == 1
        assert "no VM 'web9'" in terminal.read()

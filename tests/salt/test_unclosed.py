"""Salt 3008 warns of an open object when Python collects it, which can be at any time."""

from __future__ import annotations

import re
import subprocess
import sys

import pytest
from salt.version import __saltstack_version__ as salt_version

pytestmark = pytest.mark.slow

# Without this, the garbage is collected before Salt closes its log only once in many runs.
SALT_RUN = """
import gc
import salt.output, salt.scripts

def display_output(*args, display=salt.output.display_output, **kwargs):
    gc.collect()
    display(*args, **kwargs)

salt.output.display_output = display_output
salt.scripts.salt_run()
"""
BY_ORCHESTRATION = {"MasterMinion"} if salt_version.major >= 3008 else set()
LEFT_OPEN = {
    "kvmha.deploy": BY_ORCHESTRATION,
    "state.orchestrate kvmha": BY_ORCHESTRATION,
    "kvmha.drift": set(),  # opens the master's event bus, to tell of the silent host
}


@pytest.mark.parametrize("command", LEFT_OPEN)
def test_only_salt_leaves_objects_open_and_only_the_log_tells(salt, command, tmp_path):
    script, log = tmp_path / "salt_run.py", tmp_path / "log"
    script.write_text(SALT_RUN)
    options = ["-c", salt.master.config_dir, f"--log-file={log}", "--log-file-level=warning"]
    argv = [sys.executable, script, *options, *command.split()]
    done = subprocess.run(argv, capture_output=True, text=True, check=False, timeout=180)
    screen = done.stdout + done.stderr
    assert "ha-host3: its minion does not respond" in screen  # so the minions were called
    assert "unclosed" not in screen
    assert set(re.findall(r"unclosed (\w+)", log.read_text())) == LEFT_OPEN[command]

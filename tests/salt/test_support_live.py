"""The report for support over a real Salt master: one node is away, another one hangs."""

from __future__ import annotations

import re
import subprocess

import pytest
from salt.version import __version__ as salt_version

pytestmark = pytest.mark.slow


def test_the_report_has_all_that_a_helper_needs_and_waits_for_nobody_long(salt):
    path = salt.folder / "support.txt"
    argv = salt.argv("salt-run", "kvmha.support", f"path={path}", "silent=10")
    with salt.frozen("ha-host2"):  # takes a minute, and more on a busy machine
        done = subprocess.run(argv, capture_output=True, text=True, check=False, timeout=400)
    assert done.returncode == 0 and str(path) in done.stdout, done.stdout + done.stderr
    text = path.read_text()
    assert "ha-host2: no response\nha-host3: no response" in text
    assert re.search(rf"^salt +{re.escape(salt_version)}$", text, re.MULTILINE)
    assert re.search(r"^platform +Debian$", text, re.MULTILINE)
    assert "- /dev/disk/by-id/scsi-lab-sbd" in text, "the pillar"
    assert "msgwait 30s = 2 * watchdog 15s" in text, "what follows from it"
    assert "ha-host2, ha-host3: its minion does not respond" in text, "the plan"
    assert "ha-host1: corosync is not running" in text, "the status"
    assert re.search(r"== Agents on ha-host1\nuptime: .*\njournal:", text, re.DOTALL)

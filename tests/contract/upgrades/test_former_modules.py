"""A host has today's library, and still the units of release 1.1."""

from __future__ import annotations

import subprocess
import sys

import pytest

from kvmha.core import files, records
from kvmha.core.wait import eventually
from kvmha.model.notifications import Notifications
from kvmha.stack.host import desired_runtime, library
from kvmha.stack.notifications.desired import SETTINGS, Settings
from kvmha.stack.notifications.state_file import STATE
from tests.conftest import ROOT


@pytest.fixture(params=["the runtime of 1.1", "Salt's cache, as in 1.0"])
def python_m(request, tmp_path):
    """The words with which a released unit runs a module."""
    if "1.0" in request.param:
        return ["env", f"PYTHONPATH={ROOT / '_utils'}", sys.executable, "-m"]
    library.write(tmp_path / "library.zip")
    launcher = desired_runtime.scripts(sys.executable, [])[desired_runtime.LAUNCHER]
    files.write(tmp_path / "launch", launcher)
    return ["/bin/sh", str(tmp_path / "launch")]


def set_up_watcher(root):
    settings = Settings("alpha", "ha-host1", Notifications(), {})
    files.write(files.below(root, SETTINGS), records.text_of(settings))


@pytest.mark.parametrize(
    ("words", "said"),
    [
        ("kvmha.monitoring.system /nowhere.json", "kvmha_metrics.managed"),
        ("kvmha.vm_backup.system_timer /nowhere.json", "kvmha_vm_backups"),
    ],
)
def test_a_released_unit_starts_todays_program(python_m, words, said):
    done = subprocess.run([*python_m, *words.split()], capture_output=True, text=True, check=False)
    assert said in done.stdout + done.stderr


def test_the_released_unit_starts_the_watcher(python_m, tmp_path):
    set_up_watcher(tmp_path)
    with subprocess.Popen([*python_m, "kvmha.notifications.system_watcher", tmp_path]) as process:

        def missing():
            assert process.poll() is None
            return "" if files.below(tmp_path, STATE).exists() else "it has saved no state"

        try:
            eventually(missing, timeout=120)
        finally:
            process.kill()

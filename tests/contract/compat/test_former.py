"""A host has today's library, and still the units or a running task of release 1.1."""

from __future__ import annotations

import shutil
import subprocess
import sys
import time

import pytest

from kvmha.core import files, records
from kvmha.core.wait import eventually
from kvmha.model.notifications import Notifications
from kvmha.stack.history.query import Query
from kvmha.stack.host import desired_runtime, library
from kvmha.stack.notifications import node_history
from kvmha.stack.notifications.desired import SETTINGS, Settings
from kvmha.stack.notifications.state_file import STATE
from tests.conftest import ROOT

RELEASE = "984f7f85"
SNAPSHOT_TASK = """
import sys
from kvmha.calls.system_node_calls import Minion, _act
from kvmha.core.errors import KvmhaError
from kvmha.operations.vm_snapshot import system_node
from kvmha.vms.tasks import system as tasks

def work():
    with tasks.running(sys.argv[1], "merge", "ha-host1", print) as task:
        print("begun", flush=True)
        outcome = input()
        task.check()
        if outcome == "fail":
            raise KvmhaError("the disk is full")

try:
    _act(Minion(), work)
except KvmhaError as error:
    sys.exit(str(error))
"""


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


@pytest.mark.parametrize("outcome", ["succeed", "fail"])
def test_a_task_of_the_release_ends_and_reports_after_its_library_was_replaced(tmp_path, outcome):
    cache, root = tmp_path / "utils", tmp_path / "root"
    subprocess.check_call(["git", "-C", ROOT, "archive", "-o", f"{cache}.tar", f"{RELEASE}:_utils"])
    shutil.unpack_archive(f"{cache}.tar", cache)
    set_up_watcher(root)
    files.make_folder(folder := tmp_path / "vmstore/web1")
    pipes = dict.fromkeys(("stdin", "stdout", "stderr"), subprocess.PIPE)
    argv = [sys.executable, "-c", SNAPSHOT_TASK, folder]
    with subprocess.Popen(argv, cwd=cache, text=True, **pipes) as task:
        assert task.stdout.readline() == "begun\n", task.stderr.read()
        shutil.rmtree(cache / "kvmha")
        shutil.copytree(ROOT / "_utils/kvmha", cache / "kvmha")
        outbox = cache / "kvmha/stack/notifications/outbox.py"
        outbox.write_text(outbox.read_text().replace('ROOT = Path("/")', f'ROOT = Path("{root}")'))
        _, errors = task.communicate(outcome)
    told = [it.text for it in node_history.read(Query.parse([], "1d", "", time.time()), root)]
    failed = ("the disk is full\n", ["The merge of web1 has failed: the disk is full"])
    assert (errors, told) == (failed if outcome == "fail" else ("", []))

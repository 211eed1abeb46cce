"""``--json-lines`` around a small command, which asks and then waits for a file."""

from __future__ import annotations

import json
import os
import signal
import subprocess
import sys

import pytest

from kvmha.core.wait import eventually
from tests.conftest import ROOT

PROGRAM = """
import os, sys
from pathlib import Path
from kvmha.core.change import Disruption
from kvmha.core.wait import eventually
from kvmha.jobs import attendant, progress
from kvmha.operations.cli import json_lines, shared_overview

shared_overview.FOLDER = Path.cwd()

def command():
    user = attendant.current()
    user.ask("delete web1", (), Disruption.DATA_LOSS, "web1")
    user.show(lambda: "the same again")
    progress.say(f"process {os.getpid()}", 1)
    eventually(lambda: "" if Path("go").exists() else "no file", timeout=60, interval=0.05)
    progress.say("last step", 2)
    Path("done").touch()
    print("deleted")
    sys.exit(3)

sys.exit(json_lines.run(command, confirms=False))
"""


@pytest.fixture
def asking(tmp_path):
    pipes = dict.fromkeys(("stdin", "stdout"), subprocess.PIPE)
    env = os.environ | {"PYTHONPATH": str(ROOT / "_utils")}
    with subprocess.Popen(
        [sys.executable, "-c", PROGRAM], cwd=tmp_path, env=env, text=True, bufsize=1, **pipes
    ) as process:
        assert event(process) == {"preview": "delete web1"}
        assert event(process) == {"question": {"must_type": "web1"}}
        yield process
        (tmp_path / "go").touch()


def event(process):
    return json.loads(process.stdout.readline())


def begun(process):
    process.stdin.write("web1\n")
    return int(event(process)["progress"].split()[-1])


def test_progress_and_result_follow_the_answer(asking, tmp_path):
    begun(asking)
    (tmp_path / "go").touch()
    assert event(asking) == {"progress": "[   2.0 s] last step"}
    assert event(asking) == {"result": "deleted", "status": 3}
    assert asking.wait(60) == 3 and (tmp_path / "changed").exists()


@pytest.mark.parametrize("reply", ["y\n", ""])
def test_nothing_but_the_name_confirms(asking, reply):
    asking.stdin.write(reply)
    asking.stdin.close()
    assert event(asking) == {"result": "not confirmed; nothing was changed", "status": 1}


def test_the_job_outlives_its_reader(asking, tmp_path):
    begun(asking)
    asking.stdout.close()
    asking.terminate()
    asking.wait(60)
    (tmp_path / "go").touch()
    eventually(lambda: "" if (tmp_path / "done").exists() else "not done", timeout=60)


def test_a_killed_job_has_a_result(asking):
    os.kill(begun(asking), signal.SIGKILL)
    assert event(asking)["result"].startswith("killed by signal 9") and asking.wait(60) == 1

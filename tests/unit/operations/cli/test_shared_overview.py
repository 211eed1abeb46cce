"""Readers of ``kvmha overview --json-lines``. A script stands in for the look at the cluster."""

from __future__ import annotations

import json
import os
import subprocess
import sys
import time
from contextlib import ExitStack

import pytest

from kvmha.operations.cli.shared_overview import Known
from tests.conftest import ROOT

LOOK = '#!/bin/sh\necho "$*$KVMHA_ROLE_USER" >>looks\ncat answer\n'
READER = """
import sys
from pathlib import Path
from kvmha.operations.cli import main, shared_overview

shared_overview.FOLDER, shared_overview._REST = Path("cache").absolute(), 3600
status = main(["overview", "--json-lines", *sys.argv[1:]])
sys.exit(status or "salt" in sys.modules)
"""


class Master:
    def __init__(self, folder, stack):
        self.folder, self._stack = folder, stack
        (folder / "kvmha").mkdir()
        (folder / "bin").mkdir()
        (folder / "bin/kvmha").write_text(LOOK)
        (folder / "bin/kvmha").chmod(0o755)
        self.answers({"state": {"cluster": "alpha", "vms": {}}})

    def answers(self, answer):
        (self.folder / "answer").write_text(json.dumps(answer))

    def has_run_a_job(self):
        (self.folder / "changed").write_text(str(time.time()))
        (self.folder / "changed").rename(self.folder / "cache/changed")

    def looks(self):
        return (self.folder / "looks").read_text().splitlines()

    def reader(self, *words, user=""):
        env = {"PYTHONPATH": str(ROOT / "_utils"), "PATH": f"{self.folder}/bin:/usr/bin"}
        env |= {"SALT_CONFIG_DIR": str(self.folder), "KVMHA_ROLE_USER": user}
        argv = [sys.executable, "-c", READER, *words]
        process = subprocess.Popen(
            argv, cwd=self.folder, env=os.environ | env, stdout=subprocess.PIPE
        )
        return self._stack.enter_context(process)


@pytest.fixture
def master(tmp_path):
    with ExitStack() as stack:
        yield Master(tmp_path, stack)


def first(reader, key="state"):
    return next(line for line in map(json.loads, reader.stdout) if line[key])


def test_ten_readers_share_each_look_and_end_with_their_pipes(master):
    readers = [master.reader() for _ in range(10)]
    assert {first(it)["state"]["cluster"] for it in readers} == {"alpha"}
    assert len(master.looks()) == 1
    master.answers({"state": {"cluster": "renamed", "vms": {}}})
    master.has_run_a_job()
    for reader in readers:
        next(line for line in reader.stdout if b"renamed" in line)
        reader.stdout.close()
    assert [it.wait(60) for it in readers] == [0] * 10 and len(master.looks()) == 2


@pytest.mark.parametrize("answer", [{"problems": ["no master"]}, "no master"])
def test_after_a_failed_look_the_last_state_stays_with_its_age(master, answer):
    reader = master.reader()
    first(reader)
    seen = time.time()
    master.answers(answer)
    master.has_run_a_job()
    assert "no master" in first(reader, "error")["error"]
    least = time.time() - seen
    line = json.loads(master.reader().stdout.readline())
    assert line["state"]["cluster"] == "alpha" and line["age"] > least and line["error"]


def test_each_cluster_has_its_own_state(master):
    for name, minions in {"alpha": ["a2", "a1"], "beta": ["b1", "b2"]}.items():
        (master.folder / "kvmha" / name).mkdir()
        (master.folder / "kvmha" / name / "members.json").write_text(json.dumps(minions))
    assert first(master.reader())["clusters"] == {"alpha": "a1", "beta": "b1"}
    first(master.reader("--minion=b2"))
    assert [it.split()[-1] for it in master.looks()] == ["--minion=a1", "--minion=b1"]
    assert master.reader("--minion=../x").wait(60) == 1


def test_the_look_has_no_role_and_a_reader_ends_with_its_role(master):
    (roles := master.folder / "kvmha/roles.yaml").write_text("viewer: nobody")
    reader = master.reader(user="nobody")
    assert first(reader)["user"]["role"] == "viewer" and "nobody" not in master.looks()[0]
    roles.unlink()
    master.has_run_a_job()
    assert reader.wait(60) == 1


@pytest.mark.parametrize(
    ("problems", "seconds", "rest"), [([], 3, 15), ([], 20, 40), ([], 200, 60), (["down"], 30, 15)]
)
def test_only_a_healthy_cluster_gets_a_longer_rest_for_a_slow_look(problems, seconds, rest):
    assert Known({"problems": problems}, began=100, ended=100 + seconds).rest == rest

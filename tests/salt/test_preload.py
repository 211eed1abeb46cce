"""A minion's jobs inherit the imported library, but never one whose files have changed."""

from __future__ import annotations

import json
import shutil
import subprocess
import sys

import pytest

from tests.salt.conftest import ROOT

# The minion runs the grains; a job is a fork of it, which imports while Salt extends the path.
_MINION = """
import json, os, runpy, sys
opts, steps = json.loads(sys.argv[1])

def grains():
    preload = runpy.run_path({module!r}, {{"__opts__": opts}})["preload"]
    assert preload() == {{}} and "kvmha" not in sys.modules

def job():
    if not os.fork():
        sys.path.append(opts["extension_modules"] + "/utils")
        import kvmha
        is_inherited = "kvmha.observing.readers.basic" in sys.modules
        sys.path.pop()
        import kvmha.operations.vm.console.on_master
        print(json.dumps([kvmha.__version__, is_inherited]), flush=True)
        os._exit(0)
    assert os.wait()[1] == 0

def sync(text):
    with open(opts["extension_modules"] + "/utils/kvmha/__init__.py", "a") as file:
        file.write(text + "\\n")

exec(steps)
""".format(module=str(ROOT / "_grains/kvmha_preload.py"))
NODE = {"__cli": "salt-minion", "pillar": {"kvmha": {}}}


@pytest.fixture
def jobs(tmp_path):
    """Return a function that runs steps in a minion, and returns what its jobs have printed."""
    shutil.copytree(ROOT / "_utils/kvmha", tmp_path / "utils/kvmha")

    def run(opts, steps):
        opts = opts | {"extension_modules": str(tmp_path), "pki_dir": str(tmp_path)}
        argv = [sys.executable, "-I", "-c", _MINION, json.dumps([opts, steps])]
        return [tuple(json.loads(it)) for it in subprocess.check_output(argv).splitlines()]

    return run


def test_a_job_gets_the_synced_code_and_inherits_it_after_the_next_refresh(jobs):
    steps = """grains(); job(); sync("__version__ = 'new'"); job(); grains(); grains(); job()
assert sum(hasattr(it, "is_kvmha_preload") for it in sys.meta_path) == 1"""
    (_, at_first), *later = jobs(NODE, steps)
    assert at_first and later == [("new", False), ("new", True)]


def test_a_library_that_fails_to_load_is_left_to_the_jobs(jobs):
    steps = """sync("import missing"); grains(); sys.modules["missing"] = os; job()"""
    assert [is_inherited for _, is_inherited in jobs(NODE, steps)] == [False]


@pytest.mark.parametrize("other", [{"__cli": "salt-call"}, {"pillar": {}}])
def test_only_the_daemon_of_a_node_preloads(jobs, other):
    assert [is_inherited for _, is_inherited in jobs(NODE | other, "grains(); job()")] == [False]

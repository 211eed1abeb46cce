"""Each command and each job is a new process, and pays for every module that it imports."""

from __future__ import annotations

import json
import subprocess
import sys

import pytest
from salt.exceptions import CommandExecutionError

from benchmarks.vms_inside import document
from kvmha.observing.facts.aspects import Aspect
from kvmha.stack.node_calls import NodeContext, acts, looks
from kvmha.stack.pillar.document import digest
from tests.salt.conftest import ROOT

_PROGRAM = """
import glob, json, runpy, sys
sys.path.insert(0, "_utils")
for path in glob.glob({pattern!r}):
    runpy.run_path(path)
{then}
print(json.dumps([name for name in sys.modules if name.startswith("kvmha.")]))
"""


def imported(pattern: str, then: str = "") -> list[str]:
    """Return the library's modules in a new process that has loaded some files of the checkout."""
    argv = [sys.executable, "-c", _PROGRAM.format(pattern=pattern, then=then)]
    return json.loads(subprocess.check_output(argv, cwd=ROOT))


def test_loading_all_runners_imports_no_command():
    names = imported("_runners/*.py")
    assert not [name for name in names if name.endswith(".on_master")]
    assert 0 < len(names) <= 190


def test_a_node_reads_its_pillar_for_a_look_with_few_modules():
    pillar = {"kvmha": document(3)}
    read = f"from kvmha.stack.pillar import load_own; load_own({pillar}, rules=False)"
    names = imported("_modules/kvmha_job.py", read)
    assert "kvmha.stack.pillar.validate" not in names
    assert 0 < len(names) <= 140


def test_the_basic_aspects_import_no_other_reader():
    names = imported("_modules/kvmha_job.py", "import kvmha.observing.readers.on_node")
    readers = {it.reader for it in Aspect if f"kvmha.observing.readers.{it.reader}" in names}
    assert readers == {"basic"}
    of_disks = ("storage.storage", "storage.answers", "disks.blockdev", "disks.disk_io")
    assert not {f"kvmha.stack.{it}" for it in of_disks} & set(names)


@looks
def looking_stand_in(here: NodeContext) -> str:
    return here.node


@acts
def acting_stand_in(here: NodeContext) -> str:
    return here.node


def test_only_a_look_with_the_masters_digest_skips_the_rules(modules, monkeypatch):
    for name, step in (("peek", looking_stand_in), ("poke", acting_stand_in)):
        monkeypatch.setattr(f"kvmha.stack.pillar.renewal.{name}", step, raising=False)
    data = document(1)
    data["nodes"][1]["id"] = 1
    salt = modules("ha-host1", {"kvmha": data}, test=False)
    look, act = salt["kvmha_job.look"], salt["kvmha_job.act"]
    assert look("stack.pillar.renewal.peek", spec=digest(data))["result"] == "ha-host1"
    with pytest.raises(CommandExecutionError, match=r"nodes\[1\]\.id"):
        look("stack.pillar.renewal.peek")
    with pytest.raises(CommandExecutionError, match=r"nodes\[1\]\.id"):
        act("stack.pillar.renewal.poke", spec=digest(data), confirm="alpha")

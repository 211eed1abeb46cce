"""The sweep: a sample, the whole, and the proof that it finds defects."""

from __future__ import annotations

import random
import re
from pathlib import Path

import pytest

from tests.conftest import ROOT
from tests.sweep.cases import Sweep
from tests.sweep.scenarios import SCENARIOS

SAMPLE = 4  # faults of each scenario
HINT = "repeat one: .venv/bin/python -m tests.sweep SCENARIO FAULT"


@pytest.fixture(scope="module")
def sweep(tmp_path_factory):
    return Sweep(tmp_path_factory.mktemp("sweep"))


@pytest.fixture(scope="module")
def released(tmp_path_factory):
    return Sweep(tmp_path_factory.mktemp("released"), "984f7f85")


def check(sweep, scenario, faults):
    if lines := [line for fault in faults for line in sweep.findings(scenario, fault)]:
        pytest.fail("\n".join([*lines, HINT]), pytrace=False)


@pytest.mark.parametrize("scenario", SCENARIOS)
def test_a_sample(sweep, scenario):
    none, *faults = sweep.faults(scenario)
    random.Random(scenario).shuffle(faults)
    check(sweep, scenario, [none, *faults[:SAMPLE]])


def test_each_action_of_each_agent_has_a_scenario(sweep):
    """An agent's actions are the labels of its last ``case``, and those of its metadata."""
    scripts = {Path(path).name: text for path, text in sweep.files.items() if "/usr/" in path}
    sources = {file.name for file in (ROOT / "agents").iterdir() if file.is_file()}
    assert {name for name in sources if "." not in name} <= set(scripts)
    swept = set().union(*(sweep.good_run(scenario).actions for scenario in SCENARIOS))
    assert set(scripts) <= {agent for agent, _ in swept}
    offered = set()
    for agent, text in scripts.items():
        dispatch = "".join(re.findall(r"(?ms)^case .*?^esac", text)[-1:])
        labels = "|".join(re.findall(r"(?m)^    ([a-z][^()\n]*)\)", dispatch))
        actions = re.findall(r"(?:^|\|) ?([\w-]+)", labels)
        actions += re.findall(r"<action name=.([\w-]+)", text)
        offered |= {(agent, action) for action in actions}
    assert sorted(offered - swept) == []


@pytest.mark.slow
@pytest.mark.parametrize("scenario", SCENARIOS)
@pytest.mark.parametrize("once", [False, True], ids=["lasting", "single_call"])
def test_all_faults(sweep, scenario, once):
    check(sweep, scenario, (it for it in sweep.faults(scenario) if bool(it.number) == once))


@pytest.mark.slow
@pytest.mark.parametrize(
    ("scenario", "fault", "finding"),
    [
        ("vm_start", "virsh:refuses:always", "a failed start gets the host fenced"),
        ("vm_start", "virsh:hangs:always", "a failed start gets the host fenced"),
        ("vm_stop", "pgrep+virsh:fails:always", "stop succeeds, and QEMU lives"),
        ("vm_healthy_checked", "programs:fails:always", "monitor fails a healthy VM"),
        ("migration_refused", "write:fails:always", "never: the block of the VM ends"),
        ("migration_refused", "write:fails:always", "a monitor passes a dead QEMU"),
        ("storage_fails", "write:fails:always", "silently not: fencing is requested"),
        ("retry", "write:fails:always", "silently not: the failure is cleared"),
    ],
)
def test_it_finds_the_known_defects_of_a_release(released, scenario, fault, finding):
    derived = {str(it): it for it in released.faults(scenario)}
    assert not released.good_run(scenario).findings
    assert finding in str(released.findings(scenario, derived[fault]))

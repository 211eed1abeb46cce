"""What speaks against a drill. Cases: tests/cases/readiness"""

from __future__ import annotations

import pytest
import yaml

from kvmha.drills import readiness, readiness_cib
from kvmha.pillar import load
from tests.planted import CASES, answers


@pytest.mark.parametrize("folder", CASES, ids=lambda folder: folder.name)
def test_each_planted_fault_is_told(folder, example, changed):
    case = yaml.safe_load((folder / "case.yaml").read_text())
    spec = load(changed(example(case["example"]), case.get("changed", {})))
    observed = answers(spec, (folder / "cib.xml").read_text(), case.get("seen", {}))
    problems = readiness.problems(spec, observed)
    assert problems == yaml.safe_load((folder / "problems.yaml").read_text())


def test_a_qdevice_with_lms_has_the_votes_of_all_nodes_but_one(example, changed):
    """Chaos, seed 205: corosync expected 5 votes, and every drill was refused."""
    device = {"model": "net", "net": {"host": "192.168.56.104", "algorithm": "lms"}}
    spec = load(changed(example("lab"), {"corosync.quorum": {"device": device}}))
    seen = {node.name: {"cmap": {"runtime.votequorum.ev_barrier": "5"}} for node in spec.nodes}
    cib = (CASES[0].with_name("fit") / "cib.xml").read_text()
    assert "votes" not in " ".join(readiness.problems(spec, answers(spec, cib, seen)))


def test_a_node_that_was_not_asked_is_told(example):
    assert readiness.problems(load(example("lab")), {})[0] == "ha-host1: does not respond"


def test_an_error_is_told_in_its_words(example):
    observed = {f"ha-host{number}": {"error": "no module"} for number in (1, 2, 3)}
    assert "ha-host2: no module" in readiness.problems(load(example("lab")), observed)


def test_what_is_no_cib_is_told(example):
    (line,) = readiness_cib.problems(load(example("lab")), "<html/>")
    assert "not a CIB" in line

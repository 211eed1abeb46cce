"""The status of a cluster from what its nodes say. Cases: tests/cases/status

``answers.yaml`` of ``healthy`` has whole answers; the others say what differs: ``all`` for each
node, then for each node by its name (null: silent). Keys replace whole keys of an answer.
``ledger`` is what was known of fencing.
"""

from __future__ import annotations

import json
from dataclasses import replace

import pytest
import yaml

from kvmha.core import serialize
from kvmha.core.values import timestamp
from kvmha.observing.facts import fencing_history
from kvmha.observing.problems.checks import status
from kvmha.observing.problems.status import Status
from kvmha.observing.views.text import WIDTH, text
from kvmha.stack.pillar import load
from tests.conftest import ROOT
from tests.support.observed import snapshot_from

FOLDER = ROOT / "tests/cases/status"
CASES = sorted(path for path in FOLDER.iterdir() if path.is_dir())
SPEC = load(yaml.safe_load((FOLDER / "spec.yaml").read_text()))


def read(name):
    """Return the time, the answers and the ledger of a case."""
    healthy = yaml.safe_load((FOLDER / "healthy" / "answers.yaml").read_text())
    recorded = yaml.safe_load((FOLDER / name / "answers.yaml").read_text())
    answers = healthy["answers"]
    for node, answer in answers.items():
        mine = recorded.get(node, {})
        answers[node] = (
            mine and answer if mine is None else {**answer, **recorded.get("all", {}), **mine}
        )
    proofs = {
        node: serialize.from_dict(fencing_history.NodeFencing, {"node": node, **events})
        for node, events in recorded.get("ledger", {}).items()
    }
    return healthy["now"], answers, proofs


def found_in(name):
    now, answers, proofs = read(name)
    return status(SPEC, snapshot_from(SPEC, answers, now), proofs)


@pytest.mark.parametrize("case", CASES, ids=lambda case: case.name)
def test_text_of_case(case):
    assert text(found_in(case.name)) == (case / "status.txt").read_text()


@pytest.mark.parametrize("case", CASES, ids=lambda case: case.name)
def test_status_of_case_survives_the_way_as_data(case):
    case_status = found_in(case.name)
    there = json.loads(json.dumps(serialize.to_dict(case_status)))
    assert serialize.from_dict(Status, there) == case_status


@pytest.mark.parametrize("case", CASES, ids=lambda case: case.name)
def test_each_problem_and_note_of_case_has_a_code(case):
    case_status = found_in(case.name)
    assert len(case_status.problem_codes) == len(case_status.problems) and all(
        case_status.problem_codes
    )
    assert len(case_status.note_codes) == len(case_status.notes) and all(case_status.note_codes)


def test_a_healthy_cluster_has_no_problem_and_fits_on_a_screen():
    case_status = found_in("healthy")
    lines = text(case_status).splitlines()
    assert case_status.problems == ()
    assert len(lines) <= 40
    assert max(map(len, lines)) <= WIDTH


def test_a_case_other_than_the_healthy_ones_has_something_to_say():
    quiet = [case.name for case in CASES if not (found_in(case.name).problems)]
    assert quiet == [
        "failed_once_and_runs_again",
        "healthy",
        "node_in_standby_with_a_ban",
        "proof_of_a_failover_is_old",
        "sbd_disk_lost",
    ]


def test_a_node_with_an_error_in_place_of_an_answer_lives():
    answers = read("healthy")[1] | {"ha-host2": {"error": "no lxml"}}
    node = snapshot_from(SPEC, answers, 0.0).node("ha-host2")
    assert node.answered and node.failure == "no lxml"


@pytest.mark.parametrize(("responding", "word"), [(1, "unknown"), (3, "nowhere")])
def test_without_pacemaker_nothing_is_known_to_be_down_while_a_node_is_silent(responding, word):
    answers = {node.name: {"answered": True} for node in SPEC.nodes[:responding]}
    words = text(status(SPEC, snapshot_from(SPEC, answers, 0.0))).split()
    assert {"unknown", "nowhere"}.intersection(words) == {word}


def test_the_ledger_outlives_the_history_of_the_cluster():
    now, answers, _ = read("healthy")
    first = fencing_history.merge(SPEC, {}, snapshot_from(SPEC, answers, now))
    assert first["ha-host3"].time == timestamp("2026-11-24 18:00:00Z")
    assert first["ha-host1"] == fencing_history.NodeFencing("ha-host1", ("sbd",))
    assert first["ha-host3"].proven == {"sbd": first["ha-host3"].time}
    for answer in answers.values():
        answer["fencing_history"] = []
    assert fencing_history.merge(SPEC, first, snapshot_from(SPEC, answers, now)) == first


def test_with_a_fast_failover_a_fencing_is_not_credited_to_sbd():
    spec = replace(SPEC, fencing=replace(SPEC.fencing, fast_failover=True))
    now, answers, _ = read("healthy")
    found = status(spec, snapshot_from(spec, answers, now))
    assert [device.name for device in found.devices] == ["reservation", "sbd"]
    assert found.ledger[2].time and not found.ledger[2].proven
    assert not [note for note in found.notes if "reservation has ever" in note]


def test_the_manual_shows_what_is_printed():
    manual = (FOLDER.parents[2] / "docs" / "how-to" / "status.md").read_text()
    problems = (FOLDER / "two_partitions" / "status.txt").read_text().partition("\n\n     ")[0]
    assert (FOLDER / "healthy" / "status.txt").read_text() in manual
    assert problems in manual


def test_a_single_link_is_a_note():
    now, answers, _ = read("healthy")
    spec = replace(SPEC, nodes=tuple(replace(it, links=it.links[:1]) for it in SPEC.nodes))
    assert "LINK_SINGLE" in status(spec, snapshot_from(spec, answers, now)).note_codes
    assert "LINK_SINGLE" not in found_in("healthy").note_codes


@pytest.mark.parametrize(
    ("witnesses", "facts"),
    [
        (["ha-host2"], {"host_faults": ["no room"]}),
        (["ha-host1", "ha-host2", "ha-host3"], {"sick_hosts": {"ha-host2": "no room"}}),
    ],
    ids=["by_its_minion", "by_pacemaker"],
)
def test_a_sick_host_is_a_problem(witnesses, facts):
    now, answers, _ = read("healthy")
    answers = answers | {host: answers[host] | facts for host in witnesses}
    found = status(SPEC, snapshot_from(SPEC, answers, now))
    assert "ha-host2: the host is sick: no room" in str(found.problems)
    assert not found_in("healthy").problems

"""The status of a cluster from what its nodes say. Cases: tests/cases/status

``answers.yaml`` of ``healthy`` has whole answers; the others say what differs: ``all`` for each
node, then for each node by its name (null: silent). Keys replace whole keys of an answer.
``ledger`` is what was known of fencing.
"""

from __future__ import annotations

import json
from contextlib import nullcontext
from types import SimpleNamespace

import pytest
import yaml

from kvmha.core import serialize
from kvmha.core.errors import KvmhaError
from kvmha.core.values import timestamp
from kvmha.health import fencing_history, system_gather
from kvmha.health.explain import Explanation
from kvmha.health.problems import status
from kvmha.health.status import Status
from kvmha.health.text import WIDTH, text
from kvmha.pillar import load
from kvmha.salt_adapter import call_minions as ask
from kvmha.status import system_master
from tests.conftest import ROOT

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
    return status(SPEC, system_gather.snapshot(SPEC, answers, now), proofs)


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
    node = system_gather.snapshot(SPEC, answers, 0.0).node("ha-host2")
    assert node.answered and node.errors == {"look": "no lxml"}


class Master:
    """Minions that answer after so many seconds, or never, on a clock of its own."""

    def __init__(self, **after):
        self.after = {f"ha-host{name[1:]}": seconds for name, seconds in after.items()}
        self.now = 0.0

    def publish(self, minions, function, kwargs):
        assert minions == ["ha-host1", "ha-host2", "ha-host3"]
        assert (function, kwargs) == ("test.ping", {})
        for _ in range(1000):
            for name, seconds in self.after.items():
                if self.now - 0.25 < seconds <= self.now:
                    yield {name: {"ret": {"at": self.now}}}
            yield None
            self.now += 0.25

    def ask(self, silent):
        return ask.call_minions_fast(
            self.publish, SPEC, "test.ping", {}, silent=silent, clock=lambda: self.now
        )


@pytest.mark.parametrize(
    ("after", "seconds", "silent"),
    [
        ({"n1": 1, "n2": 2, "n3": 2}, 2, []),
        ({"n1": 1, "n2": 2}, 7.25, ["ha-host3"]),
        ({"n1": 9, "n2": 9, "n3": 13}, 13, []),  # a busy cluster is no dead one
        ({"n1": 8, "n2": 9, "n3": 17}, 17, []),
        ({"n1": 9, "n2": 9}, 18.25, ["ha-host3"]),
        ({"n1": 1, "n2": 1, "n3": 7}, 6.25, ["ha-host3"]),
        ({}, 15.25, ["ha-host1", "ha-host2", "ha-host3"]),
    ],
)
def test_a_silent_node_costs_no_more_than_was_said(after, seconds, silent):
    master = Master(**after)
    answers = master.ask(silent=5)
    assert [name for name, answer in answers.items() if answer is None] == silent
    assert master.now == seconds


@pytest.mark.parametrize(
    ("members", "delay", "is_heard", "seconds"),
    [
        (["ha-host1", "ha-host3"], 12, True, 12),
        (["ha-host1", "ha-host3"], 99, False, 16.25),
        (["ha-host1"], 12, False, 6.25),
        ([], 12, True, 12),  # those that have responded are out of service
    ],
)
def test_the_status_waits_longer_for_a_busy_member(members, delay, is_heard, seconds):
    master = Master(n1=1, n2=1, n3=delay)

    def publish(minions, *_):
        for more in master.publish(minions, "test.ping", {}):
            yield more and {name: {"ret": {"answered": True, "members": members}} for name in more}

    snapshot = system_gather.observe_cluster(
        publish, lambda: master.now, SPEC, "", 0.0, awaits_members=True
    )
    assert (snapshot.node("ha-host3").answered, master.now) == (is_heard, seconds)


@pytest.mark.parametrize(
    ("early", "is_heard"),
    [({"dc": "ha-host3"}, True), ({"error": "no Pacemaker"}, True), ({"dc": "ha-host2"}, False)],
)
def test_an_explanation_waits_longer_for_the_dc(early, is_heard):
    nodes = Master(n1=1, n2=1, n3=12)
    late = serialize.to_dict(Explanation("web1", "web1 runs on ha-host3"))

    def publish(minions, *_):
        nodes.now = 0.0
        for more in nodes.publish(minions, "test.ping", {}):
            yield more and {name: {"ret": late if name == "ha-host3" else early} for name in more}

    world = SimpleNamespace(clock=lambda: nodes.now)
    master = SimpleNamespace(publish=publish, world=world, cluster=lambda _: ("", SPEC))
    with nullcontext() if is_heard else pytest.raises(KvmhaError, match="ha-host3: no response"):
        assert "runs on ha-host3" in system_master.explain(master, "web1")["text"]


@pytest.mark.parametrize(("responding", "word"), [(1, "unknown"), (3, "nowhere")])
def test_without_pacemaker_nothing_is_known_to_be_down_while_a_node_is_silent(responding, word):
    answers = {node.name: {"answered": True} for node in SPEC.nodes[:responding]}
    words = text(status(SPEC, system_gather.snapshot(SPEC, answers, 0.0))).split()
    assert {"unknown", "nowhere"}.intersection(words) == {word}


def test_the_ledger_outlives_the_history_of_the_cluster():
    now, answers, _ = read("healthy")
    first = fencing_history.merge(SPEC, {}, system_gather.snapshot(SPEC, answers, now))
    assert first["ha-host3"].time == timestamp("2026-11-24 18:00:00Z")
    assert first["ha-host1"] == fencing_history.NodeFencing("ha-host1", ("sbd",))
    assert first["ha-host3"].proven == {"sbd": first["ha-host3"].time}
    for answer in answers.values():
        answer["fencing_history"] = []
    assert fencing_history.merge(SPEC, first, system_gather.snapshot(SPEC, answers, now)) == first


def test_the_manual_shows_what_is_printed():
    manual = (FOLDER.parents[2] / "docs" / "how-to" / "status.md").read_text()
    parts = (FOLDER / "two_partitions" / "status.txt").read_text().partition("\nlink 0")[0]
    path = FOLDER.parent / "explain" / "banned_until_a_retry" / "words.txt"
    assert (FOLDER / "healthy" / "status.txt").read_text() in manual
    assert parts in manual
    assert path.read_text().partition("\n\n")[2] in manual

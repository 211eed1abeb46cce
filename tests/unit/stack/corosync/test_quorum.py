"""Predictions of quorum and fencing. Cases: tests/cases/quorum; properties against brute force."""

from __future__ import annotations

from itertools import combinations

import pytest
import yaml
from hypothesis import given, settings
from hypothesis import strategies as st

from kvmha.operations.drills.outcome import outcome_text
from kvmha.stack.corosync import quorum
from kvmha.stack.corosync.quorum import Before, Graph, Partition, Rules, predict
from kvmha.stack.pillar import load
from tests.conftest import ROOT

CASES = sorted((ROOT / "tests/cases/quorum").glob("*.yaml"))


def rules(case):
    """Return the rules of a case; ids follow the order of nodes, expected votes are all votes."""
    case = dict(case)
    nodes = case.pop("nodes")
    votes = dict.fromkeys(nodes, 1) | case.pop("votes", {})
    device = case.get("device", "")
    device_votes = {"": 0, "ffsplit": 1, "lms": len(nodes) - 1}[device]
    ids = {name: number for number, name in enumerate(nodes, 1)}
    tie = tuple(case.pop("tie_breaker", ()))
    expected = case.pop("expected", sum(votes.values()) + device_votes)
    case.setdefault("wait_for_all", case.get("two_node", False))  # implied
    return Rules(ids, votes, expected, tie_breaker=tie, device_votes=device_votes, **case)


@pytest.mark.parametrize("path", CASES, ids=lambda path: path.stem)
def test_case_has_exactly_its_outcomes(path):
    case = yaml.safe_load(path.read_text())
    quorum_rules = rules(case["rules"])
    alive = tuple(case.get("alive", quorum_rules.votes))
    graph = Graph(alive, tuple(map(tuple, case.get("cuts", ()))), tuple(case.get("fresh", ())))
    stood = [Partition(tuple(part), quorate=True) for part in case.get("stood", ())]
    before = quorum.after(quorum_rules, Before(), stood)
    outcomes = [outcome_text(outcome) for outcome in predict(quorum_rules, graph, before)]
    assert sorted(outcomes) == sorted(case["outcomes"])


# --- properties --------------------------------------------------------------------------------

NAMES = ("n1", "n2", "n3", "n4", "n5")


@st.composite
def graphs(draw):
    names = NAMES[: draw(st.integers(2, 5))]
    alive = draw(st.sets(st.sampled_from(names), min_size=1))
    pairs = list(combinations(names, 2))
    cuts = draw(st.sets(st.sampled_from(pairs)))
    turned = tuple(pair if draw(st.booleans()) else pair[::-1] for pair in sorted(cuts))
    return names, Graph(tuple(sorted(alive)), turned)


def honest(names, draw):
    # A tie breaker is for an even number of votes: see quorum._wins_tie.
    kinds = ["plain", "ffsplit", "lms", "two_node", *["tie"] * (len(names) % 2 == 0)]
    kind = draw(st.sampled_from(kinds))
    case = {"nodes": names, "fencing": draw(st.booleans())}
    if kind == "tie":
        case["tie_breaker"] = [draw(st.sampled_from(["lowest", "highest", "2", "1 2"]))]
    if kind in ("ffsplit", "lms"):
        case["device"] = kind
    if kind == "two_node" and len(names) == 2:
        case["two_node"] = True
    return rules(case)


def majority(names, part):
    """Return whether a group has a majority, reckoned by hand."""
    return len(part) * 2 > len(names)


@given(graphs(), st.data())
@settings(max_examples=150, deadline=None)
def test_honest_settings_never_give_two_partitions_quorum(drawn, data):
    names, graph = drawn
    quorum_rules = honest(names, data.draw)
    for outcome in predict(quorum_rules, graph):
        quorate = [part for part in outcome.partitions if part.quorate]
        assert len(quorate) <= (2 if quorum_rules.two_node and not quorum_rules.fencing else 1), (
            outcome
        )


@given(graphs())
@settings(max_examples=150, deadline=None)
def test_outcomes_are_those_of_brute_force(drawn):
    """Every division of the living into groups, by hand: kept are those that can be formed."""
    names, graph = drawn
    quorum_rules = rules({"nodes": names, "fencing": False})
    outcomes = {
        frozenset((frozenset(part.members), part.quorate) for part in outcome.partitions)
        for outcome in predict(quorum_rules, graph)
    }
    for division in divisions(list(graph.alive)):
        cliques = all(graph.joined(*pair) for part in division for pair in combinations(part, 2))
        joinable = any(
            all(graph.joined(a, b) for a in first for b in other)
            for first, other in combinations(division, 2)
        )
        partitions = frozenset((frozenset(part), majority(names, part)) for part in division)
        if cliques and not joinable:
            assert partitions in outcomes
        if partitions in outcomes and cliques:
            assert not joinable


def divisions(names):
    if not names:
        yield []
        return
    first, *rest = names
    for more in divisions(rest):
        for index in range(len(more)):
            yield [*more[:index], [first, *more[index]], *more[index + 1 :]]
        yield [[first], *more]


@given(graphs())
@settings(max_examples=100, deadline=None)
def test_transitive_cuts_have_one_outcome_without_fencing(drawn):
    names, graph = drawn
    quorum_rules = rules({"nodes": names, "fencing": False})
    transitive = all(
        graph.joined(a, c)
        for a in graph.alive
        for b in graph.alive
        for c in graph.alive
        if len({a, b, c}) == 3 and graph.joined(a, b) and graph.joined(b, c)
    )
    assert (len(predict(quorum_rules, graph)) == 1) == transitive


@given(graphs())
@settings(max_examples=100, deadline=None)
def test_who_is_fenced_is_never_of_the_partition_that_fences_alone(drawn):
    names, graph = drawn
    for outcome in predict(rules({"nodes": names}), graph):
        if len(outcome.partitions) == 1 and set(graph.cuts) and outcome.fenced:
            (part,) = outcome.partitions
            assert part.quorate
            missing = set(names) - set(part.members)
            assert missing <= set(outcome.fenced)


# --- settings of a pillar ----------------------------------------------------------------------


@pytest.mark.parametrize("name", ["three_node", "lab", "two_node_qdevice", "ap_db"])
def test_settings_of_the_examples_are_honest(name, example):
    assert quorum.split_brain(quorum.rules_of(load(example(name)))) == ()


def test_two_node_needs_fencing_to_decide(example):
    quorum_rules = quorum.rules_of(load(example("two_node")))
    assert quorum_rules.two_node and quorum_rules.wait_for_all
    assert sum(part.quorate for part in quorum.split_brain(quorum_rules)) == 2


@pytest.mark.parametrize("wrong", [{"two_node": True}, {"expected": 1}])
def test_planted_settings_are_found_to_allow_two_partitions(wrong):
    double = quorum.split_brain(rules({"nodes": NAMES[:3]} | wrong))
    assert sum(part.quorate for part in double) == 2


def test_too_few_expected_votes_split_four_nodes():
    assert quorum.split_brain(rules({"nodes": NAMES[:4], "expected": 3}))
    assert not quorum.split_brain(rules({"nodes": NAMES[:4]}))


def test_policy_and_votes_come_from_the_pillar(example, changed):
    data = changed(
        example("three_node"),
        {
            "corosync.nodelist": [{"name": "ha-host1", "quorum_votes": 3}],
            "cib.properties.no-quorum-policy": "freeze",
        },
    )
    quorum_rules = quorum.rules_of(load(data))
    assert quorum_rules.votes == {"ha-host1": 3, "ha-host2": 1, "ha-host3": 1}
    assert quorum_rules.expected == 5
    assert quorum_rules.policy == "freeze"

"""Words of a node reach a terminal, a page or a file without power over it."""

from __future__ import annotations

from types import SimpleNamespace

import pytest

from kvmha.core import printable
from kvmha.core.serialize import to_dict
from kvmha.jobs.nodes import Nodes
from kvmha.jobs.salt_adapter.master import Master
from kvmha.operations.plans import report
from kvmha.stack.pillar import load
from tests.fleet.minions import finished_job
from tests.support.check_all import check_all
from tests.support.observed import snapshot_from

EVIL = "\x1b]0;owned\x07\x1b[2J\r\u202eok\u2066\x00\x9b1m\ud800\ufeff"
FAKED = "lost\nThe cluster is up."


def strings(value):
    if isinstance(value, str):
        yield value
    elif isinstance(value, dict):
        for key, item in value.items():
            yield from strings(key)
            yield from strings(item)
    elif isinstance(value, (list, tuple)):
        for item in value:
            yield from strings(item)


@check_all(
    ("given", "shown"),
    [
        ("plain, größer, 日本", "plain, größer, 日本"),
        ("two\nlines\tand a tab", "two\nlines\tand a tab"),
        ("\x1b[31mred", r"\x1b[31mred"),
        ("\u202egnp.exe", r"\u202egnp.exe"),
        ("a\rb\x00", r"a\rb\x00"),
        ("\x9b1m\u2028", r"\x9b1m\u2028"),
    ],
)
def test_text(given, shown):
    assert printable.text(given) == shown


def test_answers_of_nodes_are_printable(example):
    spec = load(example("lab"))
    (first, second, third) = (node.minion_id for node in spec.nodes)
    returns = {
        first: {"ret": {EVIL: [EVIL, {"deep": (EVIL,)}]}},
        second: {"ret": f"ERROR: {EVIL}", "retcode": 1},
        third: {"ret": [EVIL]},
    }
    world = SimpleNamespace(start=lambda *_: finished_job(returns), clock=float)
    nodes = Nodes.of(Master({"__role": "master"}, {}, simulation=world), "", spec)
    answers = to_dict(nodes.salt(nodes.minions, "x.y", {}, lambda _, response: response))
    assert len(list(strings(answers))) > 6
    assert all(text.isprintable() for text in strings(answers))


@pytest.mark.parametrize(
    "answer",
    [
        {"members": 5},
        {"links": [1]},
        {"domains": "x"},
        {"flags": [[]]},
        {"dc": 1},
        {"uptime": FAKED},
    ],
    ids=str,
)
def test_one_node_that_talks_nonsense_does_not_hide_the_others(example, answer):
    spec = load(example("lab"))
    first, second, _ = (node.name for node in spec.nodes)
    snapshot = snapshot_from(
        spec, {first: {"answered": True, **answer}, second: {"answered": True, "dc": FAKED}}, 0.0
    )
    assert snapshot.nodes[1].crm.dc == "lost The cluster is up."
    assert snapshot.nodes[0].name == first
    assert "invalid response" in snapshot.nodes[0].failure


def test_a_failure_cannot_add_lines_to_the_summary():
    states = {"x": {"__id__": "x", "result": False, "comment": f"{FAKED}{EVIL}", "changes": {}}}
    summary = report.text(report.of_run(states, seconds=1))
    assert "\nThe cluster is up." not in summary
    assert summary.replace("\n", "").isprintable()

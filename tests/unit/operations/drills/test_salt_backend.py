"""The backend over Salt: who is asked what, and how a node that fails to is told."""

from __future__ import annotations

import json
import os
import signal
from dataclasses import replace
from types import SimpleNamespace

import pytest

from kvmha.core import signals
from kvmha.core.serialize import from_dict
from kvmha.jobs import nodes as jobs_nodes
from kvmha.jobs.salt_adapter.master import Master
from kvmha.operations.drills import on_node, store
from kvmha.operations.drills.backend import Backend
from kvmha.operations.drills.faults.fault import Moment
from kvmha.operations.drills.record import DrillRecord
from kvmha.operations.drills.salt_backend import OverSalt
from kvmha.stack.node_calls import Minion, answer

NAMES = ("n1", "n2", "n3")


class Nodes:
    """Nodes that answer as they are told to, and remember what they were asked."""

    def __init__(self, answers=None):
        self.asked = []
        self.answers = answers or {}

    def __call__(self, nodes, request):
        function = request["name"].rpartition(".")[2]
        self.asked.append((function, request | request["arguments"], tuple(nodes)))
        answers = {name: self.answers.get(function, {}).get(name, {}) for name in nodes}
        return {
            name: {"ret": it.get("error", {"result": None} | it), "retcode": "error" in it}
            for name, it in answers.items()
            if it is not None
        }


def backend(nodes):
    class StandIns(jobs_nodes.Nodes):
        def replies(self, names, _function, kwargs, _waits):
            return nodes(names, kwargs)

    master = Master({"__role": "master", "id": "m", "test": False}, {})
    return OverSalt(
        drill="isolate-20260101T000000Z",
        nodes=StandIns(master, {name: name for name in NAMES}, "pillar:1234", "alpha"),
        poll=lambda: None,
        clock=lambda: 0.0,
        pause=print,
        say=print,
        keep=print,
    )


def test_backend_is_whole():
    """``Run`` gets its backend in a module of Salt's, which no type checker reads."""
    names = [name for name in vars(Backend) if not name.startswith("_")]
    assert "observe" in names
    assert [name for name in names if not hasattr(backend(Nodes()), name)] == []


@pytest.mark.parametrize(("is_member", "polls"), [(True, 4), (False, 30)])
def test_a_silent_member_is_polled_ever_less_until_it_answers(is_member, polls):
    def poll(asked, **_):
        times.append(times[-1] + 10)
        received.extend(asked)
        nodes = [SimpleNamespace(name=it, answered=it in asked and it != silent) for it in NAMES]
        return SimpleNamespace(nodes=nodes, is_member=lambda _: is_member)

    times, received, silent = [0.0], [], "n2"
    made = replace(backend(Nodes()), poll=poll, clock=lambda: times[-1])
    for _ in range(30):
        made.observe()
    assert [received.count(name) for name in NAMES] == [30, polls, 30]
    silent = ""
    made.observe()
    assert all(node.answered for node in made.observe().nodes)


def test_the_array_returns_to_one_node_by_healing_that_alone():
    nodes = Nodes()
    assert backend(nodes).inject("n2", "array_return", {}, may_end=False) == ""
    assert [(function, on) for function, _, on in nodes.asked] == [("heal", ("n2",))]


def test_silent_and_failing_nodes_are_told_by_name():
    nodes = Nodes({"arm_healing": {"n2": None, "n3": {"error": "no systemd-run"}}})
    assert backend(nodes).arm(100) == {"n2": "no response", "n3": "no systemd-run"}


def test_fault_is_made_on_its_node_alone_with_its_arguments():
    nodes = Nodes()
    assert backend(nodes).inject("n2", "cut", {"peers": ["n3"]}, may_end=False) == ""
    ((function, kwargs, asked),) = nodes.asked
    assert (function, asked) == ("inject", ("n2",))
    assert kwargs["arguments"]["peers"] == ["n3"] and kwargs["fault"] == "cut"
    assert kwargs["spec"] == "pillar:1234"


def test_fault_of_all_nodes_is_one_job():
    nodes = Nodes({"inject": {"n2": None}})
    assert backend(nodes).inject_everywhere("san_hang", 15, 0) == {"n2": "no response"}
    ((_, kwargs, asked),) = nodes.asked
    assert (kwargs["fault"], kwargs["confirm"], asked) == ("san_hang", "alpha", NAMES)


def test_move_is_pacemakers_and_leaves_nothing():
    nodes = Nodes()
    made = backend(nodes)
    made.inject("n2", "migrate", {"vm": "web1"}, may_end=False)
    made.heal()
    assert [function for function, _, _ in nodes.asked] == [
        "move",
        "clear",
        "heal",
    ]


def test_fencing_is_off_only_with_timers_on_every_node():
    nodes = Nodes({"arm": {"n3": None}})
    assert backend(nodes).stop_all(60) == "n3: no response"
    assert backend(nodes).fencing_off(60) == "n3: no response"
    assert {function for function, _, _ in nodes.asked} == {"arm"}


def test_fencing_comes_back_after_faults_have_ended():
    nodes = Nodes()
    made = backend(nodes)
    made.stop_all(60)
    made.arm(100)
    seconds = {function: kwargs.get("seconds") for function, kwargs, _ in nodes.asked}
    assert seconds["arm"] >= seconds["arm_healing"] + 120


def test_another_node_takes_an_order_that_the_first_cannot():
    nodes = Nodes({"enable_fencing": {"n1": None, "n2": {"error": "not connected"}}})
    assert backend(nodes).resume() == ""
    assert [asked for function, _, asked in nodes.asked if function.endswith("enable_fencing")] == [
        ("n1",),
        ("n2",),
        ("n3",),
    ]


def test_fencing_that_stays_off_is_told_and_its_timers_stay():
    nodes = Nodes({"enable_fencing": dict.fromkeys(NAMES)})
    assert "fencing may still be off" in backend(nodes).resume()
    assert not [function for function, _, _ in nodes.asked if function.endswith("disarm")]


def test_faults_in_force_are_told_with_their_node(monkeypatch):
    cut = {"fault": "cut", "in_force": True}
    gone = {"fault": "fill", "in_force": False}
    monkeypatch.setattr(on_node.faults, "status", lambda _: {"faults": [cut, gone]})
    answers = {"n1": {"result": on_node.in_force(Minion())}, "n2": None, "n3": {"error": "no"}}
    assert backend(Nodes({"in_force": answers})).in_force() == [
        "n1: cut is still active",
        "n3: cannot check its faults: no",
    ]


def test_a_node_heals_although_its_pillar_has_changed(monkeypatch):
    healed = []
    monkeypatch.setattr(on_node.faults, "heal", lambda _, drill: healed.append(drill))
    answer(
        Minion(digest="pillar:1234"), "act", "operations.drills.on_node.heal", {"drill": "friday"}
    )
    assert healed == ["friday"]


# --- records and signals -----------------------------------------------------------------------


def test_record_is_one_private_file_that_reads_back(tmp_path):
    record = DrillRecord(
        "a-1", "a", "x", "alpha", "2026-01-01T00:00:00Z", 0.0, "interrupted", False
    )
    store.write(store.folder_of(str(tmp_path)), record)
    path = tmp_path / "kvmha" / "drills" / "a-1.json"
    assert path.stat().st_mode & 0o777 == 0o600
    assert from_dict(DrillRecord, json.loads(path.read_text())) == record


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGTERM, signal.SIGHUP])
def test_first_signal_ends_and_later_ones_wait_for_healing(number):
    before, messages = signal.getsignal(number), []
    with signals.once(messages.append):
        with pytest.raises(KeyboardInterrupt):
            os.kill(os.getpid(), number)
            signal.sigtimedwait([], 1)
        os.kill(os.getpid(), number)
        signal.sigtimedwait([], 0)
    assert messages == [
        f"{signal.Signals(number).name}: healing is in progress; the command exits afterwards"
    ]
    assert signal.getsignal(number) is before


def test_all_nodes_are_cut_at_one_moment_whenever_they_get_the_order():
    nodes = Nodes()
    backend(nodes).inject_everywhere("isolate", 60, 20)
    ((_, kwargs, _),) = nodes.asked
    moment = Moment(**kwargs["moment"])
    arrivals = (-3600, -19, -11, 5)  # the first node's clock is wrong, and the last node is late
    assert [round(moment.left(moment.time + it)) for it in arrivals] == [20, 19, 11, 0]

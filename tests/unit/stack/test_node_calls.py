"""What the entry for the steps of jobs lets through, in both directions."""

from __future__ import annotations

import json
from collections.abc import Mapping
from dataclasses import replace

import pytest

from kvmha.core import serialize
from kvmha.core.errors import KvmhaError
from kvmha.core.plan import Change, Disruption, Plan
from kvmha.core.runner import Runner
from kvmha.core.unknown import Unknown
from kvmha.operations.vm.console.on_node import consoles
from kvmha.operations.vm.snapshot.on_node import listed
from kvmha.stack import node_calls
from kvmha.stack.pillar import load
from kvmha.stack.vm_power import stop


@pytest.fixture
def here(example):
    return node_calls.NodeContext(Runner(), load(example("lab")), "ha-host1")


def test_a_request_names_its_entry_and_arrives(here):
    assert node_calls.request(stop, ("web1",), force=True) == (
        "kvmha_job.act",
        {
            "name": "stack.vm_power.stop",
            "arguments": {"vms": ["web1"], "force": True},
        },
    )
    _, request = node_calls.request(listed)
    here = replace(here, cluster=replace(here.cluster, vms=()))
    assert node_calls.answer(here, "look", **request) == {"result": {}}


@pytest.mark.parametrize(
    "name",
    [
        "stack.vm_power.stop",  # it acts
        "stack.vm_power.cut_power",  # it is not marked
        "stack.vm_power.pacemaker",
        "operations.nothing.on_node.stop",
        "core.files.read",
        "",
    ],
)
def test_look_reaches_only_what_is_marked_as_looking(here, name):
    with pytest.raises(KvmhaError, match="has no step"):
        node_calls.answer(here, "look", name, {})


@pytest.mark.parametrize("arguments", [{}, {"vms": "web1"}, {"vms": [1]}, {"vms": [], "more": 1}])
def test_arguments_of_another_shape_are_refused(here, arguments):
    with pytest.raises(KvmhaError, match="invalid arguments"):
        node_calls.answer(here, "act", "stack.vm_power.stop", arguments)


@pytest.mark.parametrize("response", [{}, {"result": []}, {"result": {"output": "text"}}])
def test_a_response_of_another_shape_is_unknown(response):
    assert "invalid response" in node_calls.result(consoles, response).reason


@pytest.mark.parametrize(
    ("hint", "value"),
    [
        (Mapping[str, str] | Unknown, Unknown("late")),
        (Mapping[str, str] | Unknown, {"reason": "a fact"}),
        (frozenset[Disruption], frozenset(Disruption)),
        (tuple[Plan, ...], (Plan((Change.between("a", 1, 2, Disruption.RELOAD),)),)),
    ],
)
def test_a_value_arrives_as_it_was_sent(hint, value):
    arrived = serialize.load(hint, json.loads(json.dumps(serialize.to_dict(value))))
    assert repr(arrived) == repr(value)


def test_none_is_neither_a_fact_nor_unknown():
    with pytest.raises(TypeError):
        serialize.load(int | Unknown, None)


def test_an_argument_cannot_be_an_option_of_a_program(here):
    with pytest.raises(KvmhaError, match="begins with a hyphen"):
        node_calls.answer(here, "act", "stack.vm_power.stop", {"vms": ["--all"]})

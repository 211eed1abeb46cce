"""What the entry for the steps of jobs lets through, in both directions."""

from __future__ import annotations

from dataclasses import replace

import pytest

from kvmha.core.errors import KvmhaError
from kvmha.core.runner import Runner
from kvmha.jobs import system_node_calls as node_calls
from kvmha.jobs.system_vm_power import stop
from kvmha.operations.vm_console.system_node import consoles
from kvmha.operations.vm_snapshot.system_node import listed
from kvmha.pillar import load


@pytest.fixture
def here(example):
    return node_calls.NodeContext(Runner(), load(example("lab")), "ha-host1")


def test_a_request_names_its_entry_and_arrives(here):
    assert node_calls.request(stop, ("web1",), force=True) == (
        "kvmha_job.act",
        {
            "name": "jobs.system_vm_power.stop",
            "arguments": {"vms": ["web1"], "force": True},
        },
    )
    _, request = node_calls.request(listed)
    here = replace(here, cluster=replace(here.cluster, vms=()))
    assert node_calls.answer(here, "look", **request) == {"result": {}}


@pytest.mark.parametrize(
    "name",
    [
        "jobs.system_vm_power.stop",  # it acts
        "jobs.system_vm_power.cut_power",  # it is not marked
        "jobs.system_vm_power.pacemaker",
        "operations.nothing.system_node.stop",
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
        node_calls.answer(here, "act", "jobs.system_vm_power.stop", arguments)


@pytest.mark.parametrize("response", [{}, {"result": []}, {"result": {"output": "text"}}])
def test_a_response_of_another_shape_is_unknown(response):
    assert "invalid response" in node_calls.result(consoles, response).reason

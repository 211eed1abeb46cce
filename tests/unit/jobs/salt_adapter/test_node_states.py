"""State runs of several nodes as one result of the orchestration."""

from __future__ import annotations

import pytest

from kvmha.jobs.salt_adapter.node_states import joined
from kvmha.operations.plans import report

KEPT = {"a": {"result": True, "changes": {}, "comment": "", "__id__": "a"}}
CHANGED = {"a": KEPT["a"] | {"changes": {"x": "y"}}}
FAILED = {"a": KEPT["a"] | {"result": False, "comment": "no disk"}}
NODES = ("ha-host1", "ha-host2")


@pytest.mark.parametrize(
    ("second", "result", "changed"),
    [
        (KEPT, True, set()),
        (CHANGED, True, {"ha-host2"}),
        (FAILED, False, {"ha-host2"}),
        ({"a": KEPT["a"] | {"result": "no"}}, False, {"ha-host2"}),
        ({}, False, {"ha-host2"}),
        (["no such file", "nor this"], False, {"ha-host2"}),
    ],
)
def test_one_node_decides_for_all(second, result, changed):
    answers = {"ha-host1": {"ret": KEPT}, "ha-host2": {"ret": second}}
    state = joined(NODES, "packages", answers)
    assert state["result"] is result
    assert set(state["changes"].get("ret", ())) == changed


def test_a_silent_node_fails_the_step_and_is_named_in_the_summary():
    state = joined(NODES, "packages", {"ha-host1": {"ret": FAILED}})
    results = {"kvmha_|-it": state | {"__id__": "Packages are on all nodes"}}
    first, second = report.of_run(results, seconds=1)["failures"]
    assert first == "ha-host1: a: no disk"
    assert second.startswith("ha-host2: packages: its minion does not respond")

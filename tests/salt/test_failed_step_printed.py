"""A step that a node failed without any results, as ``salt-run state.orchestrate`` prints it."""

from __future__ import annotations

import pytest
import salt.output

from kvmha.jobs.salt_adapter.node_states import joined
from tests.salt.conftest import MASTER


@pytest.mark.parametrize(
    ("answers", "cause"),
    [
        ({}, "its minion does not respond"),
        ({"ha-host2": {"ret": ["Rendering SLS failed"]}}, "Rendering SLS failed"),
        ({"ha-host2": {"ret": {"a": 5}}}, "invalid response"),
    ],
)
def test_salt_prints_the_node_the_sls_and_the_cause(make_opts, answers, cause):
    step = joined(["ha-host2"], "kvmha.node.running", answers) | {"__run_num__": 0}
    run = {"master": {"kvmha_|-Nodes run_|-Nodes run_|-states_applied": step}}
    printed = salt.output.out_format(run, "highstate", make_opts(MASTER, {}) | {"color": False})
    assert "ha-host2:" in printed and "ID: kvmha.node.running" in printed
    assert f"Comment: {cause}" in printed
    assert "failed to record the order" not in printed

"""A node plans with the pillar as it is now, in one job, although its minion has an older one."""

from __future__ import annotations

import json

from kvmha.operations.steps.stages import steps
from kvmha.stack.pillar import load
from kvmha.stack.pillar.document import digest
from tests.salt import live


def test_a_plan_sees_the_edit_and_leaves_the_minion_current(salt, example):
    edited = example("lab") | {"corosync": {"token": "17s"}}
    salt.describe(edited, live.beta(), {"kvmha_allow": "resource_restart"})
    try:
        answer = salt.call("ha-host1", "kvmha_observe.plan", digest(edited))
        raw = salt.call("ha-host1", "kvmha_observe.node", digest(edited), light=True)
    finally:
        salt.describe(example("lab"), live.beta())
        salt.run("salt", "ha-host1", "saltutil.refresh_pillar", "wait=True")
    states = [step.state for step in steps(load(edited))]
    corosync = answer["plans"][states.index("corosync.managed")]
    assert "17000" in json.dumps(corosync["changes"])
    assert corosync["allow"] == {"all": "resource_restart"}
    assert "pillar" not in raw["errors"]

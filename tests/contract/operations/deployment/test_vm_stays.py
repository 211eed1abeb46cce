"""A VM that must not move holds up no other, as Pacemaker's scheduler sees it."""

from __future__ import annotations

import pytest

from kvmha.core.errors import Refused
from kvmha.stack.handlers.waiting_vms import staying
from kvmha.stack.pillar import load
from kvmha.stack.resources import apply as resources
from kvmha.stack.resources import desired as resources_desired
from tests.contract.stack.resources.test_removal import Reading
from tests.support.real.simulated import Simulated


def test_it_keeps_its_rules_unless_another_rule_moves_it(example, changed, tmp_path):
    before = changed(example("three_node"), {"unmanaged": "remove"})
    cluster = Simulated(load(before), tmp_path)
    cluster.happens()
    (tmp_path / "cib.xml").write_text(cluster.text)
    runner = Reading(tmp_path / "cib.xml")

    def desired(keys):
        return resources_desired.build(load(changed(before, keys)), "external/sbd")

    away = {"vms[1].prefer": ["ha-host3"], "vms[1].avoid": ["ha-host2"], "vms[0].priority": 7}
    assert "vm-ap1" in resources.plan(runner, desired(away)).placement
    held = resources.plan(runner, staying(runner, desired(away), {"vm-ap1": ""}))
    assert not held.placement and "vm-db1" in held.text() and "vm-ap1" not in held.text()

    together = {"placement.together": [{"vms": ["db1", "ap1"], "strict": True}]}
    with pytest.raises(Refused, match="would move vm-"):
        staying(runner, desired(together), {"vm-ap1": ""})

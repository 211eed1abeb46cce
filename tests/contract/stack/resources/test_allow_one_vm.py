"""What is permitted for one VM, before Pacemaker's scheduler. Cases: tests/cases/allow.

A cluster runs with ``example``, changed as ``before`` says, and gets the pillar ``after``.
``hits`` are all whom that interrupts: permission for these is enough, and for all others it is not.
"""

from __future__ import annotations

import pytest
import yaml

from kvmha.core.errors import Refused
from kvmha.core.runner import Runner
from kvmha.stack.pillar import load
from kvmha.stack.resources import apply as resources
from kvmha.stack.resources import desired as resources_desired
from tests.conftest import ROOT
from tests.support.real.simulated import Simulated

CASES = sorted((ROOT / "tests" / "cases" / "allow").glob("*.yaml"))


@pytest.mark.parametrize("path", CASES, ids=lambda path: path.stem)
def test_case(path, example, changed, tmp_path):
    case = yaml.safe_load(path.read_text())
    before, after = (
        load(changed(example(case["example"]), case.get(key, {}))) for key in ("before", "after")
    )
    cluster = Simulated(before, tmp_path)
    cluster.happens()
    (tmp_path / "cib.xml").write_text(cluster.text)
    desired = resources_desired.build(after, "external/sbd")
    plan = resources.plan(Runner(), desired, str(tmp_path / "cib.xml"))
    plan.refuse_above(permission(case["hits"]))
    for name in case["hits"]:
        with pytest.raises(Refused):
            plan.refuse_above(permission({vm.name for vm in after.vms} - {name}))


def permission(names):
    return dict.fromkeys(names, "resource_restart") | {"all": "reload"}

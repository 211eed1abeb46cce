"""What ha-host1 catches up on at the end of its maintenance."""

from __future__ import annotations

import pytest

from kvmha.core.plan import Change, Plan
from kvmha.stack.host.desired_runtime import FOLDER
from tests.simulated.simulated_world import Minion


@pytest.mark.parametrize("is_deployed", [True, False])
@pytest.mark.parametrize(
    ("function", "address", "sls"),
    [
        ("maintenance__plan_memory", "cib:node/ha-host1/utilization/memory", "memory"),
        ("kvmha_agents__plan", "file:/usr/lib/ocf/resource.d/kvmha/Retry", "configured"),
        ("kvmha_notifications__plan", f"file:{FOLDER}/library", "configured"),
    ],
)
def test_it_gets_what_the_others_have_before_its_standby_ends(  # noqa: PLR0917
    site_with, monkeypatch, function, address, sls, is_deployed
):
    def standin_plan(node, **_):
        is_due = node.host.name == "ha-host1" or not is_deployed
        return Plan((Change.between(address, None, "new"),) * is_due).to_dict()

    site = site_with(out=0)
    monkeypatch.setattr(Minion, function, standin_plan, raising=False)
    outcome = site.type("maintenance ha-host1 end=True confirm=ha-host1")
    assert outcome.status == 0, outcome.problems
    stopped, started = "\n".join(site.cluster.log).split("maintenance.on_node.start")
    calls = started.partition("set_standby")[0] if sls == "memory" else stopped
    assert (f"ha-host1: state.sls mods=kvmha.node.{sls}" in calls) is is_deployed


@pytest.mark.parametrize("is_deployed", [True, False])
def test_it_gets_the_boot_services_that_the_others_have(site_with, monkeypatch, is_deployed):
    def standin(node, **_):
        is_due = node.host.name == "ha-host1" or not is_deployed
        return Plan((Change.between("service:kvmha-boot.install", None, "new"),) * is_due).to_dict()

    site = site_with(out=0)
    for verb in ("plan", "install"):
        monkeypatch.setattr(Minion, f"maintenance__{verb}_services", standin, raising=False)
    assert site.type("maintenance ha-host1 end=True confirm=ha-host1").status == 0
    line = "call ha-host1: operations.host.maintenance.on_node.install_services"
    assert (line in site.cluster.log) is is_deployed

"""Where the real scheduler puts VMs while hosts are sick."""

from __future__ import annotations

import pytest

from kvmha.core.runner import Runner
from kvmha.stack.agents.state import NO_STARTS
from kvmha.stack.host_health.marks import _vms_stick
from kvmha.stack.pacemaker import format_crm_simulate
from kvmha.stack.pillar import load
from kvmha.stack.resources.transition.simulation import simulate, with_down
from tests.conftest import slow
from tests.contract.stack.resources.test_uplink_watch import deployed, moves, vm, with_attribute
from tests.support.real.uplink_hosts import HOSTS, A, B, C


@pytest.fixture
def cib(example):
    return lambda *vms, **more: deployed(
        load(example("lab") | {"vms": list(vms), "validate": {}, **more})
    )


def test_a_failover_avoids_the_sick_host(cib):
    text = with_down(cib(vm("web", A)), A)
    for sick, well in ((B, C), (C, B)):
        assert moves(with_attribute(text, NO_STARTS, sick))["web"] == ("start", well)


@pytest.mark.parametrize("kind", ["apart", slow("together")])
@pytest.mark.parametrize("strict", [True, slow(False)])
def test_nothing_moves_or_stops_even_if_all_hosts_are_sick(cib, kind, strict):
    placement = {kind: [{"vms": ["one", "two", "three"], "strict": strict}]}
    vms = vm("one", A), vm("two", A), vm("three"), vm("free"), vm("off", stopped=True)
    text = cib(*vms, placement=placement)
    for sick in ([A], [B], [C], [A, B], HOSTS):
        planned = simulate(Runner(), with_attribute(text, NO_STARTS, *sick))
        assert not format_crm_simulate.actions(planned), sick


def test_the_score_is_not_used_without_stickiness(cib, tmp_path, monkeypatch):
    text, own = cib(vm("web")), 'name="allow-migrate" value="true"'
    monkeypatch.setenv("CIB_file", str(path := tmp_path / "cib.xml"))
    for old, new, sticks in (
        ('"200"', '"200"', True),
        ('"200"', '"INFINITY"', True),
        ('"200"', '"0"', False),
        ("resource-stickiness", "other", False),
        (own, 'name="resource-stickiness" value="0"', False),
    ):
        path.write_text(text.replace(old, new))
        assert _vms_stick(Runner()) == sticks, new

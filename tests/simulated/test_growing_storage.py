"""A deployment grows a filesystem once, and only when every host sees its larger disk."""

from __future__ import annotations

from dataclasses import asdict, replace

import pytest

from kvmha.stack.storage.growth.desired import FILESYSTEM, Layer
from kvmha.stack.storage.growth.format import Geometry
from tests.simulated import simulated_world
from tests.simulated.simulated_world import Minion

GIB = 1024**3
CHANGE = "filesystem:vmstore:size"


class Lun:
    """A filesystem of 1 GiB on a LUN of ``size``. ``stale`` hosts still see 1 GiB."""

    def __init__(self) -> None:
        self.size, self.used = 2 * GIB, GIB
        self.stale: list[str] = []
        self.stale_in_plan: list[str] = []
        self.grown_by: list[str] = []

    def layer(self, node, stale) -> Layer:
        size = GIB if node.host.name in stale else self.size
        layer = Layer(FILESYSTEM, "vmstore", "/dev/disk/by-id/scsi-lab-vmstore", size)
        return layer.measured(Geometry(self.used, limit=16 * GIB))


@pytest.fixture
def lun(site_with, monkeypatch):
    site_with({}, out=2)  # the sites are deployed before the LUN is enlarged
    lun, report = Lun(), Minion.kvmha_observe__plan

    def grow(node, layer):
        simulated_world._ANSWERS.clear()  # they are kept by a state that lacks the LUN
        lun.used = layer["possible"]
        lun.grown_by.append(node.host.name)

    def plan(node):
        return report(node) | {"layers": [asdict(lun.layer(node, lun.stale_in_plan))]}

    def layers(node):
        return [lun.layer(node, lun.stale)]

    monkeypatch.setattr(Minion, "kvmha_observe__plan", plan)
    monkeypatch.setattr(Minion, "storage_growth__layers", layers, raising=False)
    monkeypatch.setattr(Minion, "storage_growth__grow", grow, raising=False)
    return lun


def printed(site, command: str) -> str:
    outcome = site.type(command)
    assert outcome.status == 0, outcome.problems
    return str(outcome.answer)


def test_the_plan_shows_it_and_one_host_grows_it(site_with, lun):
    site = site_with()
    assert CHANGE in printed(site, "plan") and not lun.grown_by
    assert CHANGE in printed(site, "deploy")
    assert CHANGE not in printed(site, "deploy")
    assert (lun.grown_by, lun.used) == (["ha-host1"], 2 * GIB)


@pytest.mark.parametrize("is_foreseen", [True, False])
def test_it_waits_for_a_host_that_sees_the_old_size(site_with, lun, is_foreseen):
    lun.stale = ["ha-host3"]
    lun.stale_in_plan = lun.stale if is_foreseen else []
    assert "ha-host3 sees 1.0GiB" in printed(site_with(), "deploy") and not lun.grown_by


def test_it_waits_for_a_host_in_maintenance(site_with, lun):
    assert "once ha-host3 can confirm" in printed(site_with({}, out=2), "deploy")
    assert not lun.grown_by


def test_it_stops_at_the_limit_of_the_filesystem(site_with, lun):
    site, lun.size = site_with(), 20 * GIB
    assert "at most 16.0GiB" in printed(site, "deploy") and lun.used == 16 * GIB
    assert CHANGE not in printed(site, "plan")


def test_a_filesystem_that_the_plan_did_not_list_keeps_its_size(site_with, lun, monkeypatch):
    def layers(node):
        return [lun.layer(node, []), replace(Lun().layer(node, []), name="late")]

    monkeypatch.setattr(Minion, "storage_growth__layers", layers)
    output = printed(site_with(), "deploy")
    assert len(lun.grown_by) == 1 and "filesystem late can grow" in output

"""What becomes of a running VM when settings of its migration leave the pillar."""

from __future__ import annotations

import pytest

from kvmha.core.plan import Disruption
from kvmha.pacemaker import desired
from kvmha.pacemaker import system as pacemaker
from kvmha.pacemaker.resources import PARTS
from kvmha.pillar import load
from tests.contract.simulated import Simulated
from tests.contract.test_vm_leaves import Reading

SLOW = {"libvirt.migration": {"bandwidth": 10}}
USER = {"libvirt.migration": {"user": "migrator"}}
WEB1 = "cib:primitive/vm-web1/"


@pytest.fixture
def plan(example, changed, tmp_path):
    """Return a function that plans a part of the way from one pillar to another."""

    def spec(keys):
        return load(changed(example("lab"), {"vms[0].migrate": True} | keys))

    def make(before, after, part="vms"):
        cluster = Simulated(spec(before), tmp_path)
        cluster.happens()
        (tmp_path / "cib.xml").write_text(cluster.text)
        wanted = desired.build(spec(after), "external/sbd", part)
        return pacemaker.plan(Reading(tmp_path / "cib.xml"), wanted)

    return make


def changes(plan):
    own = (change for change in plan.changes if change.address.startswith(WEB1))
    return {change.address.removeprefix(WEB1): change.new for change in own}


def test_a_limit_that_stays_keeps_the_timeout_that_it_needs(plan):
    large = {"vms[0].memory": "8GiB"}
    found = plan(large | SLOW, large)
    assert not found.changes
    assert any("vm-web1 keeps its migration timeout of 2460s" in note for note in found.notes)


@pytest.mark.parametrize(
    ("after", "limit"),
    [({"unmanaged": "remove"}, None), ({"libvirt.migration": {"bandwidth": 100}}, "100")],
)
def test_the_timeout_goes_with_the_limit(plan, after, limit):
    large = {"vms[0].memory": "8GiB"}
    found = changes(plan(large | SLOW, large | after))
    assert found.pop("param/migration_speed") == limit
    assert list(found.values()) == ["300s"]


def test_the_user_goes_with_its_keys(plan):
    found = plan(USER, {})
    assert changes(found) == {"param/migration_user": None}
    assert (found.disruption, found.impact) == (Disruption.NONE, ())


def test_the_user_stays_where_kvmha_does_not_manage_the_keys(plan):
    assert not plan(USER, {"as_found": ["libvirt"]}).changes


@pytest.mark.parametrize("part", PARTS[:-1])
@pytest.mark.parametrize(
    ("before", "after"),
    [
        (USER, USER),
        (USER, {}),
        ({}, {"vms[0].migrate": False}),
        ({"vms[0].monitor": {"serial": {"max_age": "30s"}}}, {}),
    ],
    ids=["user stays", "user goes", "migrate goes", "monitor goes"],
)
def test_an_earlier_part_leaves_the_vms_alone(plan, before, after, part):
    """Only the part ``vms`` can change a parameter without a restart."""
    assert not plan(before, after, part).changes

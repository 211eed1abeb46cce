"""What becomes of a running VM when settings of its migration leave the pillar."""

from __future__ import annotations

import pytest

from kvmha.core.plan import Disruption
from kvmha.core.xml_text import text_of
from kvmha.stack.pacemaker.cib import marks, read, versions
from kvmha.stack.pacemaker.cib.document import KEEP, parse
from kvmha.stack.pillar import load
from kvmha.stack.resources import apply as resources
from kvmha.stack.resources import desired
from kvmha.stack.resources.shorthands import PARTS
from kvmha.upgrades import cib_backups
from tests.contract.stack.resources.test_removal import Reading
from tests.support.real.simulated import Simulated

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
        return resources.plan(Reading(tmp_path / "cib.xml"), wanted)

    return make


def changes(plan):
    own = (change for change in plan.changes if change.address.startswith(WEB1))
    return {change.address.removeprefix(WEB1): change.new for change in own}


@pytest.mark.parametrize(
    ("after", "limit"),
    [({"unmanaged": "remove"}, None), ({"libvirt.migration": {"bandwidth": 100}}, "100")],
)
def test_the_timeout_goes_with_the_limit(plan, after, limit):
    large = {"vms[0].memory": "8GiB"}
    found = changes(plan(large | SLOW, large | after))
    assert found.pop("param/migration_speed") == limit
    assert list(found.values()) == ["570s"]


def test_the_default_reaches_a_running_vm_without_a_restart(plan):
    found = plan({"vms[0].migrate": False}, {"vms[0].migrate": None})
    assert changes(found)["meta/allow-migrate"] == "true"
    assert (found.disruption, found.impact) == (Disruption.NONE, ())


def test_a_backup_from_before_the_default_restarts_nothing(example, changed, tmp_path):
    old, new = (
        Simulated(load(changed(example("lab"), {"vms[0].migrate": value})), tmp_path)
        for value in (False, None)
    )
    new.happens()
    root = parse(new.text)
    current, saved = root.find("configuration"), parse(old.text).find("configuration")
    cib_backups.upgrade(saved, current)
    versions.restore(current, saved)
    assert not versions.diff(parse(new.text).find("configuration"), root.find("configuration"))
    new.text = text_of(root)
    assert not new.happens()


def test_the_agents_record_keeps_only_its_vm_in_place(example, tmp_path):
    def spec(host):
        vms = [{"name": name, "memory": "1GiB", "prefer": [host]} for name in ("a", "ab")]
        kept = {"name": "ha-host1", "attributes": {"kvmha-keep-vm-a": "refused"}}
        return load(example("lab") | {"vms": vms, "cib": {"nodes": [kept]}})

    cluster = Simulated(spec("ha-host2"), tmp_path)
    cluster.happens()
    assert cluster.where == {"vm-a": "ha-host1", "vm-ab": "ha-host2"}
    root = parse(cluster.text)
    assert [wish.id for wish in read.Reading(root).wishes("vm-a", "ha-host1")] == [KEEP]
    assert not list(read.Reading(root).wishes("vm-ab", "ha-host1"))
    assert not marks.marks(root)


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


def test_a_limit_of_the_bandwidth_goes_with_its_key(plan):
    found = plan({"libvirt.migration": {"bandwidth": 40}}, {})
    assert changes(found) == {"param/migration_speed": None}
    assert (found.disruption, found.impact) == (Disruption.NONE, ())

"""VMs leave, by ``state: absent``: as planned for a whole cluster."""

from __future__ import annotations

import pytest

from kvmha.core.allowance import Allowance
from kvmha.core.errors import InvalidInput, KvmhaError, Refused
from kvmha.core.plan import Plan
from kvmha.core.runner import Runner
from kvmha.operations.plans import cluster_plan, preview
from kvmha.operations.plans.cluster_plan import CLUSTER, Part
from kvmha.stack.host import host
from kvmha.stack.pillar import load
from kvmha.stack.resources import apply as resources
from kvmha.stack.resources import desired as resources_desired
from kvmha.stack.resources import removal
from tests.support.real.simulated import Simulated

STRANGER = '<primitive id="web" class="ocf" provider="pacemaker" type="Dummy"/>'
MARK = '<rsc_location id="cli-ban-vm-ap1" rsc="vm-ap1" node="ha-host3" score="-INFINITY"/>'


class Reading(Runner):
    """Reads the CIB from a file, as if Pacemaker ran with it."""

    def __init__(self, path):
        super().__init__()
        self.path = path

    def run(self, argv, **options):
        options["env"] = {"CIB_file": str(self.path)}
        return super().run(argv, **options)


@pytest.fixture
def standing(example, changed, tmp_path):
    """Return a function that gives the plans for a pillar: of the rest, and of ap1's removal."""
    both = {"placement.together": [{"vms": ["db1", "ap1"], "strict": True}]}
    before = changed(example("ap_db"), both | {"vms[2].prefer": ["ha-host2"]})
    cluster = Simulated(load(before), tmp_path)
    cluster.happens()
    text = cluster.text.replace("</resources>", f"{STRANGER}</resources>")
    (tmp_path / "cib.xml").write_text(text.replace("</constraints>", f"{MARK}</constraints>"))

    def plans(**more) -> tuple[Plan, Plan]:
        spec = load(changed(before, {"vms[2].state": "absent"} | more))
        runner, desired = (
            Reading(tmp_path / "cib.xml"),
            resources_desired.build(spec, "external/sbd"),
        )
        vm = removal.former(spec, "ap1")
        return resources.plan(runner, desired), removal.plan_vm(runner, spec, vm, desired).plan

    return plans


@pytest.mark.parametrize("unmanaged", ["report", "remove"])
def test_removal_takes_all_of_one_vm_and_nothing_else(standing, unmanaged):
    rest, gone = standing(unmanaged=unmanaged)
    assert {change.address for change in rest.changes if "ap1" in change.address} == {
        "cib:constraint/colocation-tier-vm-ap2-vm-ap1"  # how others are placed is no part of ap1
    }
    assert not [note for note in rest.notes if "ap1" in note and "kept" in note]
    assert {change.address for change in gone.changes} == {
        "cib:primitive/vm-ap1",
        "cib:primitive/up-ap1",
        "cib:constraint/order-storage-vm-ap1",
        "cib:constraint/colocation-storage-vm-ap1",
        "cib:constraint/order-member-up-ap1",
        "cib:constraint/colocation-member-up-ap1",
        "cib:constraint/location-vm-ap1-prefer-ha-host2",
        "cib:constraint/colocation-together-vm-ap1-vm-db1",
        "cib:constraint/location-vip-ap/rule/expression[location-vip-ap-rule-expression]",
        "cib:constraint/cli-ban-vm-ap1",
    }


def test_removal_stops_the_vm_and_wants_permission_for_that(standing):
    _, gone = standing()
    assert gone.impact == ("ap1 stops (shutdown up to 180 s, then its power is cut)",)
    with pytest.raises(Refused, match=r"allow='{resource_restart: \[ap1\]}'"):
        gone.refuse_above("reload")
    gone.refuse_above({"all": "reload", "ap1": "resource_restart"})


def test_the_plan_has_one_line_for_a_removed_vm(standing):
    plan = cluster_plan.joined([Part({CLUSTER: standing()[1]})], Allowance())
    lines = preview.of_plan(plan, [])["outline"]
    removed = "VM ap1: removed from the cluster; its disks stay  [resource_restart]"
    assert removed in lines["changed"] and removed in lines["refused"]
    assert all("location-vip-ap" in line for line in {*lines["changed"]} - {removed})


def test_a_vm_that_others_need_stays(standing, tmp_path):
    path = tmp_path / "cib.xml"
    order = '<rsc_order id="web-last" first="vm-ap1" then="web"/>'
    path.write_text(path.read_text().replace("</constraints>", f"{order}</constraints>"))
    with pytest.raises(InvalidInput, match="is still needed: cib:constraint/web-last"):
        standing()


def test_a_name_that_nobody_knows_is_refused_with_the_nearest(
    example, changed, tmp_path, monkeypatch
):
    path = tmp_path / "cib.xml"
    cluster = Simulated(load(example("ap_db")), tmp_path)
    path.write_text(cluster.text)
    typo = {"vms[4]": {"name": "db11", "state": "absent"}}
    spec = load(changed(example("ap_db"), typo))
    monkeypatch.setattr(host, "mounts", lambda: {"/srv/vmstore": {"device": "x", "type": "ocfs2"}})
    desired = resources_desired.build(spec, "external/sbd")
    with pytest.raises(KvmhaError, match=r"but was not found.*did you mean 'db1'\?"):
        removal.plan_vm(Reading(path), spec, removal.former(spec, "db11"), desired)
    # The plan of a first deployment cannot see this, and the run must not fail half-way.
    in_a_run = removal.plan_vm(Reading(path), spec, spec.former_vms[0], desired, Allowance())
    assert not in_a_run.plan and "but was not found" in in_a_run.plan.notes[0]


@pytest.fixture
def leaving(example, changed, tmp_path):
    """Return a function that plans the removal of ``a`` from a cluster that runs ``a`` to ``c``."""
    vms = [{"name": name, "memory": "1GiB", "stop_timeout": "10min"} for name in "abc"]
    before = changed(example("three_node"), {"vms": vms, "validate": {}})
    cluster = Simulated(load(before), tmp_path)
    cluster.happens()

    def plan(allow=None, constraint="", **of_a) -> removal.Removal:
        text = cluster.text.replace("</constraints>", f"{constraint}</constraints>")
        (tmp_path / "cib.xml").write_text(text)
        absent = [{"name": "a", "state": "absent", **of_a}, {"name": "b", "state": "absent"}]
        spec = load(before | {"vms": [*absent, vms[2]], "vm_defaults": {"stop_timeout": "1min"}})
        desired, others = (
            resources_desired.build(spec, "external/sbd"),
            allow and Allowance.from_pillar(allow),
        )
        runner = Reading(tmp_path / "cib.xml")
        return removal.plan_vm(runner, spec, spec.former_vms[0], desired, others)

    return plan


def test_absent_vms_leave_together_each_in_its_own_time(leaving):
    plan = leaving("resource_restart", stop_timeout="20s").plan
    assert plan.impact == (
        "a stops (shutdown up to 20 s, then its power is cut)",
        "b stops (shutdown up to 600 s, then its power is cut)",
    )
    assert {change.text() for change in plan.changes if change.new} == {
        "~ cib:primitive/vm-a/param/shutdown_timeout: 600 -> 20",
        "~ cib:primitive/vm-a/op/stop@timeout: 660s -> 80s",
        "! cib:switch: change the VMs without a restart; Pacemaker manages no resource for some "
        "seconds",
    }


@pytest.mark.parametrize(
    ("allow", "constraint"),
    [
        (None, ""),
        ({"resource_restart": ["a"]}, ""),
        ("resource_restart", '<rsc_order id="b-first" first="vm-b" then="vm-c"/>'),
    ],
)
def test_no_other_vm_stops_that_is_not_allowed_to_or_is_needed(leaving, allow, constraint):
    assert [vm.name for vm in leaving(allow, constraint).vms] == ["a"]

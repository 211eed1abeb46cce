"""Planning again during a live migration restarts no VM, by Pacemaker's own scheduler."""

from __future__ import annotations

import runpy
from contextlib import suppress

import pytest

from kvmha.backup import system_restore as restore
from kvmha.backup.system import Here as Backed
from kvmha.core import xml_text
from kvmha.core.errors import Refused, TimedOut
from kvmha.core.plan import Plan
from kvmha.deployment import system_desired_cib, system_targets
from kvmha.jobs.system_node_calls import Here
from kvmha.operations.maintenance import system_standby as standby
from kvmha.operations.rolling_restart import system_node as restart
from kvmha.operations.vm_move import system_node as move
from kvmha.pacemaker import desired
from kvmha.pacemaker import format_crm_simulate as crm_simulate
from kvmha.pacemaker import system as pacemaker
from kvmha.pacemaker import system_simulation as simulation
from kvmha.pacemaker.cib import document as cib
from kvmha.pillar import load
from kvmha.vms import stop_time
from tests.conftest import ROOT
from tests.contract.simulated import Simulated
from tests.contract.test_vm_leaves import Reading

LEAVE = standby.standby(["ha-host1"], "maintenance")
DONE = {"call-id": "999"}
UNDER_WAY = {"call-id": "-1", "rc-code": "193", "op-status": "-1"}  # as Pacemaker 2.1.5 records it


class Node(Reading):
    """A standby stands in for the stop of Pacemaker, at which the run is killed."""

    def run(self, argv, **options):
        if argv[0] != "systemctl":
            return super().run(argv, **options)
        super().run(["crm_attribute", "-N", "ha-host1", "-n", "standby", "-v", "on"])
        raise TimedOut("Pacemaker stops")


@pytest.fixture
def spec(example, changed, tmp_path):
    """Return a function that gives a cluster of three equal hosts and three equal VMs."""

    def make(more=None, **vm):
        pillar = example("lab")
        keys = {f"nodes[{at}].capacity": {"memory": "512MiB", "cpus": 16} for at in range(3)}
        keys["vms"] = [pillar["vms"][0] | {"name": name, "migrate": True} | vm for name in "abc"]
        keys["placement"] = {"strategy": "balanced"} | (more or {})
        keys["storage.filesystems[0].mount"] = str(tmp_path)
        return load(changed(pillar, keys))

    return make


@pytest.fixture
def running(tmp_path, monkeypatch):
    """Return a function that gives ha-host1 with all VMs on it; a wait for a move times out."""

    def settle(_runner, seconds, *_):
        raise TimedOut(f"vm-a still migrates after {seconds:.0f} s")

    def make(cluster):
        simulated = Simulated(cluster, tmp_path)
        simulated.happens(*(f"--op-inject=vm-{name}_start_0@ha-host1=0" for name in "abc"))
        (tmp_path / "cib.xml").write_text(simulated.text)
        for name in "abc":
            (tmp_path / name).mkdir()
        return Here(Node(tmp_path / "cib.xml"), cluster, "ha-host1")

    monkeypatch.setattr(pacemaker, "settle", settle)
    return make


def migrating(text, resource, source, target, result=DONE):
    """Return the CIB ``text`` with a ``migrate_to`` that has this ``result``."""
    root = cib.parse(text)
    path = "status/*[@uname=$node]//lrm_resource[@id=$id]/*[@operation='start']"
    (start,) = root.xpath(path, node=source, id=resource)
    key = f"{resource}_migrate_to_0"
    done = {"id": key, "operation_key": key, "operation": "migrate_to"} | result
    done |= {"migrate_source": source, "migrate_target": target}
    start.addnext(start.makeelement(start.tag, {**start.attrib, **done}))
    return xml_text.text_of(root)


def restarted(runner, plan):
    """Return the VMs of ``plan`` that restart when they migrate while one other has arrived."""
    target = {name: after[0] for name, (_, after) in plan.placement.items() if name[:3] == "vm-"}
    assert len(target) > 1
    found = set()
    for first, host in target.items():
        arrives = ["-i", f"{first}_stop_0@ha-host1=0", "-i", f"{first}_start_0@{host}=0"]
        file = runner.path.with_name("arrived.xml")
        runner.run(["crm_simulate", "-x", str(runner.path), "--save-output", str(file), *arrives])
        for name in target.keys() - {first}:
            text = migrating(file.read_text(), name, "ha-host1", target[name])
            actions = crm_simulate.actions(simulation.simulate(runner, text))
            own = [(action.verb, action.target) for action in actions if action.resource == name]
            found |= {name} if own != [("migrate", target[name])] else set()
    return found


def begin_standby(runner):
    plan = standby.plan(runner, LEAVE)
    with suppress(TimedOut):
        standby.apply(runner, LEAVE, 60, plan.digest)
    return plan


def test_a_standby_even_if_it_is_ended_early(running, spec):
    runner = running(spec()).runner
    plan = begin_standby(runner)
    assert not restarted(runner, plan)
    runner.run(["crm_attribute", "-N", "ha-host1", "-n", "standby", "-D"])
    assert not restarted(runner, plan)


def test_a_deployment_that_changes_placement(running, spec):
    runner, wanted = running(spec()).runner, desired.build(spec(avoid=["ha-host1"]), "external/sbd")
    done, left = pacemaker.apply(runner, wanted)
    assert not restarted(runner, done)
    assert not left
    assert not pacemaker.plan(runner, wanted)
    assert not pacemaker.marks(runner, wanted), "what an interrupted run leaves is no problem"


def test_a_restart_of_the_cluster_services(running, spec, monkeypatch):
    here = running(spec())
    plan = standby.plan(here.runner, LEAVE)
    monkeypatch.setattr(restart, "refuse_reset", lambda _: None)
    with pytest.raises(TimedOut):
        restart.apply(here.runner, here.cluster, Plan(base="ha-host1"), lambda: None)
    assert not restarted(here.runner, plan)


@pytest.fixture
def restoring(running, spec):
    """Return the arguments that restore a CIB which empties ha-host1, and has an old target."""
    here = running(spec())
    before = pacemaker.require_cib(here.runner)
    pacemaker.apply(here.runner, desired.build(spec(avoid=["ha-host1"]), "external/sbd"))
    node = Backed(here.cluster, "ha-host1", "/nowhere")
    saved = xml_text.text_of(node.configuration(pacemaker.require_cib(here.runner)))
    here.runner.path.write_text(before)
    return here.runner, node, {"cib": saved.replace("kvmha-target-vm-a", "kvmha-target-old")}


def test_a_restore_of_the_cib(restoring):
    plan = restore.plan(*restoring)
    with pytest.raises(TimedOut):
        restore.apply(*restoring)
    assert "kvmha-target-old" not in pacemaker.require_cib(restoring[0])
    assert not restarted(restoring[0], plan)
    assert not restore.plan(*restoring), "what an interrupted run leaves is no difference"


def test_a_restore_that_ends_leaves_no_target(restoring, monkeypatch):
    monkeypatch.setattr(pacemaker, "settle", lambda *_: None)
    restore.apply(*restoring)
    assert "kvmha-target-" not in pacemaker.require_cib(restoring[0])
    assert not restore.plan(*restoring)


def test_a_move_that_times_out(running, spec):
    here = running(spec())
    plan = move.plan(here, ("a", "b", "c"), "ha-host2")
    with pytest.raises(TimedOut):
        move.move(here, ("a", "b", "c"), "ha-host2")
    assert not restarted(here.runner, plan)


def test_a_move_to_a_node_in_standby_is_refused_with_that_cause(running, spec):
    here = running(spec())
    here.runner.run(["crm_attribute", "-N", "ha-host2", "-n", "standby", "-v", "on"])
    with pytest.raises(Refused, match="on ha-host2: that node is out of service"):
        move.plan(here, ("a",), "ha-host2")


def test_a_move_keeps_the_target_of_a_vm_that_follows_and_waits_for_it(running, spec):
    here = running(spec({"together": [{"vms": ["a", "b"], "strict": True}]}))
    a = here.vm("a")
    each = (stop_time.of_vm(a) + a.start_timeout) // 1000
    with pytest.raises(TimedOut, match=f"after {2 * each} s"):
        move.move(here, ("a",), "ha-host2")
    root = cib.parse(pacemaker.require_cib(here.runner))
    assert root.xpath("//*[@id='kvmha-target-vm-b']//expression/@value") == ["ha-host2"]


@pytest.fixture
def killed(running, spec):
    """Return ha-host1, and where vm-a is migrating to for a deployment that was killed."""
    here = running(spec())
    done, _ = pacemaker.apply(here.runner, desired.build(spec(avoid=["ha-host1"]), "external/sbd"))
    (target,) = done.placement["vm-a"][1]
    path = here.runner.path
    path.write_text(migrating(path.read_text(), "vm-a", "ha-host1", target, UNDER_WAY))
    return here, target


def test_what_would_divert_a_migrating_vm_is_refused(killed, spec):
    here, target = killed
    (third,) = {"ha-host2", "ha-host3"} - {target}
    before, undone = here.runner.path.read_text(), spec(avoid=[target])
    for change in (
        lambda: move.plan(here, ("a",), third),
        lambda: pacemaker.apply(here.runner, desired.build(undone, "external/sbd")),
        lambda: standby.plan(here.runner, standby.standby([target], "maintenance")),
        lambda: standby.placement_without(here.runner, before, target),
    ):
        with pytest.raises(Refused, match=f"a is still migrating to {target}"):
            change()
    assert here.runner.path.read_text() == before


def test_a_target_that_would_replace_that_of_a_migration_is_refused(running, spec):
    """The migration would go on by itself, but the plan's target would be written over it."""
    runner = running(spec()).runner
    apart = desired.build(spec({"apart": [{"vms": ["a", "b", "c"]}]}), "external/sbd")
    (other,) = {"ha-host2", "ha-host3"} - {*pacemaker.plan(runner, apart).placement["vm-b"][1]}
    runner.path.write_text(migrating(runner.path.read_text(), "vm-b", "ha-host1", other, UNDER_WAY))
    with pytest.raises(Refused, match=f"b is still migrating to {other}"):
        pacemaker.apply(runner, apart)


@pytest.mark.parametrize("settle", [0, 60])
def test_a_highstate_deletes_its_targets_if_it_has_waited(running, spec, monkeypatch, settle):
    runner, wanted = running(spec()).runner, desired.build(spec(avoid=["ha-host1"]), "external/sbd")
    module = runpy.run_path(
        str(ROOT / "_modules/pacemaker.py"), {"__pillar__": {}, "__opts__": {}, "__grains__": {}}
    )
    monkeypatch.setenv("CIB_file", str(runner.path))
    monkeypatch.setattr(system_desired_cib, "startable", lambda *_: (wanted, ()))
    monkeypatch.setattr(pacemaker, "settle", lambda *_, **__: None)
    assert module["apply"](allow="reload", settle=settle)["changes"]
    assert ("kvmha-target-" in runner.path.read_text()) is not bool(settle)


def test_a_deployment_deletes_its_targets_only_when_the_cluster_rests(killed, monkeypatch):
    here, _ = killed
    for pending, is_kept in (("vm-a migrates", True), ("", False)):
        monkeypatch.setattr(pacemaker, "pending", lambda _, text=pending: text)
        system_targets.forget(here)
        assert ("kvmha-target-" in pacemaker.require_cib(here.runner)) is is_kept


def test_what_lets_it_arrive_or_stops_it_is_not_refused(killed):
    here, target = killed
    assert move.plan(here, ("a",), target)
    assert standby.plan(here.runner, LEAVE)
    assert standby.plan(here.runner, standby.stop_all(True))


def test_a_migration_from_a_dead_host_holds_up_nothing(killed):
    here, target = killed
    text = simulation.with_failed(here.runner.path.read_text(), "ha-host1")
    assert standby.placement_without(here.runner, text, target)


def test_the_next_run_keeps_the_targets_and_then_deletes_them(running, spec, monkeypatch):
    runner = running(spec()).runner
    assert begin_standby(runner).placement == begin_standby(runner).placement
    assert "kvmha-target-vm-a" in pacemaker.require_cib(runner)
    runner.path.write_text(simulation.played(runner, pacemaker.require_cib(runner)))
    monkeypatch.setattr(pacemaker, "settle", lambda *_: None)
    begin_standby(runner)
    assert "kvmha-target-" not in pacemaker.require_cib(runner)

"""Planning again during a live migration restarts no VM, by Pacemaker's own scheduler."""

from __future__ import annotations

from dataclasses import replace

import pytest

from kvmha.core import xml_text
from kvmha.core.errors import CommandFailed, Refused
from kvmha.core.plan import Plan
from kvmha.operations.config_backup import restore
from kvmha.operations.config_backup.reading import NodeConfig
from kvmha.operations.vm.move import on_node as move
from kvmha.stack.handlers import restart
from kvmha.stack.node_calls import NodeContext
from kvmha.stack.pacemaker import format_crm_simulate as crm_simulate
from kvmha.stack.pacemaker import pacemaker
from kvmha.stack.pacemaker.cib import document as cib
from kvmha.stack.pillar import load
from kvmha.stack.resources import apply, desired, standby
from kvmha.stack.resources import apply as resources
from kvmha.stack.resources.transition import simulation
from tests.contract.stack.resources.test_removal import Reading
from tests.support.real.simulated import Simulated

LEAVE = standby.standby(["ha-host1"], "maintenance")
DONE = {"call-id": "999"}
UNDER_WAY = {"call-id": "-1", "rc-code": "193", "op-status": "-1"}  # as Pacemaker 2.1.5 records it


class Killed(BaseException):
    """The command's process has ended."""


def kill(line=""):
    raise Killed(line)


class Node(Reading):
    """A command is killed after its first patch, unless ``after_patch`` is replaced."""

    after_patch = staticmethod(kill)

    def run(self, argv, **options):
        assert argv[0] != "systemctl", "the VMs migrate first"
        if argv[0] == "attrd_updater":  # no progress is known
            argv = ["true"]
        done = super().run(argv, **options)
        if "--patch" in argv:
            self.after_patch()
        return done

    def play(self):
        self.path.write_text(simulation.played(self, self.path.read_text()))

    def targets(self):
        path = "//rsc_location[starts-with(@id, 'kvmha-')]"
        found = cib.parse(self.path.read_text()).xpath(path)
        return {item.get("rsc"): item.find("rule/expression").get("value") for item in found}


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
def running(tmp_path):
    """Return a function that gives ha-host1 with all VMs on it."""

    def make(cluster):
        simulated = Simulated(cluster, tmp_path)
        simulated.happens(*(f"--op-inject=vm-{name}_start_0@ha-host1=0" for name in "abc"))
        (tmp_path / "cib.xml").write_text(simulated.text)
        for name in "abc":
            (tmp_path / name).mkdir()
        return NodeContext(Node(tmp_path / "cib.xml"), cluster, "ha-host1")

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
    with pytest.raises(Killed):
        standby.apply(runner, LEAVE, plan.digest)
    return plan


def begin_deployment(runner, wanted):
    plan = resources.plan(runner, wanted)
    with pytest.raises(Killed):
        resources.apply(runner, wanted)
    return plan


def test_a_standby(running, spec):
    runner = running(spec()).runner
    assert not restarted(runner, begin_standby(runner))


def test_a_deployment_that_changes_placement(running, spec):
    runner, wanted = running(spec()).runner, desired.build(spec(avoid=["ha-host1"]), "external/sbd")
    plan = begin_deployment(runner, wanted)
    assert not restarted(runner, plan)
    assert "kvmha-" not in resources.plan(runner, wanted).text()
    assert not apply.marks(runner, wanted), "what an interrupted run leaves is no problem"


def test_a_restart_of_the_cluster_services(running, spec, monkeypatch):
    here = running(spec())
    plan = standby.plan(here.runner, LEAVE)
    monkeypatch.setattr(restart, "refuse_reset", lambda _: None)
    with pytest.raises(Killed):
        restart.apply(here.runner, here.cluster, Plan(base="ha-host1"), lambda: None)
    assert not restarted(here.runner, plan)


@pytest.fixture
def restoring(running, spec):
    """Return the arguments that restore a CIB which empties ha-host1, and has an old target."""
    here = running(spec())
    before = pacemaker.require_cib(here.runner)
    wanted = desired.build(spec(avoid=["ha-host1"]), "external/sbd")
    begin_deployment(here.runner, wanted)
    resources.apply(Reading(here.runner.path), wanted, cib_file=str(here.runner.path))
    node = NodeConfig(here.cluster, "ha-host1", "/nowhere")
    saved = xml_text.text_of(node.configuration(pacemaker.require_cib(here.runner)))
    here.runner.path.write_text(before)
    return here.runner, node, {"cib": saved.replace("kvmha-target-vm-a", "kvmha-target-old")}


def test_a_restore_of_the_cib(restoring):
    plan = restore.plan(*restoring)
    with pytest.raises(Killed):
        restore.apply(*restoring)
    assert "kvmha-target-old" not in pacemaker.require_cib(restoring[0])
    assert not restarted(restoring[0], plan)
    assert "kvmha-" not in restore.plan(*restoring).text(), "its leftovers are no difference"


def test_a_restore_that_ends_leaves_no_target(restoring):
    restoring[0].after_patch = restoring[0].play
    restore.apply(*restoring)
    assert not restoring[0].targets()
    assert not restore.plan(*restoring)


def test_a_move_that_fails_while_a_vm_migrates(running, spec):
    here, vms = running(spec()), ("a", "b", "c")
    plan, path = move.plan(here, vms, "ha-host2"), here.runner.path

    def begin():
        path.write_text(migrating(path.read_text(), "vm-a", "ha-host1", "ha-host2", UNDER_WAY))

    def fail(_line):
        raise CommandFailed(["cibadmin"], None, "")

    here.runner.after_patch = begin
    with pytest.raises(CommandFailed):
        move.move(replace(here, tell=fail), vms, "ha-host2", plan)
    assert here.runner.targets() == {"vm-a": "ha-host2"}  # the others do not begin


def test_a_move_to_a_node_in_standby_is_refused_with_that_cause(running, spec):
    here = running(spec())
    here.runner.run(["crm_attribute", "-N", "ha-host2", "-n", "standby", "-v", "on"])
    with pytest.raises(Refused, match="on ha-host2: that node is out of service"):
        move.plan(here, ("a",), "ha-host2")


def test_a_move_keeps_the_target_of_a_vm_that_follows_and_waits_for_it(running, spec):
    here = running(spec({"together": [{"vms": ["a", "b"], "strict": True}]}))
    plan, seen = move.plan(here, ("a",), "ha-host2"), []
    here.runner.after_patch = lambda: (seen.append(here.runner.targets()), here.runner.play())
    assert "b runs on ha-host2" in move.move(here, ("a",), "ha-host2", plan).notes
    assert seen == [{"vm-a": "ha-host2", "vm-b": "ha-host2"}, {}]


@pytest.fixture
def killed(running, spec):
    """Return ha-host1, and where vm-a is migrating to for a deployment that was killed."""
    here = running(spec())
    plan = begin_deployment(here.runner, desired.build(spec(avoid=["ha-host1"]), "external/sbd"))
    (target,) = plan.placement["vm-a"][1]
    path = here.runner.path
    path.write_text(migrating(path.read_text(), "vm-a", "ha-host1", target, UNDER_WAY))
    return here, target


def test_what_would_divert_a_migrating_vm_waits_and_says_so(killed, spec, monkeypatch):
    here, target = killed
    (third,) = {"ha-host2", "ha-host3"} - {target}
    before, undone = (
        here.runner.path.read_text(),
        desired.build(spec(avoid=[target]), "external/sbd"),
    )
    monkeypatch.setattr(restart, "refuse_reset", lambda _: None)
    for change in (
        lambda: move.move(replace(here, tell=kill), ("a",), third, Plan()),
        lambda: resources.apply(here.runner, undone, on_progress=kill),
        lambda: standby.apply(here.runner, standby.standby([target], "maintenance"), None, kill),
        lambda: restart.apply(here.runner, here.cluster, Plan(base=target), kill, kill),
    ):
        with pytest.raises(Killed, match=f"waiting: a is migrating from ha-host1 to {target}"):
            change()
    assert here.runner.path.read_text() == before


def test_a_deployment_deletes_its_targets_and_reports_no_forecast(running, spec):
    runner, wanted = running(spec()).runner, desired.build(spec(avoid=["ha-host1"]), "external/sbd")
    runner.after_patch = runner.play
    done, left = resources.apply(runner, wanted, allow="reload")
    assert not (left or runner.targets() or resources.plan(runner, wanted))
    assert "a runs on" in done.text() and "migrat" not in done.text()


def test_what_lets_it_arrive_or_stops_it_is_not_refused(killed):
    here, target = killed
    assert move.plan(here, ("a",), target)
    assert standby.plan(here.runner, LEAVE)
    assert standby.plan(here.runner, standby.stop_all(True))


def test_a_migration_from_a_dead_host_holds_up_nothing(killed, spec):
    runner, wanted = killed[0].runner, desired.build(spec(priority=7), "external/sbd")
    root = cib.parse(simulation.with_failed(runner.path.read_text(), "ha-host1"))
    root.set("dc-uuid", root.find("status/*[@uname='ha-host2']").get("id"))
    runner.path.write_text(xml_text.text_of(root))
    runner.after_patch = runner.play
    assert resources.apply(runner, wanted, on_progress=pytest.fail)[0]


def test_the_next_run_deletes_the_targets_of_a_killed_one(running, spec):
    runner = running(spec()).runner
    begin_standby(runner)
    assert runner.targets()
    runner.play()
    runner.after_patch = runner.play
    standby.apply(runner, LEAVE)
    assert not runner.targets()


def test_the_targets_of_a_killed_run_hide_no_move_from_a_preview(running, spec):
    runner = running(spec()).runner
    begin_standby(runner)
    runner.play()

    def wish(root):
        back = {"id": "back", "rsc": "vm-a", "node": "ha-host1", "score": "9999"}
        root.find("configuration/constraints").append(root.makeelement("rsc_location", back))

    proposal = simulation.propose(runner, runner.path.read_text(), wish)
    assert [(move.resource, move.target) for move in proposal.moves] == [("vm-a", "ha-host1")]

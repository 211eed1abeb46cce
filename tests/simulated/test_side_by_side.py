"""Commands for different VMs at once: they all end well, also after kills, unless they compete."""

from __future__ import annotations

import itertools
import time
from datetime import datetime

import pytest

from kvmha.core import xml_text
from kvmha.core.errors import KvmhaError
from kvmha.jobs import attendant, lock
from kvmha.jobs.attendant import Attendant
from kvmha.jobs.deployed import last_document
from kvmha.jobs.scope import Scope
from kvmha.operations.deployment.single_vms.scope import entries
from kvmha.stack.pacemaker.cib import document as cib
from kvmha.stack.pacemaker.cib import merge, room, settings
from kvmha.stack.pillar import load
from kvmha.stack.resources import desired
from kvmha.stack.resources.transition import steering
from kvmha.stack.vm_power import primitive
from tests.conftest import slow
from tests.simulated import simulated_world
from tests.simulated.side_by_side import together
from tests.simulated.simulated_vm_deployments import own_copy
from tests.simulated.simulated_world import Killed, Minion

CLUSTER = {
    "vm_defaults": {"type": "qemu", "memory": "32MiB", "migrate": False},
    "vm_backups": {"directory": "/mnt/nas"},
    **{
        f"vms[{number}]": {"name": name, "disks": [{"file": "disk0.raw", "size": "1MiB"}]}
        for number, name in enumerate(("saved", "up", "down", "again"), 2)
    },
}
CREATE, CHANGE = "create_vm new1 disk=1MiB", "set_vm app1 disk=1MiB,2MiB tags=prod"
FROM_IMAGE = "create_vm big disk=1GiB image=/srv/vmstore/images/leap.qcow2"
DELETE = "delete_vm app2 confirm=app2 allow=data_loss"
TEN = (
    CREATE,
    "create_vm new2 disk=1MiB",
    CHANGE,
    DELETE,
    "snapshot_vm web1 before",
    "backup_vm saved",
    "stop_vm up confirm=up",
    "start_vm down",
    "restart_vm again confirm=again",
    "move_vm db1 to=TARGET",
)
MOST_STEPS = 7  # of any of them
RUNNING = {"new1", "new2", "app1", "web1", "saved", "down", "again", "db1"}


def succeeds(site, *commands):
    for command in commands:
        outcome = site.type(command)
        assert (outcome.status, outcome.problems) == (0, []), command
    return outcome.answer


def deployed_with(site_with, changes, *commands):
    site = site_with(changes)
    site.program = "salt-run"
    succeeds(site, "deploy", *commands)
    return site


@pytest.fixture(scope="module")
def deployed(site_with):
    creations = ("create_vm app1 disk=1MiB", "create_vm app2 disk=1MiB")
    site = deployed_with(site_with, CLUSTER, *creations, "stop_vm down confirm=down")
    site.cluster.stopped.clear()
    return site


@pytest.fixture
def site(deployed):
    return deployed.copy()


def hosts(site):
    return {vm: name for name, host in site.cluster.hosts.items() for vm in host.domains}


def ten(site):
    target = min(site.cluster.hosts.keys() - {hosts(site)["db1"]})
    return [command.replace("TARGET", target) for command in TEN], target


def assert_all_agree(site):
    """The pillar, the master's record, the hosts' timers and the cluster have the same VMs."""
    wanted = entries(site.world().rendered()["kvmha"])
    assert entries(last_document(site.folder, site.keys).document) == wanted
    assert [entries(own_copy(host)) for host in site.cluster.hosts.values()] == [wanted] * 3
    assert {path.split("/")[3] for path in site.cluster.files if "/srv/" in path} == {*wanted}
    assert not succeeds(site, f"plan name={','.join(wanted)}")["changes"]
    assert "kvmha-stop-" not in site.cluster.cib


def assert_ten_are_done(site, target):
    assert hosts(site).keys() == RUNNING and hosts(site)["db1"] == target
    assert {*site.cluster.stopped} == {"app2", "up", "again"}
    assert site.cluster.files.count("/srv/vmstore/web1/.snapshots/before") == 1
    assert entries(site.world().rendered()["kvmha"])["app1"]["tags"] == ["prod"]
    assert_all_agree(site)


@pytest.mark.parametrize("seed", [1, slow(2)])
def test_ten_commands_at_once_all_succeed(site, seed):
    commands, target = ten(site)
    done = together(site, commands, seed)
    assert done.problems == {}
    assert_ten_are_done(site, target)
    assert site.cluster.stopped.count("again") == 1
    assert len(list(itertools.groupby(done.callers))) > len(TEN), "they ran one after the other"
    assert max(done.steps.values()) <= MOST_STEPS


@pytest.mark.parametrize("step", [it if it == 2 else slow(it) for it in range(1, MOST_STEPS + 1)])
def test_each_of_ten_is_killed_after_a_step_and_continued(site, step):
    commands, target = ten(site)
    first = together(site, commands, seed=step, kill_after=step)
    assert first.problems == {}
    killed = [command for command in commands if command not in first.outcomes]
    assert together(site, killed, seed=step).problems == {}
    assert_ten_are_done(site, target)


@pytest.mark.parametrize("command", [CREATE, slow(FROM_IMAGE), slow(CHANGE), slow(DELETE)])
def test_a_killed_deployment_holds_up_no_other_vm(deployed, command):
    whole = deployed.copy()
    world = whole.world()
    whole.type(command, world)
    for step in range(1, len(world.steps) + 1):
        site = deployed.copy()
        with pytest.raises(Killed):
            site.type(command, site.world(kill_after=step))
        succeeds(site, "create_vm new2 disk=1MiB test=True", "create_vm new2 disk=1MiB", command)
        assert hosts(site).keys() == {*hosts(whole), "new2"}
        assert site.cluster.stopped == whole.cluster.stopped
        assert_all_agree(site)


def during_the_copy(site, meanwhile):
    """Return the outcome of FROM_IMAGE, with ``meanwhile`` called just before the node copies."""
    world = site.world()
    real = world.cmd

    def cmd(minions, function, kwargs):
        scopes = [held.ticket.scope for held in lock._held.values()]
        if function == "kvmha_job.act" and scopes[0].copies:
            meanwhile(scopes[0])
        return real(minions, function, kwargs)

    world.cmd = cmd
    return site.type(FROM_IMAGE, world)


def test_the_copy_of_a_large_image_holds_up_only_other_copies(site):
    scopes = []
    assert during_the_copy(site, scopes.append).problems == []
    (held,) = scopes
    assert not held.excludes(Scope(("new1",), starts=True, rearranges=True))
    assert held.excludes(Scope(("new1",), copies=True)) and held.excludes(Scope(("big",)))
    assert "big" in hosts(site)
    assert_all_agree(site)


def test_a_vm_that_is_edited_during_its_copy_is_not_deployed(site):
    path = site.folder / "vms/big.yaml"
    outcome = during_the_copy(site, lambda _: path.write_text(f"{path.read_text()}vcpus: 2\n"))
    assert "big: changed in the pillar" in outcome.problems[0] and "big" not in hosts(site)


def test_creations_from_large_images_run_beside_other_commands(site):
    commands = [FROM_IMAGE, FROM_IMAGE.replace("big", "huge"), CREATE, CHANGE, DELETE]
    assert together(site, commands, seed=1).problems == {}
    assert {"big", "huge", "new1"} <= hosts(site).keys()
    assert_all_agree(site)


def test_a_command_for_the_cluster_runs_alone_between_commands_for_vms(site):
    whole = "network_work confirm=alpha"
    others = [CREATE, "snapshot_vm web1 before", "stop_vm up confirm=up", "start_vm down"]
    done = together(site, [whole, *others], seed=3)
    assert done.problems == {}
    assert [command for command, _ in itertools.groupby(done.callers)].count(whole) == 1
    assert whole not in (done.callers[0], done.callers[-1]), "choose another seed"


def test_a_question_survives_the_deployment_of_another_vm(site):
    questions = []

    def answer(question):
        questions.append(question)
        with attendant.present(Attendant()):
            succeeds(site, CREATE)
        return "app2"

    with attendant.present(Attendant(answer)):
        succeeds(site, "delete_vm app2")
    assert len(questions) == 1 and "app2" not in hosts(site) and "new1" in hosts(site)
    assert_all_agree(site)


def test_a_command_goes_on_when_the_file_of_another_vm_changes(site):
    world, path = site.world(), site.folder / "vms/app1.yaml"
    real = world.cmd

    def cmd(*call):
        path.write_text(f"{path.read_text().partition('vcpus')[0]}vcpus: 2\n")
        return real(*call)

    world.cmd = cmd
    assert site.type("snapshot_vm web1 before", world).problems == []


def test_a_restart_does_not_wait_past_its_window(site_with, monkeypatch):
    site = site_with()
    hour = datetime.fromtimestamp(site.world().now()).hour
    monkeypatch.setattr(lock, "_await_turn", lambda master, *_: master.world.pause(4 * 3600))
    outcome = site.type(f"restart_vm db1 confirm=db1 window={hour:02}:00-{(hour + 3) % 24:02}:00")
    assert "no longer fits into the window" in outcome.problems[0] and not site.cluster.stopped


def test_a_job_locks_the_other_vms_that_it_stops(site_with, monkeypatch):
    tiers = [{"name": "db"}, {"name": "web", "after": "db"}]
    site, locked = site_with({"tiers": tiers, "vms[0].tier": "web", "vms[1].tier": "db"}), []
    real = Minion.run

    def run(node, argv, *args, **kwargs):
        if "--patch" in argv:
            locked.extend(held.ticket.scope.vms for held in lock._held.values())
        return real(node, argv, *args, **kwargs)

    monkeypatch.setattr(Minion, "run", run)
    succeeds(site, "restart_vm db1 confirm=db1,web1")
    assert {*locked} == {("db1", "web1")}


@pytest.mark.parametrize(
    ("killed", "waits"),
    [
        ("snapshot_vm web1 first", True),
        ("snapshot_vm db1 first", False),
        ("network_work confirm=alpha", True),
    ],
)
def test_the_step_of_a_killed_command_holds_up_only_those_it_excludes(
    site, monkeypatch, killed, waits
):
    with pytest.raises(Killed):
        site.type(killed, _killed_in_call(site))
    real, until = Minion.kvmha_observe__node, site.cluster.time + 100

    def observe(node, **kwargs):
        is_busy = node.cluster.time < until
        return real(node, **kwargs) | {"busy": ["kvmha_job.act"] if is_busy else []}

    monkeypatch.setattr(Minion, "kvmha_observe__node", observe)
    monkeypatch.setitem(vars(simulated_world), "_ANSWERS", _Forgetful())
    succeeds(site, "snapshot_vm web1 second")
    assert (site.cluster.time >= until) == waits


def _killed_in_call(site):
    """Return a world whose master is killed while the nodes work on its first changing call."""
    world = site.world()
    real = world.cmd

    def cmd(minions, function, kwargs):
        if function == "kvmha_job.act":
            raise Killed
        return real(minions, function, kwargs)

    world.cmd = cmd
    return world


class _Forgetful(dict):
    """Has the nodes answer each question anew."""

    def __contains__(self, _key):
        return False


# Competition. Each host has memory for one big VM, and for some small ones.

TIGHT = {
    "vm_defaults": {"type": "qemu", "memory": "480MiB", "migrate": False},
    "vm_backups": {"directory": "/mnt/nas"},
}
MAC = "settings='{memory: 32MiB, interfaces: [{bridge: br0, mac: \"52:54:00:00:00:07\"}]}'"


@pytest.fixture(scope="module")
def tight(site_with, changed):
    """Return a cluster with memory for one more big VM."""
    site = deployed_with(site_with, TIGHT)
    edit_cib(site, lambda root: [room.record(it, 900) for it in root.find("configuration/nodes")])
    site.document = changed(site.document, {"placement.strategy": "utilization"})
    wanted = desired.build(load(site.document), "external/sbd")
    site.cluster.cib = merge.edit(site.cluster.cib, wanted)[0]
    succeeds(site, "deploy", "create_vm big1 disk=1MiB", "create_vm big2 disk=1MiB")
    return site


def test_of_ten_that_compete_one_wins_each_thing(tight, monkeypatch):
    site, real = tight.copy(), Minion.libvirt_domain__plan

    def plan_files(node, vm, *args, **kwargs):
        if "fat" in vm and any("fat" in it and vm not in it for it in node.cluster.files):
            raise KvmhaError("the filesystem is full")
        return real(node, vm, *args, **kwargs)

    monkeypatch.setattr(Minion, "libvirt_domain__plan", plan_files)
    rivals = {
        "there would be no memory": [f"create_vm mem{it} disk=1MiB" for it in "123"],
        "52:54:00:00:00:07": [f"create_vm mac{it} disk=1MiB {MAC}" for it in "12"],
        "already has a VM": [f"create_vm twin disk={it}MiB memory=32MiB" for it in "123"],
        "is full": [f"create_vm fat{it} disk=1MiB memory=32MiB" for it in "12"],
    }
    done = together(site, [*itertools.chain(*rivals.values())], seed=4)
    for reason, commands in rivals.items():
        lost = [done.problems[it] for it in commands if it in done.problems]
        assert len(lost) == len(commands) - 1 and all(reason in it for it in lost), lost
    assert len(hosts(site)) == len(hosts(tight)) + len(rivals) and not site.cluster.stopped
    assert_all_agree(site)


@pytest.fixture(scope="module")
def full(tight):
    """Return a cluster in which the stopped ``big1`` and ``big2`` have memory for only one."""
    site = tight.copy()
    succeeds(site, "stop_vm big1,big2 confirm=big1,big2")
    succeeds(site, "create_vm big3 disk=1MiB", "create_vm big4 disk=1MiB")
    return site


def edit_cib(site, change):
    """Change the CIB as another command does; Pacemaker has yet to react."""
    change(root := cib.parse(site.cluster.cib))
    site.cluster.cib = xml_text.text_of(root)


@pytest.mark.parametrize(("first", "second"), [("big1", "big2"), ("big2", "big1")])
def test_a_vm_that_is_about_to_start_keeps_its_memory(full, first, second):
    site = full.copy()
    edit_cib(site, lambda root: settings.unmark_stopped(primitive(root, first)))
    before = site.cluster.cib
    for command in (f"start_vm {second}", "create_vm a disk=1MiB", "create_vm z disk=1MiB"):
        assert site.type(command).status == 1, command
    assert site.cluster.cib == before


def test_a_vm_that_restarts_keeps_its_memory(full):
    site = full.copy()
    succeeds(site, "start_vm big1")
    edit_cib(site, lambda root: steering.keep_stopped(root, "vm-big1", time.time() + 3600))
    site.cluster.settle()
    assert "big1" not in hosts(site)
    assert "another VM is starting or restarting" in site.type("start_vm big2").problems[0]


def test_two_starts_that_have_both_planned_do_not_both_write(full):
    site = full.copy()
    done = together(site, ["start_vm big1", "start_vm big2"], seed=1)
    assert [*done.steps.values()] == [1, 1], "both must get past their plans"
    ((loser, reason),) = done.problems.items()
    assert "would not start" in reason or "not both fit" in reason
    succeeds(site, "stop_vm big3 confirm=big3")
    assert loser.split()[1] not in hosts(site), "a refused start must not follow later"


def test_a_restart_does_not_count_the_stop_of_another_command(site):
    edit_cib(site, lambda root: settings.mark_stopped(primitive(root, "up")))
    edit_cib(site, lambda root: steering.send(root, {"vm-down": "ha-host1"}, time.time() + 3600))
    succeeds(site, "restart_vm again confirm=again")
    assert steering.leftovers(cib.parse(site.cluster.cib), "vm-down")

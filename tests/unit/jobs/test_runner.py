"""Each job on the runner, to its end: what it shows, asks of the nodes, and reports."""

from __future__ import annotations

import copy
import time
from contextlib import nullcontext
from types import SimpleNamespace

import pytest

from kvmha.core import fingerprint
from kvmha.core.errors import KvmhaError, Refused
from kvmha.core.plan import Action, Change, Disruption, Plan
from kvmha.jobs.salt_adapter.master import Master
from kvmha.jobs.salt_adapter.world import SaltWorld
from kvmha.operations.cluster.shutdown import on_master as shutdown
from kvmha.operations.config_backup import on_master as backups
from kvmha.operations.host.maintenance import on_master as maintenance
from kvmha.operations.host.patch import on_master as patch
from kvmha.operations.host.removal import on_master as removal
from kvmha.operations.plans.survey import answer_of
from kvmha.operations.steps import surveying
from kvmha.operations.steps.former_nodes import Departure
from kvmha.operations.steps.stages import steps
from kvmha.operations.steps.state_runs import run_states
from kvmha.operations.vm.deletion import on_master as deletion
from kvmha.operations.vm.restart import on_master as vm_restart
from kvmha.stack.pacemaker.cib.marks import REASONS
from kvmha.stack.pillar import load
from tests.support.seen import NAMES
from tests.support.standin_minions import StandinMinions

HOST = "ha-host3"
STANDBY = Change(Action.CREATE, f"cib:node/{HOST}/attribute/standby", None, "true")
ACTS = {"set_standby", "stop_all", "hold", "start", "stop_pacemaker", "update", "reboot"}
ACTS |= {"restart", "delete_files"}


class Nodes(StandinMinions):
    """Healthy nodes that leave and join as they are told. ``done`` are the calls that change."""

    def __init__(self, healthy, facts, spec) -> None:
        self.healthy, self.facts, self.spec = healthy, facts, spec
        self.held: set[str] = set()
        self.dead: set[str] = set()
        self.reasons: dict[str, str] = {}
        self.seen: dict[str, object] = {}  # what the members report in addition
        self.standby = Plan((STANDBY,))
        self.files = {"old1", "old2"}
        self.done: list[str] = []
        self.failing, self.waited = "", 0

    def start(self, minions, function, kwargs, _tell):
        """Stand in for a Salt job. Each poll without a reply counts as a second of waiting."""
        due = [{name: reply} for name, reply in self.cmd(minions, function, kwargs).items()]

        def poll():
            self.waited += not due
            return due.pop(0) if due else {}

        return nullcontext(SimpleNamespace(minions=minions, poll=poll, inquire=list))

    def node(self, name):
        if name in self.held:
            return {"answered": True, "held": True}
        members = [other for other in NAMES if other not in self.held | self.dead]
        marks = [{"code": REASONS[why], "about": host} for host, why in self.reasons.items() if why]
        flags = {mark["about"]: ["standby"] for mark in marks}
        now = {"members": members, "online": members, "marks": marks, "flags": flags}
        now["offline"] = [] if self.seen == fencing("pending") else sorted(self.held | self.dead)
        return copy.deepcopy(self.healthy[name]) | now | self.seen

    def answer(self, name, function, asked):
        if function == "survey":
            plans = [Plan().to_dict() for _ in steps(self.spec)]
            known = {"code": fingerprint.fingerprint(), "in_use": [], "plans": plans}
            known |= {"node": self.node(name) | {"name": name}, "is_able": name == NAMES[0]}
            return answer_of(steps(self.spec), self.facts[name] | known)
        if function in ACTS:
            words = [function, name, *(["delay"] if asked.get("delay") else []), asked.get("vm")]
            self.done.append(" ".join(filter(None, words)))
            if self.done[-1] == self.failing:
                raise KvmhaError("it broke")
            self.change(name, function, asked)
        return self.plan(name, function, asked)

    def change(self, name, function, asked):
        if function == "hold":
            self.held.add(name)
        elif function == "start":
            self.held.discard(name)
        elif function == "set_standby":
            self.reasons[asked["hosts"][0]] = asked["reason"]
        elif function == "delete_files":
            self.files.remove(asked["vm"])

    def plan(self, name, function, asked):
        loss, vm = Disruption.DATA_LOSS, asked.get("vm", "")
        file = Change(Action.DELETE, f"file:/{vm}", "1MiB", None, loss, (vm,))
        update = Change(Action.UPDATE, "package:openssl", "1", "2")
        restart = Plan((Change(Action.RUN, "vm:web1", None, "restart"),))
        return {
            **dict.fromkeys(("plan_standby", "set_standby"), self.standby),
            **dict.fromkeys(("plan_restart", "restart"), restart),
            **dict.fromkeys(("hold", "start", "stop_pacemaker")),
            "plan_turns": dict.fromkeys(asked.get("hosts", ()), Plan()),
            "plan_updates": Plan((update,) if name != "ha-host1" else ()),
            "update": {"packages": 1, "needs_reboot": True},
            "reboot": "old",
            "boot_id": "new",
            "former_ids": {"ha-host4": "4"},
            "plan_deletion": Plan((file,) if vm in self.files else ()),
        }.get(function, Plan())


@pytest.fixture
def nodes(healthy, facts, example):
    return Nodes(healthy, facts, load(example("lab")))


@pytest.fixture
def master(nodes, make_master, example, monkeypatch):
    """Return a function that makes the master for one command; a wait that is needed fails."""

    def take(*_args, **_options):
        nodes.done.append("backup")
        return {"backup": "", "problems": []}

    def wait(_master, missing, **_options):
        assert not missing()

    monkeypatch.setattr(backups, "take", take)
    monkeypatch.setattr(Master, "sync", lambda *_: None)
    monkeypatch.setattr(Master, "wait", wait)
    monkeypatch.setattr(SaltWorld, "clock", lambda _: nodes.waited)

    def make():
        made = make_master(nodes, {"kvmha": example("lab")})
        monkeypatch.setattr(SaltWorld, "start", nodes.start)
        return made

    return make


def fencing(status, target=HOST):
    return {"fencing_history": [{"target": target, "action": "reboot", "status": status}]}


JOBS = {
    "maintenance": (
        lambda master, **more: maintenance.apply(master, HOST, **more),
        HOST,
        ["backup", "set_standby ha-host1", f"hold {HOST}"],
    ),
    "stop": (
        shutdown.stop,
        "alpha",
        [
            *("backup", "stop_all ha-host1"),
            *(f"{verb} {name}" for verb in ("stop_pacemaker", "hold") for name in NAMES),
        ],
    ),
    "patch": (
        patch.apply,
        "alpha",
        [
            "backup",
            *(
                line
                for name in NAMES[1:]
                for line in (
                    "set_standby ha-host1",
                    *(f"{verb} {name}" for verb in ("hold", "update", "reboot", "start")),
                    "set_standby ha-host1",
                )
            ),
        ],
    ),
    "restart_vm": (
        lambda master, **more: vm_restart.apply(master, ["web1"], **more),
        "web1",
        ["restart ha-host1 web1"],
    ),
}


@pytest.mark.parametrize("name", JOBS)
def test_a_job_acts_only_when_confirmed_and_then_does_its_preview(master, nodes, name):
    job, confirm, calls = JOBS[name]
    shown = job(master(), test=True)
    assert shown["notes"][-1] == f"to proceed, add confirm={confirm}"
    with pytest.raises(Refused, match=f"confirm={confirm}"):
        job(master(), confirm="other")
    assert shown["changes"] and not nodes.done
    assert job(master(), confirm=confirm)["changes"] == shown["changes"]
    assert nodes.done == calls


def test_a_failed_step_ends_the_job_and_the_same_command_continues_there(master, nodes):
    nodes.failing = "update ha-host2"
    with pytest.raises(KvmhaError, match=r"it broke\nstopped at ha-host2.*\n.*repeat the command"):
        patch.apply(master(), confirm="alpha")
    assert nodes.done[-1] == nodes.failing
    nodes.failing = ""
    patch.apply(master(), confirm="alpha")
    assert not nodes.held and not any(nodes.reasons.values())


def test_a_window_is_waited_for_before_anything_changes(master, nodes, monkeypatch):
    monkeypatch.setattr(SaltWorld, "pause", lambda _, left: nodes.done.append(round(left / 3600)))
    hour = time.localtime(time.time() + 5.5 * 3600).tm_hour
    window = f"{hour}:00-{(hour + 2) % 24}:00"
    vm_restart.apply(master(), ["web1"], window=window, confirm="web1")
    assert 3 <= nodes.done[0] <= 7 and nodes.done[1:] == ["restart ha-host1 web1"]


def test_a_preview_that_needs_permission_is_whole_and_ends_with_the_command(master, nodes):
    restart = STANDBY.hitting("web1", Disruption.RESOURCE_RESTART)
    nodes.standby = Plan((restart,), impact=("web1 restarts on ha-host2",))
    with pytest.raises(Refused) as refusal:
        maintenance.apply(master(), HOST, test=True)
    *lines, last = str(refusal.value).splitlines()
    whole = maintenance.apply(master(), HOST, allow="resource_restart", test=True)
    assert lines == Plan.from_dict(whole).text().splitlines()[:-1] and len(lines) == 3
    assert f"maintenance {HOST} confirm={HOST} allow='{{resource_restart: [web1]}}'" in last
    with pytest.raises(Refused, match="needs permission"):
        maintenance.apply(master(), HOST, confirm=HOST)
    assert not nodes.done


def test_the_disks_of_several_vms_are_deleted_though_the_first_run_fails(master, nodes):
    vms, consent = ["old1", "old2"], {"confirm": "old1,old2", "allow": "data_loss"}
    command = "delete_disks old1,old2 confirm=old1,old2 allow='{data_loss: [old1, old2]}'"
    assert deletion.apply(master(), vms, test=True)["notes"][-1].endswith(command)
    with pytest.raises(Refused, match="needs permission"):
        deletion.apply(master(), vms, confirm="old1,old2", allow={"data_loss": ["old1"]})
    with pytest.raises(Refused, match="no VM odl2"):
        deletion.apply(master(), ["old1", "odl2"], confirm="old1,odl2", allow="data_loss")
    assert not nodes.done
    nodes.failing = "delete_files ha-host1 old2"
    with pytest.raises(KvmhaError, match="it broke"):
        deletion.apply(master(), vms, **consent)
    nodes.failing = ""
    deletion.apply(master(), vms, **consent)
    assert not nodes.files and not deletion.apply(master(), vms, **consent)["changes"]


@pytest.mark.parametrize(
    ("seen", "delay"),
    [
        ({}, ""),
        (fencing("success"), ""),
        (fencing("pending", "ha-host2"), ""),
        (fencing("pending"), " delay"),
        ({"flags": {HOST: ["unclean"]}}, " delay"),
        ({"online": NAMES}, " delay"),
        ({"dc": ""}, " delay"),
    ],
)
def test_a_host_returns_without_delay_unless_it_may_be_being_fenced(
    master, nodes, monkeypatch, seen, delay
):
    maintenance.apply(master(), HOST, confirm=HOST)
    monkeypatch.setattr(Master, "wait", lambda _master, missing, **_: missing())
    nodes.seen = seen
    maintenance.apply(master(), HOST, end=True, confirm=HOST)
    assert nodes.done[-2:] == [f"start {HOST}{delay}", "set_standby ha-host1"]


def test_a_stopped_cluster_starts_without_delay(master, nodes):
    nodes.held = set(NAMES)
    shutdown.start(master(), confirm="alpha")
    assert nodes.done == [*(f"start {name}" for name in NAMES), "stop_all ha-host1"]


def observe(master, **more):
    pillar, cluster = master.cluster(None)
    return surveying.observe(master, cluster, pillar, **more).answers


@pytest.mark.parametrize("was_node", [False, True])
def test_nodes_are_told_if_the_cluster_has_never_run(master, nodes, monkeypatch, was_node):
    for name in NAMES:
        nodes.facts[name]["was_node"] = was_node and name == HOST
    observe(one := master())
    told = []
    monkeypatch.setattr(nodes, "cmd", lambda *call: told.append(call[2]["pillar"]) or {})
    run_states(one, NAMES, "kvmha.node.running")
    assert told[0]["kvmha_planned"].get("new", False) is not was_node


@pytest.mark.parametrize(
    ("seen", "reason", "seconds"),
    [(fencing("success"), "", 5), ({}, "maintenance", 0), (fencing("pending"), "", 40)],
)
def test_a_plan_waits_only_for_a_host_whose_fate_is_open(master, nodes, seen, reason, seconds):
    nodes.dead, nodes.seen, nodes.reasons = {HOST}, seen, {HOST: reason}
    assert HOST not in observe(master()) and nodes.waited == seconds


def test_a_fenced_host_that_is_up_again_is_planned(master, nodes):
    nodes.held, nodes.seen = {HOST}, fencing("success")
    assert observe(master())[HOST]


@pytest.mark.parametrize(("seen", "seconds"), [(fencing("success", "ha-host4"), 7), ({}, 40)])
def test_the_removal_of_a_fenced_host_does_not_wait_for_it(
    master, nodes, monkeypatch, seen, seconds
):
    monkeypatch.setattr(removal, "former_minions", lambda *_: ["host4.example.com"])
    nodes.dead, nodes.seen, one = {"host4.example.com"}, seen, master()
    assert removal.apply(one, expect=removal.plan(one)["digest"])["changes"]
    assert nodes.waited == seconds and not removal.plan(one)["changes"]


def test_the_stop_does_not_wait_for_a_fenced_host(master, nodes):
    nodes.dead, nodes.seen = {HOST}, fencing("success")
    notes = shutdown.stop(master(), allow="cluster_stop")["notes"]
    assert nodes.held == set(NAMES) - {HOST} and notes[0].startswith(f"{HOST} is down")
    assert nodes.waited == 0


def test_the_stop_is_refused_until_the_fencing_has_ended(master, nodes):
    nodes.dead, nodes.seen = {HOST}, fencing("pending")
    with pytest.raises(Refused, match=f"{HOST} does not respond"):
        shutdown.stop(master(), confirm="alpha")
    assert nodes.waited and not nodes.done


@pytest.mark.parametrize(
    ("unread", "job"),
    [
        ("multipath", lambda master: maintenance.apply(master, HOST, test=True)),
        ("libvirt", lambda master: deletion.apply(master, ["old1"], test=True)),
        ("pacemaker", removal.plan),
    ],
)
def test_an_unknown_aspect_is_not_taken_for_an_empty_one(master, nodes, monkeypatch, unread, job):
    monkeypatch.setattr(removal, "former_minions", lambda *_: ["ha-host4"])
    nodes.seen = {"errors": {unread: "too slow"}}
    with pytest.raises(Refused, match=f"cannot check {unread}: too slow"):
        job(master())


def test_a_former_node_with_an_earlier_release_gets_the_modules(master, nodes, monkeypatch):
    synced, answer = [], nodes.answer

    def outdated(name, step, asked):
        if step != "plan_departure":
            return answer(name, step, asked)
        if name not in synced:
            raise KvmhaError("kvmha_job.look has no such step")
        return Departure(Plan((Change(Action.RUN, "leave", None, "leave"),), name), "", (), {})

    monkeypatch.setattr(nodes, "answer", outdated)
    monkeypatch.setattr(Master, "sync_minions", lambda _, minions: synced.extend(minions))
    monkeypatch.setattr(removal, "former_minions", lambda *_: ["ha-host4"])
    assert removal.plan(master())["changes"][0]["address"] == "leave"

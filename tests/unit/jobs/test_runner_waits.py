"""A job that waits: for a task on its VM, for the user's answer, and for its window."""

from __future__ import annotations

from dataclasses import replace
from datetime import datetime
from functools import partial

import pytest

from kvmha.core.errors import KvmhaError, Refused
from kvmha.core.plan import Action, Change, Disruption, Plan
from kvmha.core.runner import Runner
from kvmha.jobs import attendant, busy_vms, lock
from kvmha.jobs.attendant import Attendant
from kvmha.jobs.runner import JobStep, Work, run
from kvmha.jobs.salt_adapter.master import Master
from kvmha.jobs.salt_adapter.world import SaltWorld
from kvmha.jobs.salt_run import with_current_pillar
from kvmha.jobs.scope import CLUSTER, Scope
from kvmha.operations.vm.rename import on_master as rename
from kvmha.operations.vm.snapshot import on_node
from kvmha.stack.history import caller
from kvmha.stack.history.caller import Caller, started_by
from kvmha.stack.node_calls import NodeContext
from kvmha.stack.pillar import load
from kvmha.stack.vms.files.tasks.lock import vm_lock
from kvmha.stack.vms.files.tasks.record import busy
from tests.support.standin_minions import StandinMinions

HOST, WEB1 = "ha-host1", Scope(("web1",), rearranges=True)
RESTORE, MERGE = "a restore on ha-host2", "a merge on ha-host1"
NOON = datetime(2027, 1, 8, 12).timestamp()
LIMIT = 15 * 60
TODO = Plan(
    (Change(Action.RUN, "vm:web1", None, "restart", Disruption.RESOURCE_RESTART, ("web1",)),)
)


class Site(StandinMinions):
    """Nodes with a virtual clock. ``tasks`` lock web1 in turn, each until its time."""

    def __init__(self, healthy, make_master, pillar) -> None:
        self.healthy, self.master = healthy, partial(make_master, self, {"kvmha": pillar})
        self.tasks: dict[str, float] = {}
        self.time, self.plans, self.is_seen, self.is_readable = 0.0, 0, True, True
        self.done: list[float] = []
        self.lines: list[str] = []
        self.meanwhile = lambda: None

    def node(self, name):
        return self.healthy[name]

    def answer(self, _name, step, asked):
        task = next((job for job, end in self.tasks.items() if self.time < end), "")
        if step == "holders":
            if not self.is_readable:
                raise KvmhaError("the filesystem does not respond")
            return {vm: started_by(task, "alice") for vm in asked["vms"] if task and vm == "web1"}
        self.plans += step == "plan_create"
        if task and (self.is_seen or step == "create"):
            raise busy("web1", task, "alice")
        if step == "create":
            assert lock._held
            self.done.append(self.time)
        return Plan() if step == "plan_rename" else TODO

    def pause(self, seconds):
        assert not lock._held, "a job that waits holds up others"
        self.time += seconds
        self.meanwhile()

    def run(self, master=None, *, scope=WEB1, test=False, asks="", is_task=False, **more):
        def plan(job):
            todo = job.ask(HOST, on_node.plan_create, "web1", "one")
            step = JobStep(todo, partial(job.ask, HOST, on_node.create, "web1", "one", ""))
            return Work([step], confirm=asks, seconds=55 * 60, is_task=is_task)

        master = master or self.master()
        return run(master, "the job", plan, confirm="", test=test, scope=scope, **more)

    def run_as_command(self, **more):
        """Return how often the pillar was loaded."""
        loaded = []

        def new_master():
            loaded.append(self.master())
            return loaded[-1]

        with_current_pillar(self.master().opts, new_master, partial(self.run, **more))
        return len(loaded)


@pytest.fixture
def site(healthy, make_master, example, monkeypatch):
    made = Site(healthy, make_master, example("lab"))
    monkeypatch.setattr(SaltWorld, "clock", lambda _: made.time)
    monkeypatch.setattr(SaltWorld, "now", lambda _: NOON + made.time)
    monkeypatch.setattr(SaltWorld, "pause", lambda _, seconds: made.pause(seconds))
    monkeypatch.setattr(Master, "progress", lambda _, text: made.lines.append(text))
    return made


@pytest.fixture
def create_vm(tmp_path):
    """Return a function that writes the file of a VM, as another command does."""
    (folder := tmp_path / "kvmha/alpha/vms").mkdir(parents=True)
    return lambda: (folder / "new1.yaml").exists() or (folder / "new1.yaml").touch()


def test_a_job_waits_for_each_task_names_it_and_plans_again(site):
    site.tasks = {RESTORE: 20, MERGE: 40}
    assert site.run()["changes"]
    assert (site.done, site.plans) == ([40], 3)
    assert [line for line in site.lines if "waiting" in line] == [
        f"waiting for web1, which is busy with {task}, started by alice" for task in site.tasks
    ]


def test_a_node_finds_the_locks_of_the_named_vms_on_all_filesystems(example, tmp_path, monkeypatch):
    spec, folder = load(example("lab")), f"{tmp_path}/new1"
    filesystems = [
        replace(spec.storage.filesystems[0], mount=f"{tmp_path}{it}") for it in ("/a", "")
    ]
    spec = replace(spec, storage=replace(spec.storage, filesystems=tuple(filesystems)))
    here = NodeContext(Runner(), spec, HOST)
    monkeypatch.setattr(caller, "current", lambda: Caller("alice", ""))
    with vm_lock(folder, RESTORE), vm_lock(f"{tmp_path}/other", MERGE):
        found = busy_vms.holders(here, ("web1", "new1", f"../{tmp_path.name}/other"))
    assert found == {"new1": f"{RESTORE}, started by alice"}
    assert not busy_vms.holders(here, ("new1",))


def test_a_rename_waits_for_a_task_under_the_former_name(site, make_master, example, changed):
    pillar = changed(example("lab"), {"vms[0].name": "www1", "vms[0].former_names": ["web1"]})
    site.tasks = {RESTORE: 20}
    rename.apply(make_master(site, {"kvmha": pillar}), "www1")
    assert site.time == 20


def test_a_job_for_the_cluster_does_not_wait_for_the_vms_that_it_stops(site):
    def answer(_question):
        site.tasks = {RESTORE: 20}
        return "y"

    with attendant.present(Attendant(answer)), pytest.raises(KvmhaError, match="web1 is busy"):
        site.run(scope=CLUSTER, asks="web1")


def test_all_waits_for_tasks_share_one_limit(site):
    site.tasks = {RESTORE: LIMIT - 20, MERGE: LIMIT + 20}
    with pytest.raises(KvmhaError, match=f"web1 is busy with {MERGE}.*kvmha.cancel web1"):
        site.run()
    assert site.time == LIMIT and not site.done


@pytest.mark.parametrize("scope", [WEB1, Scope(("db1",))])
def test_a_job_that_finds_no_task_on_its_vms_plans_only_once_more(site, scope):
    site.tasks, site.is_readable = {RESTORE: 60}, scope != WEB1
    with pytest.raises(KvmhaError, match="web1 is busy"):
        site.run(scope=scope)
    assert (site.time, site.plans) == (0, 2)


def test_a_job_that_may_run_beside_a_task_does_not_wait_after_another_refusal(site):
    def plan(_job):
        raise Refused("Pacemaker would not stop web1 now")

    site.tasks = {RESTORE: 20}
    with pytest.raises(Refused, match="would not stop"):
        run(site.master(), "the stop", plan, confirm="", test=False, scope=WEB1)
    assert site.time == 0


@pytest.mark.parametrize("case", ["preview", "0s", "cluster", "within cluster"])
def test_jobs_that_do_not_wait_for_a_task(site, make_master, example, case):
    site.tasks, master = {RESTORE: 20}, site.master()
    if case == "0s":
        master = make_master(site, {"kvmha": example("lab") | {"deadlines": {"queue": "0s"}}})
    if case == "within cluster":
        lock.acquire(master, master.cluster(None)[1], "an acceptance test")
    scope = CLUSTER if case == "cluster" else WEB1
    with pytest.raises(KvmhaError, match="web1 is busy"):
        site.run(master, scope=scope, test=case == "preview")
    assert (site.time, site.plans) == (0, 1) and "waiting" not in str(site.lines)


@pytest.mark.parametrize("is_seen", [True, False])
def test_after_a_task_a_command_has_the_current_pillar(site, create_vm, is_seen):
    """A task that the plan has not seen refuses the first step."""
    site.tasks, site.is_seen, site.meanwhile = {RESTORE: 20}, is_seen, create_vm
    assert site.run_as_command() == 2
    assert (site.done, site.plans) == ([20], 2)


def test_the_tasks_for_several_vms_are_not_repeated_for_a_busy_one(site):
    site.tasks, site.is_seen = {RESTORE: 20}, False
    with pytest.raises(KvmhaError, match="web1 is busy"):
        site.run(scope=Scope(("db1", "web1")), is_task=True)
    assert site.plans == 1


def test_a_command_that_begins_again_after_the_answer_does_not_ask_again(site, create_vm):
    questions = []

    def answer(question):
        questions.append(question)
        create_vm()
        return "y"

    with attendant.present(Attendant(answer)):
        assert site.run_as_command(asks="web1") == 2
    assert len(questions) == len(site.done) == 1


@pytest.mark.parametrize(("minutes", "fits"), [(4, True), (7, False)])
def test_a_job_does_not_wait_past_its_window(site, minutes, fits):
    """The work needs all but five minutes of the window, at whose start a task begins."""
    end = 3600 + minutes * 60
    site.meanwhile = lambda: site.tasks.update({RESTORE: end})
    if fits:
        site.run(window="13:00-14:00")
    else:
        with pytest.raises(Refused, match="the job no longer fits into the window 13:00-14:00"):
            site.run(window="13:00-14:00")
    assert site.done == ([end] if fits else [])

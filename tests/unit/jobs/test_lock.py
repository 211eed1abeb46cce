"""The queue of commands, between real processes."""

from __future__ import annotations

import multiprocessing
import os
import signal
from dataclasses import replace
from datetime import timedelta

import pytest

from kvmha.core.errors import Refused
from kvmha.jobs import lock, progress
from kvmha.jobs.scope import CLUSTER, Scope
from kvmha.stack.pillar import load

PROCESSES = multiprocessing.get_context("fork")
WEB1, DB1 = Scope(("web1",)), Scope(("db1",))
PATIENCE = 300


@pytest.fixture
def master(make_master):
    made = make_master(None, {})
    return replace(made, opts={**made.opts, "quiet": False})


@pytest.fixture
def impatient(spec):
    return replace(spec, deadlines=replace(spec.deadlines, queue=timedelta()))


class Command:
    """A process that locks a scope, tells what it prints, and calls what it is sent."""

    def __init__(self, master, spec, job, scope):
        self.pipe, theirs = PROCESSES.Pipe()

        def run():
            progress.say = lambda text, _seconds: theirs.send(text)
            lock.acquire(master, spec, job, scope)
            theirs.send("runs")
            while True:
                theirs.send(theirs.recv()())

        self.process = PROCESSES.Process(target=run)
        self.process.start()

    def line(self):
        assert self.pipe.poll(PATIENCE)
        return self.pipe.recv()

    def call(self, function):
        self.pipe.send(function)
        return self.line()

    def kill(self):
        self.process.kill()
        self.process.join()


@pytest.fixture
def start(master, spec):
    """Return a function that starts a command, whose first line must begin with ``first``."""
    started = []

    def command(job, scope, first="runs"):
        started.append(Command(master, spec, job, scope))
        assert started[-1].line().startswith(first)
        return started[-1]

    yield command
    for it in started:
        it.kill()


@pytest.mark.parametrize(
    ("one", "other", "excludes"),
    [
        (WEB1, DB1, False),
        (WEB1, Scope(("db1", "web1")), True),
        (Scope(), CLUSTER, True),
        (replace(WEB1, starts=True), replace(DB1, starts=True), False),
        (replace(WEB1, starts=True), replace(DB1, rearranges=True), True),
        (replace(WEB1, rearranges=True), replace(DB1, rearranges=True), True),
        (WEB1, replace(DB1, rearranges=True), False),
    ],
)
def test_which_scopes_exclude_each_other(one, other, excludes):
    assert (one.excludes(other), other.excludes(one)) == (excludes, excludes)


def test_a_command_says_for_whom_it_waits_and_runs_when_that_is_killed(start):
    first = start("a snapshot of web1", WEB1)
    start("the backup of db1", DB1)
    second = start("the stop of web1", WEB1, "waiting for a snapshot of web1 since ")
    first.kill()
    assert second.line() == "runs"


def test_the_wait_for_a_holder_that_hangs_has_a_limit(master, impatient, start, example, changed):
    holder = start("a deployment", CLUSTER)
    os.kill(holder.process.pid, signal.SIGSTOP)
    who = rf"busy with a deployment since .* \(PID {holder.process.pid}\); nothing was changed"
    with pytest.raises(Refused, match=who):
        lock.acquire(master, impatient, "a drill")
    assert lock.holder(master, impatient).startswith("a deployment")
    lock.acquire(master, load(changed(example("lab"), {"cluster.name": "beta"})), "a drill")
    holder.kill()
    assert not lock.holder(master, impatient)
    lock.acquire(master, impatient, "a drill")
    lock.acquire(master, impatient, "a part of it", WEB1)
    assert lock.covers(CLUSTER)


def test_a_command_for_the_cluster_is_not_overtaken(start):
    first = start("a snapshot of web1", WEB1)
    whole = start("a deployment", CLUSTER, "waiting for a snapshot of web1")
    later = start("the backup of db1", DB1, "waiting for a deployment")
    first.call(lock.release)
    assert whole.line() == "runs" and not later.pipe.poll()
    whole.call(lock.release)
    assert later.line() == "runs"


def test_a_command_that_is_killed_in_the_queue_holds_up_nobody(start):
    start("a snapshot of web1", WEB1)
    whole = start("a deployment", CLUSTER, "waiting")
    later = start("the backup of db1", DB1, "waiting for a deployment")
    whole.kill()
    assert later.line() == "runs"


def test_a_deployment_makes_way_and_keeps_its_vm(start):
    first = start("the deployment of web1", replace(WEB1, rearranges=True))
    other = start("the deployment of db1", replace(DB1, rearranges=True), "waiting")
    first.call(lock.keep_only_vms)
    assert other.line() == "runs"
    start("the stop of web1", WEB1, "waiting for the deployment of web1")


def test_two_that_need_each_others_vm_do_not_wait_in_a_circle(master, spec):
    both, barrier = Scope(("db1", "web1")), PROCESSES.Barrier(2)

    def widen(own):
        lock.acquire(master, spec, "a restart", own)
        barrier.wait(PATIENCE)
        lock.acquire(master, spec, "a restart", both)

    assert _exit_codes(widen, [WEB1, DB1]) == [0, 0]


def test_ten_processes_never_overlap_where_they_must_not(master, spec, tmp_path):
    """Each adds to the counters of its scope in two steps, so an overlap loses a count."""
    scopes = [WEB1, DB1, Scope(("db1", "web1")), CLUSTER, WEB1] * 2
    for name in ("web1", "db1", "shared"):
        (tmp_path / name).write_text("")

    def add(name):
        text = (tmp_path / name).read_text()
        os.sched_yield()
        (tmp_path / name).write_text(f"{text}x")

    def count(scope):
        for _ in range(3):
            lock.acquire(master, spec, "a count", scope)
            for name in scope.vms or ("web1", "db1"):
                add(name)
            with lock.rewriting(master, spec):
                add("shared")
            lock.release()

    assert _exit_codes(count, scopes) == [0] * 10
    counts = [len((tmp_path / name).read_text()) for name in ("web1", "db1", "shared")]
    assert counts == [24, 18, 30]
    lock.acquire(master, spec, "the last")
    assert len(list(tmp_path.glob("kvmha/alpha.queue/*"))) == 1


def _exit_codes(function, arguments):
    processes = [PROCESSES.Process(target=function, args=(it,)) for it in arguments]
    for process in processes:
        process.start()
    for process in processes:
        process.join(PATIENCE)
        process.kill()
    return [process.exitcode for process in processes]

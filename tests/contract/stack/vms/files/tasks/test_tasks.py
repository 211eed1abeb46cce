"""Tasks with real locks, forks and programs. A loop stands in for the work."""

from __future__ import annotations

import multiprocessing
import os
import signal
import sys
import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager, nullcontext
from pathlib import Path

import pytest

from kvmha.core import runner
from kvmha.core.errors import CommandFailed, KvmhaError, Refused, TimedOut
from kvmha.core.runner import Runner
from kvmha.core.wait import eventually
from kvmha.operations.vm.snapshot import on_node as vm_snapshot
from kvmha.operations.vm.tasks import on_node as node
from kvmha.stack import node_calls
from kvmha.stack.node_calls import at_work
from kvmha.stack.pillar import load
from kvmha.stack.vms.files.tasks import lock, tasks
from kvmha.stack.vms.files.tasks.child import in_child
from kvmha.stack.vms.files.tasks.record import BACKUP, IMPORT, MERGE, PROOF, RESTORE

pytestmark = pytest.mark.filterwarnings("ignore:.*fork")


@contextmanager
def working(folder, kind, host="a", *, is_critical=False):
    """Yield the future of a task, which lasts until it is cancelled or the block ends."""
    begun, over = threading.Event(), threading.Event()

    def work():
        with (
            tasks.running(str(folder), kind, host, print) as task,
            task.not_cancelled() if is_critical else nullcontext(),
        ):
            while not over.wait(0.02):
                task.advance("copying vda", 2, 5)
                begun.set()

    with ThreadPoolExecutor() as pool:
        future = pool.submit(work)
        future.add_done_callback(lambda _: begun.set())
        begun.wait()
        try:
            yield future
        finally:
            over.set()


@pytest.fixture(autouse=True)
def _hurried(tmp_path, monkeypatch):
    monkeypatch.setattr(tasks, "_LEAVING", tmp_path / "leaving")
    monkeypatch.setattr(tasks, "_CHECK_SECONDS", 0)
    monkeypatch.setattr(lock, "_WAIT_SECONDS", 0.05)


@pytest.fixture
def here(example, changed, tmp_path, monkeypatch):
    """Return a node without guests, on which ``tmp_path`` stands in for the cluster filesystem."""
    monkeypatch.setattr("kvmha.stack.host.host.mounts", lambda: {str(tmp_path): {}})
    monkeypatch.setattr(node.Libvirt, "domains", lambda _: {})
    spec = load(changed(example("lab"), {"storage.filesystems[0].mount": str(tmp_path)}))
    return node_calls.NodeContext(Runner(), spec, "a")


def states(folder):
    return {(it.vm, it.kind): it.state for it in tasks.listed(str(folder))}


def test_a_backup_gives_way_to_a_restore_but_not_to_a_proof(tmp_path):
    folder = tmp_path / "db1"
    with working(folder, BACKUP) as backup:
        with working(folder, PROOF) as proof:
            assert "db1 is busy with a backup on a" in str(proof.exception(0))
        with working(folder, RESTORE, "b"):
            assert "cancelled for a restore on b" in str(backup.exception(60))
            lock.ask_to_end(str(folder), "by a job that came too late", "a backup on a")
            with pytest.raises(Refused, match=r"kvmha\.cancel db1"), lock.vm_lock(str(folder), "x"):
                pass
    assert states(tmp_path) == {("db1", BACKUP): "cancelled", ("db1", RESTORE): "done"}


def test_one_of_two_restores_is_listed_and_cancelled_from_another_node(here, tmp_path):
    with working(tmp_path / "new1", RESTORE, "b"), working(tmp_path / "new2", RESTORE, "b"):
        first, _ = node.listed(here, str(tmp_path))
        assert (first.stage, first.percent) == ("copying vda", 40)
        entry, request = node_calls.request(node.cancel, str(tmp_path), first)
        answer = node_calls.answer(here, entry.partition(".")[2], **request)
        assert answer == {"result": "the restore of new1 was cancelled by kvmha.cancel"}
        assert list(states(tmp_path).values()) == ["cancelled", "running"]


def test_a_killed_task_is_interrupted_and_old_records_go(tmp_path):
    def die():
        with tasks.running(f"{tmp_path}/db1", MERGE, "a", print, "one"):
            os.kill(os.getpid(), signal.SIGKILL)

    process = multiprocessing.get_context("fork").Process(target=die)
    process.start()
    process.join()
    with working(tmp_path / "db1", BACKUP):
        _, merge = tasks.listed(str(tmp_path))
    assert merge.state == "interrupted" and "delete_snapshot db1 one confirm=db1" in merge.outcome
    os.utime(tmp_path / ".tasks/db1@merge.json", (0, 0))
    with working(tmp_path / "db3", PROOF):
        assert list(states(tmp_path)) == [("db1", BACKUP), ("db3", PROOF)]


def test_a_node_is_vacated_of_an_import_only_by_force(here, tmp_path):
    with working(tmp_path / "web1", PROOF), working(tmp_path / "new", IMPORT, is_critical=True):
        lock.ask_to_end(f"{tmp_path}/new", "in vain")
        with pytest.raises(Refused, match="new is busy with an import on a"):
            node.vacate(here, "for a maintenance")
        assert set(states(tmp_path).values()) == {"running"}
        node.vacate(here, "for a stop", force=True)
        assert set(states(tmp_path).values()) == {"cancelled"}
    with working(tmp_path / "web1", BACKUP) as backup, working(tmp_path / "db1", RESTORE):
        assert "just been cancelled for a stop" in str(backup.exception(0))
    assert states(tmp_path)["db1", RESTORE] == "done"


def test_no_job_waits_for_a_task_and_one_without_progress_is_notified(here, monkeypatch):
    def standin_merge(machine, _name):
        for done in (1, 2, 3, 3):
            posted.append(done)
            machine.task.advance("merging vda", done, 5)

    posted = []
    monkeypatch.setattr(tasks, "STALL_SECONDS", 0)
    monkeypatch.setattr(vm_snapshot.Machine, "stored", print)
    monkeypatch.setattr(vm_snapshot.snapshots, "delete", standin_merge)
    monkeypatch.setattr(
        "kvmha.stack.notifications.outbox.post", lambda *message: posted.extend(message)
    )
    entry, request = node_calls.request(vm_snapshot.delete, "web1", "one")
    jobs = [{"fun": entry}, {"fun": "state.sls"}]
    assert at_work({"saltutil.is_running": lambda _: jobs}) == ["state.sls"]
    with pytest.raises(TimedOut):
        node_calls.answer(here, "task", **request)
    text = "The merge of web1 has failed: merging vda has made no progress for 0 s"
    assert posted == [1, 2, 3, 3, "task_failed", text]


def test_the_fork_of_a_thread_returns_errors_and_takes_its_programs_along(tmp_path):
    script = f"exec 3>{tmp_path}/.db1.lock; flock 3; exec sleep 100"

    def end_when_begun():
        if lock.holder(f"{tmp_path}/db1"):
            raise KvmhaError("enough")

    with ThreadPoolExecutor() as pool:
        failed = pool.submit(in_child, lambda _: Runner().run(["false"]), tmp_path).exception()
    assert isinstance(failed, CommandFailed) and failed.returncode == 1
    with pytest.raises(KvmhaError, match="enough"):
        in_child(lambda _: Runner().run(["sh", "-c", script]), tmp_path, on_tick=end_when_begun)
    eventually(lambda: lock.holder(f"{tmp_path}/db1"), timeout=30, interval=0.05)


def writer(size, times):
    """Return a silent program whose child writes ``size`` bytes every 50 ms."""
    loop = f"for _ in range({times}): null.write(bytes({size})); time.sleep(.05)"
    script = f"import time; null = open('/dev/null', 'wb', 0)\n{loop}"
    return ["sh", "-c", '"$@"; true', "sh", sys.executable, "-Sc", script]


@pytest.mark.slow
def test_the_io_of_a_child_is_progress_but_that_of_a_timer_is_not():
    Runner().follow(writer(65536, 120), lambda _: None, timeout=4)
    with pytest.raises(CommandFailed, match=r"after 0\.5 s"):
        Runner().follow(writer(8, 600)[4:], lambda _: None, timeout=0.5)


def test_without_io_accounting_the_time_on_a_cpu_is_progress(tmp_path, monkeypatch):
    monkeypatch.setattr(runner, "_PROC", tmp_path)
    (tmp_path / "4711").mkdir()
    (tmp_path / "4711/stat").write_text(Path("/proc/self/stat").read_text())
    assert runner._traffic(4711) > 0 == runner._traffic(4712)

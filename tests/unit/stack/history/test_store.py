"""The history on real files: damage, full disks, killed processes, its size, and its selection."""

from __future__ import annotations

import errno
import fcntl
import multiprocessing
import socket
import time
from dataclasses import replace

import pytest

from kvmha.core import files, records
from kvmha.core.errors import KvmhaError, Refused
from kvmha.core.runner import Runner
from kvmha.model.notifications import Notifications
from kvmha.stack.history import caller
from kvmha.stack.history.entry import Entry
from kvmha.stack.history.query import Query
from kvmha.stack.history.recording import harmless, on_host
from kvmha.stack.history.store import Batch, Store
from kvmha.stack.notifications.desired import SETTINGS, Settings
from kvmha.stack.notifications.format_message import Message
from kvmha.stack.notifications.node_history import MESSAGES, read
from kvmha.stack.vms.files.tasks import lock, tasks
from kvmha.unattended.command.main import main
from kvmha.unattended.watcher.keeper import Keeper
from tests.conftest import ROOT

NOW, DAY = time.time(), 86_400


def event(text, days=0.0, vm="web1", kind="vm_failed", **more):
    return Entry(text, NOW - days * DAY, "h1", kind, text, (vm,), **more)


def texts(store, *vms):
    return [it.text for it in Query(vms).select(*store.by_log())]


def keep(root):
    settings = Settings("alpha", "h1", Notifications(), {})
    files.write(files.below(root, SETTINGS), records.text_of(settings))
    Keeper(Runner(), root).step(0)


@pytest.fixture
def store(tmp_path):
    keep(tmp_path)
    return Store.of_host(tmp_path)


def test_a_stored_log_opens():
    (entry,) = Query().select(Store(ROOT / "tests/cases/stored/history").entries())
    assert (entry.user, entry.outcome, entry.vms) == ("sudo_alice", "done", ("web1",))


def test_a_line_torn_at_any_byte_costs_no_other_and_is_fetched_again(store, tmp_path, monkeypatch):
    monkeypatch.setattr("os.fsync", lambda _: None)
    store.add(event("one"), event("two"))
    batch, copy = store.latest(5), Store(tmp_path / "copy")
    for cut in range(len(batch.lines[1])):
        files.write(
            copy.folder / f"{batch.origin}.log", f"{batch.lines[0]}\n{batch.lines[1][:cut]}"
        )
        assert texts(copy) == ["one"]
        assert copy.take(batch) and texts(copy) == ["one", "two"]


def test_a_copy_takes_no_gap_and_no_path(store, tmp_path):
    store.add(event("one"), event("two"))
    copy = Store(tmp_path / "copy")
    assert not copy.take(store.latest(1))
    assert not copy.take(Batch("../other", 0, store.latest(1).lines))


def test_an_entry_after_the_clock_went_back_is_copied(store, monkeypatch):
    store.add(event("one"))
    ((origin, end),) = store.positions().items()
    monkeypatch.setattr(time, "time_ns", lambda: 0)
    store.add(event("two"))
    assert len(store.following(origin, end, 5).lines) == 1


def test_commands_keep_their_order_when_the_clock_is_set_back(store, tmp_path):
    def begin(text, hours_ago):
        store.add(event(text, hours_ago / 24, kind="command", outcome="begun"))

    begin("backup", 5)
    store.add(event("failure", 4 / 24))
    for text, hours_ago in (("move", 1.1), ("stop", 1), ("start", 3)):
        begin(text, hours_ago)
    store.add(event("noticed late", 6 / 24))
    listed = [it.text for it in read(Query(), tmp_path)]
    assert listed == ["noticed late", "backup", "failure", "move", "stop", "start"]


def test_a_flapping_vm_pushes_out_only_its_own_oldest_failures(store):
    others = [event("db", 360, "db1"), event("backup", 300, kind="backup")]
    store.add(event("expired", 400, "db1"), *others)
    store.add(*(event(f"flap {number}", 1 / number) for number in range(1, 500)))
    before = store.positions()
    store.trim(20_000)
    kept = texts(store)
    assert 10_000 < store.size() <= 15_000 and store.positions() == before
    assert kept[:2] == ["db", "backup"] and kept[-1] == "flap 499" and "flap 1" not in kept


def test_a_disk_that_cannot_be_written_loses_no_entry(store, tmp_path):
    (store.folder / "lock").mkdir()
    with on_host("command", "start", root=tmp_path):
        pass
    assert [it.outcome for it in read(Query(), tmp_path)] == ["done"]


def test_a_full_disk_is_named_with_a_next_step(tmp_path, monkeypatch, caplog):
    def full(*_):
        raise OSError(errno.ENOSPC, "No space left on device")

    store = Store.of_master(str(tmp_path), "alpha")
    store.add(event("one"))
    monkeypatch.setattr("os.fsync", full)
    harmless(lambda: store.add(event("two")))
    assert f"df -h {store.folder};" in caplog.text and "Errno" not in caplog.text


def test_a_store_that_hangs_does_not_stop_a_command(store, tmp_path, monkeypatch):
    monkeypatch.setattr("kvmha.stack.history.recording.log.disabled", True)
    with (store.folder / "lock").open("a") as held:
        fcntl.flock(held, fcntl.LOCK_EX)
        with on_host("command", "start", root=tmp_path) as recording:
            pass
        assert recording.entry.outcome == "done" and not texts(store)


def test_a_killed_command_shows_as_such(store, tmp_path):
    forks = multiprocessing.get_context("fork")
    begun = forks.Event()

    def work():
        with on_host("command", "start", root=tmp_path):
            begun.set(), forks.Event().wait()

    (child := forks.Process(target=work, daemon=True)).start()
    assert begun.wait(60) and [it.outcome for it in read(Query(), tmp_path)] == ["begun"]
    child.kill(), child.join()
    assert [it.outcome for it in read(Query(), tmp_path)] == ["killed"]
    keep(tmp_path), keep(tmp_path)
    assert ["killed" in line for line in store.latest(5).lines] == [False, True]


def test_a_vm_has_its_former_names_and_the_commands_that_may_have_moved_it(store):
    store.add(
        event("old failure", 9, "old"),
        event("rename_vm", 8, kind="command", former_names={"web1": ("old",)}),
        event("other", 7, "web10"),
        event("idle patch", 6, "", "command", ended=NOW - 5 * DAY),
        event("patch", 3, "", "command", ended=NOW - DAY),
        event("move", 2, kind="moved"),
    )
    assert texts(store, "web1") == ["old failure", "rename_vm", "patch", "move"]
    assert "other" in texts(store, "web*")


def test_times_are_ages_or_utc():
    query = Query.parse((), "1970-01-02", "12h", 3 * DAY)
    assert (query.since, query.until) == (DAY, 2.5 * DAY)
    for since, until in (("yesterday", ""), ("7", ""), ("1d", "2d"), ("9999-01-01", "")):
        with pytest.raises(KvmhaError, match="since"):
            Query.parse((), since, until, NOW)


def test_the_events_of_an_earlier_release_are_kept_and_listed_once(tmp_path):
    message, found = Message("1", 3600, "alpha", "h1", "failover", "Restarted web1."), []
    for delay, root in enumerate((tmp_path / "h1", tmp_path / "h2")):
        path = files.below(root, f"{MESSAGES}/1.json")
        files.write(path, records.text_of(replace(message, time=3600 + delay)))
        before = read(Query(), root)
        keep(root)
        assert read(Query(), root) == before and not path.exists()
        found += before
    assert [it.text for it in Query(("web1",)).select(found)] == ["Restarted web1."]


def test_a_task_has_its_user_in_its_record_its_lock_and_the_history(store, tmp_path, monkeypatch):
    monkeypatch.setattr(Store, "of_host", lambda _: store)
    folder = str(tmp_path / "web1")
    with caller.serving(caller.Caller("alice", "17")), tasks.running(folder, "merge", "h1", print):
        assert [(it.state, it.user) for it in tasks.listed(str(tmp_path))] == [("running", "alice")]
        with pytest.raises(Refused, match="busy with a merge on h1, started by alice"):
            lock.refuse_busy(folder)
    (entry,) = read(Query(("web1",)), tmp_path)
    assert (entry.kind, entry.user, entry.job, entry.outcome) == ("merge", "alice", "17", "done")


def test_a_verb_of_a_host_is_in_history_and_journal(tmp_path_factory, monkeypatch, capsys):
    class WithoutCluster(Runner):
        def run(self, *_, **__):
            raise KvmhaError("no\ncluster")

    keep(root := tmp_path_factory.mktemp("h"))
    monkeypatch.setenv("SUDO_USER", "alice")
    (root / "dev").mkdir()
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as journal:
        journal.bind(str(root / "dev/log"))
        for line in ("vms", "poweroff --within 5min --test", "start-vm web\x1bc"):
            assert main(line.split(), WithoutCluster(), root) == 1
        first, last = (journal.recv(999, socket.MSG_DONTWAIT).decode() for _ in range(2))
    assert "user=sudo_alice" in first and first.endswith("begun") and "failed: no cluster" in last
    assert main(["history"], WithoutCluster(), root) == 0
    _, row = capsys.readouterr().out.splitlines()
    assert r"sudo_alice  kvmha start-vm 'web\x1bc' on" in row and row.endswith("no cluster")


def test_a_hosts_refusal_is_no_failure(store, tmp_path, monkeypatch):
    def refuse(*_):
        raise Refused("it would interrupt another VM")

    monkeypatch.setattr("kvmha.unattended.command.vms.start", refuse)
    assert main(["start-vm", "web1"], Runner(), tmp_path) == 1
    assert [it.outcome for it in store.entries()] == ["begun", "refused"]


@pytest.mark.parametrize("word", ["web1", "w?b*", "[vw]eb1", "*", "host:h2", "shop"])
def test_skipping_lines_loses_no_entry_of_a_query(store, tmp_path, word):
    store.add(
        event("first failed", 5, vm="first"),
        event("second failed", 4, vm="second", former_names={"second": ("first",)}),
        event("shop failed", 3, vm="shop", former_names={"shop": ("second",)}),
        event("maintenance", 2, vm="", kind="command", ended=NOW - DAY / 2),
        event("web1 moved to h2", 1, kind="moved"),
        event("db1 failed", vm="db1"),
    )
    query = Query((word,))
    assert read(query, tmp_path) == query.select(*store.by_log())
    assert read(query, tmp_path)
    parsed = {it.text for log in store.by_log(0, query.words) for it in log}
    assert ("db1 failed" in parsed) == (word == "*")

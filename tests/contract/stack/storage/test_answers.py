"""Does a filesystem answer? A lock that is held stands for a lock manager that waits."""

from __future__ import annotations

import fcntl
import os
import subprocess
import threading
from dataclasses import replace
from functools import partial
from pathlib import Path

import pytest

from kvmha.core.errors import KvmhaError
from kvmha.core.in_parallel import at_once
from kvmha.core.runner import Runner
from kvmha.core.wait import eventually
from kvmha.model.storage import Filesystem
from kvmha.stack.pillar import load
from kvmha.stack.storage import answers
from tests.support.real import disks


@pytest.fixture(name="store")
def mounted_store(tmp_path, monkeypatch):
    """Return a mounted filesystem with a disk of its own."""
    disks.needs("mkfs.ext4")
    monkeypatch.setattr(answers, "_FRESH", 0.0)
    monkeypatch.setattr(answers, "_LOCKS", tmp_path / "locks")
    with disks.loop(disks.sparse(tmp_path / "disk")) as device:
        disks.run("mkfs.ext4", "-q", device)
        with disks.mounted(device, tmp_path / "store"):
            yield Filesystem(
                name="vmstore", type="ext4", device=device, mount=str(tmp_path / "store")
            )


def waiting(store):
    """Return the processes that test ``store``."""
    listed = subprocess.run(
        ["pgrep", "-f", f"{store.mount}/{answers.FOLDER}"],
        capture_output=True,
        text=True,
        check=False,
    )
    return listed.stdout.split()


def locked(store):
    """Return the open file of the test, which holds every other test until it is closed."""
    held = Path(store.mount, answers.FOLDER, "answers").open("rb")  # noqa: SIM115
    fcntl.flock(held, fcntl.LOCK_EX)
    return held


def silence(store, **how):
    """Return why ``store`` does not answer."""
    with pytest.raises(KvmhaError) as silent:
        answers.require(store, seconds=0.5, **how)
    return str(silent.value)


def test_filesystem_that_answers_has_nothing_to_say(store):
    answers.require(store, 120)
    assert Path(store.mount, answers.FOLDER, "answers").stat().st_size == 4096


def test_frozen_filesystem_is_told_in_time_and_holds_one_process(store, monkeypatch):
    limits = []

    class Recording(Runner):
        def run(self, argv, **options):
            limits.append(options["timeout"])
            return super().run(argv, **options)

    answers.require(store, 120)
    monkeypatch.setattr(answers, "Runner", Recording)
    with locked(store):
        first = silence(store)
        assert first.startswith("no response since ")
        assert max(limits) <= 0.5, "a program gets 60 s by default"
        assert silence(store) == first
        assert silence(store, light=True) == first
        assert len(waiting(store)) == 1
    eventually(lambda: " ".join(waiting(store)), timeout=120, interval=0.1)
    answers.require(store, 120)


def test_readers_wait_as_long_as_the_pillar_says(store, example):
    """Chaos, seed 192: with deadlines.check raised, they still gave up after 3.5 seconds."""
    spec = load(example("lab") | {"deadlines": {"check": "180s"}})
    answers.require(store, 120)
    threading.Timer(5, locked(store).close).start()
    reader = partial(answers.before_reading, spec, store)
    assert at_once({"heartbeats": reader, "proofs": reader}, 180)[1] == {}


def test_many_looks_at_once_do_not_disturb_each_other(store):
    """Also when the last one was long ago, and while light ones only take the lock."""
    answers.require(store, 120)
    os.utime(answers._LOCKS / "answers-vmstore", (0, 0))
    looks = {str(n): partial(answers.require, store, 120, light=n % 2 == 0) for n in range(12)}
    assert at_once(looks, 240)[1] == {}


def test_filesystem_that_takes_no_write_is_told_in_its_words(store):
    disks.run("mount", "-o", "remount,ro", store.mount)
    with pytest.raises(KvmhaError, match="Read-only file system"):
        answers.require(store, 120)


def test_only_the_first_test_writes(store):
    answers.require(store, 120)
    disks.run("mount", "-o", "remount,ro", store.mount)
    answers.require(store, 120)


def test_nothing_is_written_where_nothing_is_mounted(tmp_path):
    answers.require(Filesystem(name="a", device="/dev/null", mount=str(tmp_path)), 120)
    assert list(tmp_path.iterdir()) == []


def test_filesystem_of_another_type_is_told(store):
    assert silence(replace(store, type="ocfs2")) == "ext4 is mounted, not ocfs2"

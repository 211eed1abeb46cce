"""The watcher relies on Pacemaker's log only while a request to power off would show in it."""

from __future__ import annotations

import os
from types import SimpleNamespace

import pytest

from kvmha.core import files
from kvmha.stack.pacemaker.pacemaker import LOG
from kvmha.unattended.watcher import watcher


@pytest.mark.parametrize("fault", ["", "full", "read-only", "unused"])
def test_a_log_that_cannot_grow_delays_nothing(tmp_path, monkeypatch, fault):
    files.write(log := files.below(tmp_path, LOG), "a line")
    disk = SimpleNamespace(f_bavail=1 << 20, f_frsize=4096, f_flag=0)
    monkeypatch.setattr(os, "statvfs", lambda _path: disk)
    answers = (({"quorate": True}, text) for text in ("old", "new"))
    monkeypatch.setattr(watcher, "observe", lambda _runner: next(answers))
    if fault == "unused":
        os.utime(log, (1, 1))
    observer = watcher.Observer(None, tmp_path)
    observer.latest(0)
    vars(disk).update(
        {"full": {"f_bavail": 0}, "read-only": {"f_flag": os.ST_RDONLY}}.get(fault, {})
    )
    assert observer.latest(5)[1] == ("new" if fault else "old")

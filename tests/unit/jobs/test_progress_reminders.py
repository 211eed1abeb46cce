"""A command that prints nothing says what it waits for."""

from __future__ import annotations

from kvmha.core.wait import eventually, pause
from kvmha.jobs import progress
from kvmha.jobs.salt_adapter.waiting import Awaited


def test_silence_is_broken_unless_the_user_asked_for_the_wait(monkeypatch):
    lines = []
    monkeypatch.setattr(progress, "SILENCE", 0.02)
    monkeypatch.setattr(progress.sys.stderr, "write", lines.append)

    def until_printed(text):
        eventually(lambda: "" if text in "".join(lines) else text, timeout=20, interval=0.01)

    with progress.awaiting(None), progress.reminders(is_quiet=False):
        pause(0.1)
    assert not lines
    with progress.reminders(is_quiet=False):
        progress.say("packages: installing", 0)
        until_printed("still at: packages: installing")
        awaited = Awaited({"h1.example": "h1"}, ["h1.example"])
        with progress.awaiting(awaited.text):
            until_printed("still at: packages: installing; waiting for h1 to finish\n")
            awaited.last_told = "h1.example: db1 is migrating"
            until_printed("h1 to finish; last heard from h1.example: db1 is migrating")
            progress.begin_stage("the restore of web1")
            progress.say("  a remark", 0)
            until_printed("still at: the restore of web1; waiting for h1 to finish")
    awaited = Awaited({"h1.example": "h1"}, ["h1.example"], only_looks=True)
    with progress.reminders(is_quiet=False), progress.awaiting(awaited.text):
        until_printed("s]   reading the state of h1\n")

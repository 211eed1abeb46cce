"""What is told of long work, and how often."""

from __future__ import annotations

from kvmha.jobs.salt_adapter import progress_events


def test_percents_are_told_every_five_seconds_and_of_quick_work_never(monkeypatch):
    now, lines = [100.0], []
    monkeypatch.setattr(progress_events.time, "monotonic", lambda: now[0])
    take = progress_events.percents(lines.append, "disk vda of web1")
    for percent in range(0, 100, 10):
        take(percent)
        now[0] += 2
    assert lines == [f"disk vda of web1: {percent} %" for percent in (30, 60, 90)]
    lines.clear()
    take = progress_events.percents(lines.append, "disk vdb of web1")
    take(100)
    assert lines == []

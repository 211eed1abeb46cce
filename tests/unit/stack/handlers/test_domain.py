"""How often the progress of a long copy is reported."""

from __future__ import annotations

from kvmha.stack.handlers import domain


def test_percents_are_told_every_five_seconds_and_of_quick_work_never(monkeypatch):
    now, lines = [100.0], []
    monkeypatch.setattr(domain.time, "monotonic", lambda: now[0])
    take = domain.percents(lines.append, "disk vda of web1")
    for percent in range(0, 100, 10):
        take(percent)
        now[0] += 2
    assert lines == [f"disk vda of web1: {percent} %" for percent in (30, 60, 90)]
    lines.clear()
    take = domain.percents(lines.append, "disk vdb of web1")
    take(100)
    assert lines == []

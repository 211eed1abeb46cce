"""When work begins that has to fit into a maintenance window."""

from __future__ import annotations

from datetime import datetime

import pytest

from kvmha.core.errors import KvmhaError
from kvmha.jobs.window import next_start, next_time


def at(text: str) -> datetime:
    return datetime.fromisoformat(f"2026-12-{text}")


@pytest.mark.parametrize(
    ("window", "now", "start"),
    [
        ("", "10 12:00", "10 12:00"),
        ("22:00-23:00", "10 12:00", "10 22:00"),
        ("22:00-23:00", "10 22:50", "10 22:50"),
        ("22:00-23:00", "10 22:51", "11 22:00"),
        ("22:00-2:00", "10 01:00", "10 01:00"),
        ("22:00-02:00", "10 01:55", "10 22:00"),
    ],
)
def test_ten_minutes_of_work_end_within_the_window(window, now, start):
    assert next_start(window, at(now), 600) == at(start)


@pytest.mark.parametrize("window", ["22:00-22:05", "22:00-22:00", "24:00-01:00", "1320", "tonight"])
def test_a_window_that_cannot_be_kept_is_refused(window):
    with pytest.raises(KvmhaError, match="window: "):
        next_start(window, at("10 12:00"), 600)


@pytest.mark.parametrize(("clock", "end"), [("05:00", "11 05:00"), ("22:00", "10 22:00")])
def test_a_time_of_day_is_the_next_one(clock, end):
    assert next_time(clock, at("10 12:00")) == at(end)

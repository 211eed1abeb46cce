"""The wait for minions, on a stand-in for a Salt job with a clock of its own."""

from __future__ import annotations

import pytest

from kvmha.jobs.salt_adapter.waiting import UNSIGNED, WORKING, collect

NEVER = 10_000


class StandInJob:
    """It answers after ``work`` seconds, and until it ``dies`` each inquiry after ``lag``."""

    minions = ("a",)

    def __init__(self, work, lag=1, dies=NEVER):
        self.now, self.lag, self.dies, self.due = 0, lag, dies, {work: {"ret": True}}

    def poll(self):
        self.now += 1
        return {"a": self.due[self.now]} if self.now in self.due and self.now < self.dies else {}

    def inquire(self, _minions):
        self.due.setdefault(self.now + self.lag, WORKING)

    def wait(self, **options):
        return collect(self, lambda: self.now, lambda _: {"a": 30}, **options), self.now


@pytest.mark.parametrize("lag", [1, 29])
def test_a_minion_is_waited_for_while_it_works(lag):
    assert StandInJob(3600, lag).wait() == ({"a": {"ret": True}}, 3600)


@pytest.mark.parametrize(("dies", "end"), [(0, 40), (95, 130)])
def test_it_is_silent_one_deadline_after_the_first_unanswered_inquiry(dies, end):
    assert StandInJob(3600, dies=dies).wait() == ({}, end)


def test_a_limit_ends_the_wait_for_one_that_works():
    assert StandInJob(3600).wait(limit=50) == ({}, 50)


def test_an_unsigned_reply_neither_ends_nor_prolongs_the_wait():
    job = StandInJob(NEVER, lag=NEVER)
    job.due |= dict.fromkeys(range(100), UNSIGNED)
    assert job.wait() == ({"a": UNSIGNED}, 40)


def test_a_short_deadline_does_not_flood_a_busy_minion_with_inquiries():
    job = StandInJob(60)
    assert collect(job, lambda: job.now, lambda _: {"a": 5})
    assert list(job.due.values()).count(WORKING) <= 12

"""The one rule by which the master waits for minions.

A short timeout would take a busy host for a dead one, and a long one would make every command wait
for a dead host. So the master asks a minion whether it still works on the job. After each answer,
the caller specifies whom it still needs.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Mapping
from dataclasses import dataclass
from typing import Any, Protocol

from kvmha.core.errors import KvmhaError

Replies = dict[str, dict[str, Any]]  # minion -> its answer under "ret", and "retcode"

# Two replies that are no answer yet: a sign of life, and one that anybody may have sent.
WORKING = {"working": True}
UNSIGNED = {
    "ret": "its response has no valid signature (hint: salt-run kvmha.deploy test=True syncs "
    "kvmha's modules to it; if the error persists, another minion is responding in its name)",
    "retcode": 1,
}
_INQUIRIES = 3  # at most within one deadline: each costs the minion as much as a ping
_REST = 5.0  # seconds between two inquiries to a minion, however short its deadline is


class Silent(KvmhaError):
    """A minion has not answered."""


class SaltJob(Protocol):
    """A job that was published to ``minions``, which are those with an accepted key."""

    minions: Collection[str]

    def poll(self) -> Replies:
        """Return the next replies; none if nothing arrives within a moment."""

    def inquire(self, minions: list[str]) -> None:
        """Have those of ``minions`` that still run the job reply ``WORKING``."""


@dataclass
class Awaited:
    """The ``minions`` that a call waits for now; ``names`` has the node of each."""

    names: Mapping[str, str]
    minions: Collection[str] = ()
    last_told: str = ""  # a node's latest word on its work, unless that was printed
    only_looks: bool = False

    @property
    def nodes(self) -> str:
        """The names of the nodes, as text."""
        return ", ".join(self.names[minion] for minion in self.minions)

    def text(self) -> str:
        """Return that for a progress line."""
        if not self.minions:
            return "the Salt master publishes a job"
        heard = f"; last heard from {self.last_told}" if self.last_told else ""
        if self.only_looks:
            return f"reading the state of {self.nodes}{heard}"
        return f"waiting for {self.nodes} to finish{heard}"


def collect(
    job: SaltJob,
    clock: Callable[[], float],
    deadlines: Callable[[Replies], Mapping[str, float]],
    limit: float = float("inf"),
    shown: Awaited | None = None,
) -> Replies:
    """Return the replies to ``job``; silent minions are missing.

    A minion is waited for as long as it works on the job. It is silent once it has left an inquiry
    unanswered for its deadline. ``deadlines`` returns those seconds, given the replies so far;
    nobody waits for a minion with 0. After ``limit`` seconds the wait ends in any case.
    """
    replies: Replies = {}
    unsigned: Replies = {}
    asked: dict[str, float] = {}  # minion -> the time of its first unanswered inquiry
    began = now = clock()
    last_answer, last_inquiry = began, dict.fromkeys(job.minions, float("-inf"))
    seconds = deadlines(replies)
    while clock() - began < limit:
        missing = (minion for minion in job.minions if minion not in replies)
        awaited = [
            minion for minion in missing if max(now - asked.get(minion, now), 0) < seconds[minion]
        ]
        if not awaited:
            break
        if shown:
            shown.minions = awaited
        due = [
            it
            for it in awaited
            if now - max(last_answer, last_inquiry[it]) >= seconds[it] / _INQUIRIES
            and now - last_inquiry[it] >= _REST
        ]
        if due:
            job.inquire(due)
            sent = dict.fromkeys(due, clock())
            asked, last_inquiry = sent | asked, last_inquiry | sent
        count = len(replies)
        for minion, reply in job.poll().items():
            if reply == WORKING:
                asked.pop(minion, None)
            elif reply == UNSIGNED:
                unsigned[minion] = reply
            elif minion not in replies:
                replies[minion] = reply
                before, seconds, last_answer = seconds, deadlines(replies), clock()
                # A shorter deadline counts from now: on a busy day, all minions are late.
                asked |= {it: last_answer for it in asked if seconds[it] < before[it]}
        if len(replies) == count:  # while the master reads an answer, the next may be in its queue
            now = clock()
    return unsigned | replies

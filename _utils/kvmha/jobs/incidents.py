"""Guests that lost their power during a run, because they did not shut down in time.

The resource agent records each on its host. Whatever is not in a node's first answer is new, which
needs no comparison of clocks, and survives the reboot of a host.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from typing import Any

from kvmha.core import printable, serialize
from kvmha.core.errors import KvmhaError, Problem, Refused, texts
from kvmha.jobs.salt_adapter.master import Master
from kvmha.observing.facts.aspects import Host
from kvmha.observing.facts.snapshot import Snapshot
from kvmha.observing.problems import guests


def remember(master: Master, snapshot: Snapshot) -> None:
    """Record the incidents in ``snapshot``."""
    for name, host in snapshot.each(Host).items():
        _remember(master, name, host.power_cuts)


def remember_answer(master: Master, node: str, answer: Any) -> bool:
    """Record the incidents in the result of a step; return False if it omits them."""
    try:
        times = serialize.load(Mapping[str, int], answer["power_cuts"])
    except (AttributeError, LookupError, TypeError, ValueError):
        return False
    _remember(master, node, printable.data(times, printable.line))
    return True


def _remember(master: Master, node: str, times: Mapping[str, int]) -> None:
    nodes, now = master.run.power_cuts, set(times.items())
    first, seen = nodes.get(node, (now, now))
    nodes[node] = (first, seen | now)


def forget(master: Master) -> None:
    """Count incidents from the next look on."""
    master.run.power_cuts.clear()


def sentences(master: Master) -> list[str]:
    """Return a sentence for each incident of this run."""
    hint = "make the guest react to the power button, or raise its stop_timeout"
    return texts(
        Problem("", f"{vm} {guests.power_cut(host, when)}", hint) for vm, host, when in _new(master)
    )


@contextmanager
def told_with_errors(master: Master) -> Iterator[None]:
    """Put the incidents of this run above the message of an error."""
    try:
        yield
    except KvmhaError as error:
        if not (lines := sentences(master)):
            raise
        kind = Refused if isinstance(error, Refused) else KvmhaError
        raise kind("\n".join([*lines, error.message]), hint=error.hint) from None


def _new(master: Master) -> Iterator[tuple[str, str, int]]:
    for host, (first, seen) in master.run.power_cuts.items():
        yield from ((vm, host, when) for vm, when in sorted(seen - first))

"""Moves whole nodes between processors. Each is pinned to one, so Linux cannot balance them."""

from __future__ import annotations

import os
import time
from collections import Counter
from collections.abc import Callable, Iterable, Mapping
from contextlib import suppress
from pathlib import Path

INTERVAL = 1.0  # seconds
_BUSY = 0.2  # a processor that is idle for less of the time keeps its nodes waiting
_IDLE = 0.5  # one that is idle for more has room, however many machines rest on it


def next_move(places: Mapping[int, int], idle: Mapping[int, float]) -> tuple[int, int] | None:
    """Return a node and its new processor. ``places`` begins with the node whose turn it is.

    If all are busy, the nodes take turns at having a processor with fewer neighbours.
    """
    nodes = Counter(places.values())
    target = min(idle, key=lambda it: (nodes[it], -idle[it]))
    for node, source in places.items():
        has_room = nodes[source] > nodes[target] or idle[target] > _IDLE
        if has_room and nodes[source] > 1 and idle[source] < _BUSY:
            return node, target
    return None


def keep_balanced(kernels: Callable[[], Iterable[int]]) -> None:
    """Never returns. ``kernels`` gives the process of each node, which leads its group."""
    queue: list[int] = []
    while True:
        running, before = set(kernels()), _idle_seconds()
        queue = [it for it in queue if it in running] + sorted(running.difference(queue))
        time.sleep(INTERVAL)
        idle = {it: (now - before[it]) / INTERVAL for it, now in _idle_seconds().items()}
        with suppress(ProcessLookupError):  # a node has lost its power
            allowed = {node: os.sched_getaffinity(node) for node in queue}
            pinned = {node: min(its) for node, its in allowed.items() if len(its) == 1}
            if move := next_move(pinned, idle):
                pin(*move)
                queue.append(queue.pop(queue.index(move[0])))


def pin(group: int, processor: int) -> None:
    """Pin each thread of a process group; first its leader, from which new ones inherit it."""
    os.sched_setaffinity(group, {processor})
    for process in Path("/proc").iterdir():
        with suppress(ProcessLookupError, FileNotFoundError):
            if process.name.isdigit() and os.getpgid(int(process.name)) == group:
                for thread in (process / "task").iterdir():
                    os.sched_setaffinity(int(thread.name), {processor})


def _idle_seconds() -> dict[int, float]:
    lines = {line[0]: line for line in map(str.split, Path("/proc/stat").read_text().splitlines())}
    ticks = os.sysconf("SC_CLK_TCK")
    return {it: int(lines[f"cpu{it}"][4]) / ticks for it in os.sched_getaffinity(0)}

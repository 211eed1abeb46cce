"""Timing a failover while fencing is under way."""

from __future__ import annotations

import time
from collections.abc import Callable, Sequence
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from kvmha.core.immutable import immutable
from kvmha.core.wait import eventually


@immutable
class Times:
    """The VM's new ``host``, and the ``seconds`` of the failover with their three parts."""

    host: str
    seconds: float
    detection: float
    fencing: float
    start: float


def measure(
    *,
    fence: Callable[[], object],
    is_lost: Callable[[], bool],
    hosts_now: Callable[[], Sequence[str]],
    node: str,
    timeout: float,
    interval: float = 0.5,
    clock: Callable[[], float] = time.monotonic,
) -> Times:
    """Fence ``node``, and time the failover.

    ``fence`` returns when the node is certain to be off; ``is_lost`` tells whether the others
    have lost it, ``hosts_now`` on which nodes the VM is started. Raises TimedOut, or what
    ``fence`` raises.
    """
    hosts: list[str] = []

    def away() -> str:
        current = hosts_now()
        hosts[:] = [host for host in current if host != node]
        return (
            "" if hosts else f"the virtual machine is started on {', '.join(current) or 'no node'}"
        )

    began = clock()
    with ThreadPoolExecutor(max_workers=1) as worker:
        fencing = worker.submit(fence)
        # A fencing that fails loses nobody: its error says more than the deadline would.
        eventually(
            lambda: "" if is_lost() or _failed(fencing) else f"{node} is still a member",
            timeout=timeout,
            interval=interval,
        )
        detected = clock()
        fencing.result()
        fenced = clock()
    eventually(away, timeout=timeout, interval=interval)
    # Whole seconds from here on: so the parts add up to the whole wherever they are shown.
    lost, off, back = (float(round(moment - began)) for moment in (detected, fenced, clock()))
    return Times(hosts[0], back, lost, off - lost, back - off)


def _failed(fencing: Any) -> bool:
    return bool(fencing.done() and fencing.exception())

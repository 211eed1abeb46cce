"""The cluster's state, with the prospects of the resources that Pacemaker has given up."""

from __future__ import annotations

from typing import Any

from kvmha.core.runner import Runner
from kvmha.stack.pacemaker import pacemaker
from kvmha.stack.pacemaker.cib import document as cib
from kvmha.stack.resources import retries


def status_and_limits(
    runner: Runner, cib_file: str | None = None, *, timeout: float = 60.0
) -> dict[str, Any]:
    """Return the status; the ``limits`` of given-up resources cost a second program.

    See ``retries.limits``; ``retried`` lists those that the agent Retry looks after.
    """
    answer = pacemaker.status(runner, cib_file, timeout=timeout)
    text = pacemaker.query(runner, cib_file) if answer["given_up"] else None
    if not text:
        return {**answer, "limits": {}}
    limits = retries.limits(root := cib.parse(text), answer["given_up"])
    return {**answer, "limits": limits, "retried": sorted(retries.retried(root) & limits.keys())}

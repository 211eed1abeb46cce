"""Reads the cluster status, and adds details on the resources that Pacemaker has given up on."""

from __future__ import annotations

from typing import Any

from kvmha.core.runner import Runner
from kvmha.stack.pacemaker import pacemaker
from kvmha.stack.pacemaker.cib import document as cib
from kvmha.stack.resources import retries


def status_and_limits(
    runner: Runner, cib_file: str | None = None, *, timeout: float = 60.0
) -> dict[str, Any]:
    """Return the cluster status, with details on the resources that Pacemaker has given up on.

    For each such resource, the key ``limits`` has the nodes that it may run on, and whether its
    failures expire (see ``retries.limits``). This takes a second command, which reads the CIB. The
    key ``retried`` lists the given-up resources that kvmha's Retry agent tries again.
    """
    answer = pacemaker.status(runner, cib_file, timeout=timeout)
    text = pacemaker.query(runner, cib_file) if answer["given_up"] else None
    if not text:
        return {**answer, "limits": {}}
    limits = retries.limits(root := cib.parse(text), answer["given_up"])
    return {**answer, "limits": limits, "retried": sorted(retries.retried(root) & limits.keys())}

"""The job that sends a test notification from every node, since any node may be the sender."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any

from kvmha.core.errors import KvmhaError, Refused
from kvmha.core.plan import Action, Change, Plan
from kvmha.jobs.job import Job
from kvmha.jobs.runner import JobStep, Work, run
from kvmha.jobs.salt_adapter.master import Master
from kvmha.observing.facts.aspects import BASIC
from kvmha.operations.cluster.notify.on_node import send_test

_HELP = "see docs/how-to/monitoring.md#get-notified-of-failures"


def apply(master: Master, *, test: bool = False) -> dict[str, Any]:
    """Send test notifications, and return one change for each delivery.

    If a delivery fails, raises KvmhaError with the results of all.
    """
    if not master.cluster(None)[1].notifications.recipients:
        raise KvmhaError("the pillar has no notifications", hint=_HELP)
    return run(master, "a test of notifications", _plan, confirm="", test=test, needs=BASIC)


def _check(nodes: list[str]) -> None:
    if not nodes:
        raise Refused("no node responds", hint="salt-run kvmha.status")


def _plan(job: Job) -> Work:
    nodes = [node.name for node in job.snapshot.nodes if node.answered]
    _check(nodes)
    silent = [node.name for node in job.cluster.nodes if node.name not in nodes]
    notes = [f"{name} does not respond, and is not tested" for name in silent]
    pairs = [(node, to) for node in nodes for to in job.cluster.notifications.recipients]

    def _perform() -> Plan:
        answers = job.ask_each(nodes, send_test)
        errors = [answers[node].get(to, "no result") for node, to in pairs]
        done = _deliveries(
            pairs, (f"FAILED: {error}" if error else "delivered" for error in errors)
        )
        if failed := sum(map(bool, errors)):
            summary = f"{failed} of {len(errors)} deliveries failed"
            raise Refused(f"{done.noted(*notes).text()}\n{summary}", hint=_HELP)
        return done

    return Work(
        [JobStep(_deliveries(pairs, ["send a test"] * len(pairs)), _perform)],
        notes=notes,
        proceed="to send it, leave out test=True",
        closing=lambda: notes,
    )


def _deliveries(pairs: Iterable[tuple[str, str]], results: Iterable[str]) -> Plan:
    return Plan(
        tuple(
            Change(Action.RUN, f"notification:{node} to {to}", None, result)
            for (node, to), result in zip(pairs, results, strict=True)
        )
    )

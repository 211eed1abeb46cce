"""Node functions that all jobs share: common checks, and receiving the command history."""

from __future__ import annotations

import re

from kvmha.core.plan import Plan
from kvmha.jobs.salt_adapter.sealed_lines import SealedLines
from kvmha.stack.history.exchange import take_from_master
from kvmha.stack.history.store import Store
from kvmha.stack.node_calls import Minion, NodeContext, acts, lasts, looks
from kvmha.stack.storage import marks

_VOTES = re.compile(r"corosync\.conf:(nodelist\.node\[[^]]+\](\.quorum_votes)?|quorum\..+)")


@acts
def write_test_files(here: NodeContext, mark: str) -> None:
    """Write a small file on each mounted cluster filesystem, for the other nodes to read."""
    marks.write(here.cluster, here.node, mark)


@looks
def plan_votes(here: NodeContext) -> Plan:
    """Return the changes to nodes, votes and quorum that a deployment would make here."""
    from kvmha.stack.handlers import StepContext, corosync  # noqa: PLC0415 - ADR 80

    changes = corosync.Conf(StepContext(here.minion)).plan().changes
    return Plan(tuple(change for change in changes if _VOTES.fullmatch(change.address)))


@lasts  # so the next command does not wait for it
def receive(here: Minion, lines: SealedLines) -> bool:
    """Add the master's ``lines`` to this node's history; return False if it has no history."""
    store = Store.of_host()
    is_kept = store.folder.exists()
    if is_kept and (batch := lines.news(here.opts, store)):
        take_from_master(here.runner, store, batch)
    return is_kept

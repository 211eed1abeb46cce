"""The node's side of the checks that all jobs share."""

from __future__ import annotations

import re

from kvmha.core.plan import Plan
from kvmha.stack.node_calls import NodeContext, acts, looks
from kvmha.stack.storage import marks

_VOTES = re.compile(r"corosync\.conf:(nodelist\.node\[[^]]+\](\.quorum_votes)?|quorum\..+)")


@acts
def write_test_files(here: NodeContext, mark: str) -> None:
    """Write a small file on each mounted cluster filesystem, for the other nodes to read."""
    marks.write(here.cluster, here.node, mark)


@looks
def plan_votes(here: NodeContext) -> Plan:
    """Return the changes to nodes, votes and quorum that a deployment would make here."""
    changes = Plan.from_dict(here.minion.salt["corosync.plan"]()).changes
    return Plan(tuple(change for change in changes if _VOTES.fullmatch(change.address)))

"""A node's steps in a live change of corosync's key. In another order they split the cluster."""

from __future__ import annotations

from kvmha.stack.corosync import corosync, node_key, running
from kvmha.stack.node_calls import NodeContext, acts, looks


@looks
def can_switch(here: NodeContext) -> bool:
    """Return True if this corosync can load a new key while it runs."""
    return running.can_switch(here.runner)


@acts
def write_key(here: NodeContext) -> str:
    """First, on all nodes: store the pillar's key, and return its fingerprint."""
    cluster = corosync.fitted(here.runner, here.cluster, here.minion.grains)
    running.write_key(here.runner, cluster, here.minion.pillar.get("kvmha_authkey"))
    return node_key.plan_authkey(here.runner, cluster, None).base


@acts
def reload(here: NodeContext) -> None:
    """Then, on one node: make all members switch."""
    here.runner.run(corosync.RELOAD, hint="see: journalctl -u corosync")


@acts
def end_switch(here: NodeContext) -> None:
    """Last, on all members: finish the switch."""
    running.end_switch(here.runner)

"""A node's proof that it has corosync's key."""

from __future__ import annotations

from kvmha.stack.corosync import authkey
from kvmha.stack.corosync.corosync import AUTHKEY
from kvmha.stack.node_calls import NodeContext, looks


@looks
def prove_key(_here: NodeContext, challenge: str) -> str:
    """Return ``challenge`` signed with the key, which that does not reveal; empty without a key."""
    return authkey.sign(AUTHKEY, challenge)

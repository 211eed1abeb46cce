"""A node's proof that it has corosync's key."""

from __future__ import annotations

from kvmha.calls.system_node_calls import NodeContext, looks
from kvmha.corosync import system_authkey as authkey
from kvmha.corosync.system import AUTHKEY


@looks
def prove_key(_here: NodeContext, challenge: str) -> str:
    """Return ``challenge`` signed with the key, which that does not reveal; empty without a key."""
    return authkey.sign(AUTHKEY, challenge)

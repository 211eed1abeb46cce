"""The adapters of the module ``corosync``: see ``adapters``."""

from __future__ import annotations

from kvmha.compat.adapters import Answer, Salt, Spec, context
from kvmha.operations.cluster.key.on_node import prove_key
from kvmha.operations.cluster.key_rotation.on_node import can_switch


def rotation(salt: Salt, spec: Spec = None) -> Answer:
    """Changes nothing. Example: ``rotation``."""
    return {"live": can_switch(context(salt, spec))}


def authkey_proof(salt: Salt, challenge: str, spec: Spec = None) -> Answer:
    """Changes nothing. Example: ``authkey_proof 6f1c``."""
    return {"proof": prove_key(context(salt, spec), challenge)}

"""The adapters of the module ``kvmha_backup``: see ``adapters``."""

from __future__ import annotations

from kvmha.compat.adapters import Answer, Salt, Spec, context
from kvmha.operations.cluster.config_backup import on_node


def collect(salt: Salt, spec: Spec = None) -> Answer:
    """Changes nothing. Example: ``collect``."""
    return {"sealed": on_node.sealed_objects(context(salt, spec))}


def restore_plan(salt: Salt, sealed: str, spec: Spec = None) -> Answer:
    """Changes nothing. Example: ``restore_plan SEALED``."""
    return on_node.plan_restore(context(salt, spec), sealed).to_dict()


def restore_apply(salt: Salt, sealed: str, spec: Spec = None, expect: str | None = None) -> Answer:
    """Example: ``restore_apply SEALED expect=0123456789abcdef``."""
    return on_node.restore(context(salt, spec), sealed, expect).to_dict()


def history(salt: Salt, addresses: list[str], spec: Spec = None) -> Answer:
    """Changes nothing. Example: ``history cib:property/no-quorum-policy``."""
    return on_node.history(context(salt, spec), addresses)

"""The adapters of the module ``libvirt_disk``: see ``adapters``."""

from __future__ import annotations

from kvmha.compat.adapters import Answer, Salt, Spec, context
from kvmha.operations.vm.deletion.on_node import delete_files, plan_deletion


def delete_plan(salt: Salt, vm: str, spec: Spec = None) -> Answer:
    """Changes nothing. Example: ``delete_plan old1``."""
    return plan_deletion(context(salt, spec), vm).to_dict()


def delete_apply(salt: Salt, vm: str, spec: Spec = None, expect: str | None = None) -> Answer:
    """Example: ``delete_apply old1 expect=0123456789abcdef``."""
    return delete_files(context(salt, spec), vm, expect).to_dict()

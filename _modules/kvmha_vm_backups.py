"""Set up the timer that runs the scheduled backups of VMs on each node.

``spec`` is the document below the pillar key ``kvmha``. Default: the minion's own pillar.
"""

from collections.abc import Mapping
from typing import Any

from kvmha.core.runner import Runner
from kvmha.jobs.salt_adapter.loading import virtual
from kvmha.jobs.salt_adapter.modules import user_errors
from kvmha.stack.node_calls import NodeContext
from kvmha.stack.pillar import load
from kvmha.stack.pillar.document import own_document
from kvmha.stack.vm_backup import backup_timer

__opts__: dict[str, Any]
__pillar__: dict[str, Any]
__virtual__ = virtual(globals())


@user_errors
def plan(spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Return the changes needed for this node to match ``vm_backups``. Changes nothing.

    CLI Example:

    .. code-block:: bash

        salt '*' kvmha_vm_backups.plan
    """
    return backup_timer.plan(*_here(spec)).to_dict()


@user_errors
def apply(spec: dict[str, Any] | None = None, expect: str | None = None) -> dict[str, Any]:
    """Apply the plan: set up the timer, or remove it. Backups are kept.

    ``expect`` (string, optional) is the digest of the approved plan. The call fails if the current
    plan differs.

    CLI Example:

    .. code-block:: bash

        salt '*' kvmha_vm_backups.apply
    """
    here, document = _here(spec)
    plan = backup_timer.plan(here, document)
    return plan.carry_out(expect, lambda: backup_timer.apply(here, document, plan)).to_dict()


def _here(spec: dict[str, Any] | None) -> tuple[NodeContext, Mapping[str, Any]]:
    document = own_document(__pillar__, spec)
    cluster = load(document)
    return NodeContext(Runner(), cluster, cluster.name_of_minion(__opts__["id"])), document

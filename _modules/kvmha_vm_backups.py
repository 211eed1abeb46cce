"""Set up the timer that runs the scheduled backups of VMs on each node.

``spec`` is the document below the pillar key ``kvmha``. Default: the minion's own pillar.
"""

from functools import partial
from typing import Any

from kvmha.jobs.salt_adapter.loading import virtual
from kvmha.jobs.salt_adapter.modules import user_errors
from kvmha.jobs.salt_adapter.step_context import step_context
from kvmha.stack import handlers

__virtual__ = virtual(globals())
_here = partial(step_context, globals())


@user_errors
def plan(spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Return the changes needed for this node to match ``vm_backups``. Changes nothing.

    CLI Example:

    .. code-block:: bash

        salt '*' kvmha_vm_backups.plan
    """
    return handlers.units.Backups(_here(spec)).plan().to_dict()


@user_errors
def apply(spec: dict[str, Any] | None = None, expect: str | None = None) -> dict[str, Any]:
    """Apply the plan: set up the timer, or remove it. Backups are kept.

    ``expect`` (string, optional) is the digest of the approved plan. The call fails if the current
    plan differs.

    CLI Example:

    .. code-block:: bash

        salt '*' kvmha_vm_backups.apply
    """
    return handlers.units.Backups(_here(spec)).apply(expect).to_dict()

"""Remove former nodes from Pacemaker and SBD.

``spec`` (dict) replaces the contents of the pillar key ``kvmha``. Default: the minion's pillar.
``expect`` (str) is the digest of a reviewed plan: the call fails if the plan has changed.
"""

from functools import partial
from typing import Any

from kvmha.jobs.salt_adapter.loading import virtual
from kvmha.jobs.salt_adapter.modules import user_errors
from kvmha.jobs.salt_adapter.step_context import step_context
from kvmha.operations.steps.former_nodes_handler import FormerNodes

__virtual__ = virtual(globals())
_here = partial(step_context, globals())


@user_errors
def forget_plan(spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Return the plan to remove former nodes from Pacemaker and SBD. Changes nothing.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 kvmha_maintenance.forget_plan
    """
    return FormerNodes(_here(spec)).plan().to_dict()


@user_errors
def forget_apply(spec: dict[str, Any] | None = None, expect: str | None = None) -> dict[str, Any]:
    """Apply ``forget_plan``. Refused unless the former nodes are known to be down.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 kvmha_maintenance.forget_apply
    """
    return FormerNodes(_here(spec)).apply(expect).to_dict()

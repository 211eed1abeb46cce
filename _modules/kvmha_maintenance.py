"""Remove former nodes from Pacemaker and SBD.

``spec`` (dict) replaces the contents of the pillar key ``kvmha``. Default: the minion's pillar.
``expect`` (str) is the digest of a reviewed plan: the call fails if the plan has changed.
"""

from typing import Any

from kvmha.core.runner import Runner
from kvmha.jobs.salt_adapter.loading import virtual
from kvmha.jobs.salt_adapter.modules import user_errors
from kvmha.operations.host.removal import on_node as removal
from kvmha.stack.pillar import load_own

__pillar__: dict[str, Any]
__virtual__ = virtual(globals())


@user_errors
def forget_plan(spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Return the plan to remove former nodes from Pacemaker and SBD. Changes nothing.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 kvmha_maintenance.forget_plan
    """
    return removal.plan_forget(Runner(), load_own(__pillar__, spec)).to_dict()


@user_errors
def forget_apply(spec: dict[str, Any] | None = None, expect: str | None = None) -> dict[str, Any]:
    """Apply ``forget_plan``. Refused unless the former nodes are known to be down.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 kvmha_maintenance.forget_apply
    """
    cluster, runner = load_own(__pillar__, spec), Runner()
    plan = removal.plan_forget(runner, cluster)
    plan.carry_out(expect, lambda: removal.forget(runner, cluster))
    return removal.as_done(runner, plan).to_dict()

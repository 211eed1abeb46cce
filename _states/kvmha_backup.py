"""Back up the cluster's configuration during a deployment."""

from typing import Any

from kvmha.config_backup import system_master as system_backup
from kvmha.jobs import system_excuses as excuses
from kvmha.observing.views import system_drift
from kvmha.salt_adapter.loading import virtual
from kvmha.salt_adapter.states import user_errors
from kvmha.salt_adapter.system_salt_master import Master

__context__: dict[str, Any]
__opts__: dict[str, Any]
__pillar__: dict[str, Any]
__virtual__ = virtual(globals())


@user_errors
def taken(name: str, deployed: bool = False) -> dict[str, Any]:
    """Ensure that a backup of the current configuration exists. Runs on the master.

    ``deployed`` (bool, default False) records that the cluster matches the pillar, so later
    changes count as drift. Does nothing in test mode.

    .. code-block:: yaml

        The cluster is backed up before it changes:
          kvmha_backup.taken: []
    """
    result = {"name": name, "changes": {}, "result": True, "comment": ""}
    if __opts__["test"]:
        return result
    master = Master.of_state(__opts__, __pillar__, __context__)
    if master.run.is_new and not deployed:  # no host has a configuration yet
        return result
    reason = f"{'after' if deployed else 'before'} a deployment"
    plan = master.call(system_backup.around_change, reason=reason)
    if deployed:
        master.call(system_drift.note_deployment)
        master.call(excuses.end)
    return result | {"comment": "\n".join(plan.notes), "plan": plan.to_dict()}

"""Back up the cluster's configuration during a deployment."""

from typing import Any

from kvmha.jobs import excuses
from kvmha.jobs.deployed import note_deployment
from kvmha.jobs.salt_adapter.loading import virtual
from kvmha.jobs.salt_adapter.master import Master
from kvmha.jobs.salt_adapter.states import user_errors
from kvmha.operations.config_backup import on_master as config_backup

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
    plan = master.call(config_backup.around_change, reason=reason)
    if deployed:
        master.call(note_deployment)
        master.call(excuses.end)
    return result | {"comment": "\n".join(plan.notes), "plan": plan.to_dict()}

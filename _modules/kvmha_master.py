"""Provide cluster data to SLS files and programs on the master.

These functions do not run on nodes. For interactive use, see the ``kvmha`` runner.
"""

from typing import Any

from kvmha.core.errors import KvmhaError
from kvmha.jobs.salt_adapter.loading import virtual
from kvmha.jobs.salt_adapter.master import Master
from kvmha.jobs.salt_adapter.modules import user_errors
from kvmha.operations.status import on_master as status
from kvmha.operations.steps import sls
from kvmha.stack.pillar import load_own

__opts__: dict[str, Any]
__pillar__: dict[str, Any]
__virtual__ = virtual(globals(), master_only=True)


@user_errors
def layout(spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Return the orchestration's ``states``, and the IDs of the cluster's ``minions``.

    ``failover`` is ``validate.failover``. ``valid`` is False if ``spec`` has errors; the state
    ``spec_valid`` reports them. Changes nothing.

    CLI Example:

    .. code-block:: bash

        salt-run salt.cmd kvmha_master.layout with_pillar=True
    """
    try:
        cluster = load_own(Master(__opts__, __pillar__).pillar, spec)
    except KvmhaError:
        return {"valid": False, "minions": [], "failover": False, "states": {}}
    return {
        "valid": True,
        "minions": [node.minion_id for node in cluster.nodes],
        "failover": cluster.validate.failover,
        "states": sls.orchestration(cluster, __pillar__.get("kvmha_allow")),
    }


@user_errors
def observe(
    spec: dict[str, Any] | None = None,
    silent: float = 0,
    light: bool = False,
    drift: bool | str = False,
) -> dict[str, Any]:
    """Return a snapshot of the cluster as its nodes see it. Changes nothing.

    ``light`` and ``drift`` work as in ``kvmha_observe.node``. An unresponsive node is skipped
    ``silent`` seconds (default: ``deadlines.check``) after the others have responded.

    CLI Example:

    .. code-block:: bash

        salt-run salt.cmd kvmha_master.observe with_pillar=True light=True
    """
    return status.observe(Master(__opts__, __pillar__), spec, silent, light, drift)

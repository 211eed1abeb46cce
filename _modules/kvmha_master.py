"""What SLS files and programs ask the master of a cluster; people use ``salt-run kvmha``.

Runs in a process of the master, never on a node.
"""

from typing import Any

from kvmha.core.errors import KvmhaError
from kvmha.health import system_gather
from kvmha.master import system_status as cluster_view
from kvmha.master.system_salt import Master
from kvmha.pillar import load_own
from kvmha.salt_adapter import sls
from kvmha.salt_adapter.modules import loadable, user_errors

__version__ = "0.1.0"
__virtualname__ = "kvmha_master"


def __virtual__():
    if __opts__.get("__role") != "master":
        return False, "kvmha_master runs only on the master"
    return loadable(__virtualname__, __version__)


@user_errors
def layout(spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Return what the orchestration's SLS must know: ids of minions, and what there is to do.

    ``valid`` is False when ``spec`` has mistakes; ``spec_valid`` then names them.

    Changes nothing.

    CLI Example:

    .. code-block:: bash

        salt-run salt.cmd kvmha_master.layout with_pillar=True
    """
    try:
        cluster = load_own(Master(__opts__, __pillar__).pillar, spec)
    except KvmhaError:
        return {"valid": False, "minions": [], "failover": False} | sls.run(None)
    return {
        "valid": True,
        "minions": [node.minion_id for node in cluster.nodes],
        "failover": cluster.validate.failover,
    } | sls.run(cluster)


@user_errors
def observe(
    spec: dict[str, Any] | None = None,
    silent: float = system_gather.SILENT,
    light: bool = False,
    drift: bool | str = False,
) -> dict[str, Any]:
    """Return the cluster as its nodes see it now, as plain data of ``Snapshot``.

    ``light`` and ``drift`` are as in ``kvmha_observe.node``. A node without a sign of life is given
    up ``silent`` seconds after the others have answered.

    Changes nothing.

    CLI Example:

    .. code-block:: bash

        salt-run salt.cmd kvmha_master.observe with_pillar=True light=True
    """
    return cluster_view.observe(Master(__opts__, __pillar__), spec, silent, light, drift)

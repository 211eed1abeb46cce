"""Show the cluster at a glance, as the page for Cockpit does."""

from typing import Any

from kvmha.jobs.salt_adapter.loading import virtual
from kvmha.jobs.salt_adapter.modules import exit_status, typed
from kvmha.jobs.salt_run import answer_of

__virtualname__ = "kvmha"
__context__: dict[str, Any]
__opts__: dict[str, Any]
__virtual__ = virtual(globals())


@typed
def overview(minion: str = "") -> dict[str, Any]:
    """Return health, hosts, storage and VMs as data for a dashboard. Changes nothing.

    The result is under the key ``state``. Problems of the cluster do not affect the exit status.

    :param str minion: A node whose pillar is used; needed with several clusters.

    CLI Example:

    .. code-block:: bash

        salt-run kvmha.overview --out=json
    """
    from kvmha.operations.status.overview import collect

    answer = answer_of(__opts__, collect, None, minion)
    return exit_status(__context__, "state" in answer) | answer

"""Test the cluster's notifications."""

from typing import Any

from kvmha.jobs.salt_adapter.loading import virtual
from kvmha.jobs.salt_adapter.modules import typed
from kvmha.jobs.salt_run import job

__virtualname__ = "kvmha"
__context__: dict[str, Any]
__opts__: dict[str, Any]
__virtual__ = virtual(globals())


@typed
def notify(test: bool = False, minion: str = "") -> dict[str, Any]:
    """Send a test message from each node to each recipient, and report every delivery.

    Exits with 1 if a delivery fails.

    :param bool test: Only show what would be sent. Default: False.
    :param str minion: A node whose pillar is used; needed with several clusters.

    CLI Example:

    .. code-block:: bash

        salt-run kvmha.notify
    """
    from kvmha.operations.cluster.notify import on_master as notify_master

    return job(__opts__, __context__, "notify", notify_master.apply, minion, test=bool(test))

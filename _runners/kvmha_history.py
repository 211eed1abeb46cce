"""List what has happened in the cluster, and who did it."""

from typing import Any

from kvmha.jobs.salt_adapter.loading import virtual
from kvmha.jobs.salt_adapter.modules import typed
from kvmha.jobs.salt_run import names_in, view

__virtualname__ = "kvmha"
__context__: dict[str, Any]
__opts__: dict[str, Any]
__virtual__ = virtual(globals())


@typed
def history(
    name: str | list[str] = "", since: str = "7d", until: str = "", minion: str = ""
) -> dict[str, Any]:
    """List failures, fencings, moves, backups and commands in order of time. Changes nothing.

    Returns text, or ``entries`` with ``--out=json`` and over salt-api. Exits with 1 if no node
    responds.

    :param name: VMs or patterns, also of deleted VMs; ``host:H`` for a host. Default: all.
    :param str since: An age such as ``12h`` or ``365d``, or a date or time in UTC. Default: 7d.
    :param str until: The end, in the same form. Default: now.
    :param str minion: A node whose pillar is used; needed with several clusters.

    CLI Example:

    .. code-block:: bash

        salt-run kvmha.history
        salt-run kvmha.history web1 since=365d
    """
    from kvmha.operations.cluster.history import on_master as history_master

    shown = (history_master.listing, history_master.text)
    options = {"names": names_in(name), "since": since, "until": until}
    return view(__opts__, __context__, "history", shown, minion, **options)

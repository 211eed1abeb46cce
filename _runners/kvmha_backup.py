"""Backups of a cluster's configuration, and drift. ``minion`` names a node among several clusters.

A ``date`` is in UTC, such as ``2026-12-24`` or ``2026-12-24T22:00``: the last backup up to then.
"""

from typing import Any

from kvmha.master import system_backup, system_drift, system_restore
from kvmha.master.system_salt_run import answer_of, is_for_people, job
from kvmha.salt_adapter.modules import ended, loadable, typed

__version__ = "0.1.0"
__virtualname__ = "kvmha"


def __virtual__():
    return loadable(__virtualname__, __version__)


@typed
def backup(reason: str = "on request", minion: str = "") -> dict[str, Any]:
    """Save the cluster's configuration on the master; ``kvmha.backups`` shows the ``reason``.

    Returns the name of the ``backup``: that of the last one, if nothing has changed since. The exit
    status is 1 when something could not be read. Disks of VMs are no part of it.

    CLI Example:

    .. code-block:: bash

        salt-run kvmha.backup reason='before the move to rack 7'
    """
    answer = answer_of(__opts__, system_backup.take, None, minion, reason=reason)
    if not answer.get("backup") and not answer["problems"]:
        answer = {"problems": ["these hosts are not a cluster yet (hint: salt-run kvmha.deploy)"]}
    return _ended({key: value for key, value in answer.items() if value})


@typed
def backups(minion: str = "") -> dict[str, Any]:
    """List the backups with their times and reasons, oldest first. Changes nothing.

    CLI Example:

    .. code-block:: bash

        salt-run kvmha.backups
    """
    return _ended(answer_of(__opts__, system_backup.listed, None, minion))


@typed
def diff(old: str, new: str = "", minion: str = "") -> dict[str, Any]:
    """Show what was changed between the dates ``old`` and ``new``; default: now. Changes nothing.

    CLI Example:

    .. code-block:: bash

        salt-run kvmha.diff 2026-12-01 2026-12-24T22:00
    """
    return job(__opts__, __context__, "diff", system_backup.diff, minion, old=old, new=new)


@typed
def restore(  # noqa: PLR0917 - Salt fills arguments by their names
    date: str,
    only: str = "",
    confirm: str = "",
    allow: str | dict[str, Any] = "",
    test: bool = False,
    minion: str = "",
) -> dict[str, Any]:
    """Bring the cluster's configuration back to the backup of ``date``.

    ``only`` is one object (``cib``, ``cib/vm-web1``, ``domain/web1``, ``corosync.conf/ha-host1``)
    or all of a kind (``domain``). ``test=True`` shows the changes and whom they interrupt,
    ``confirm=CLUSTERNAME`` makes them. ``allow`` is as in ``kvmha.deploy``.

    CLI Example:

    .. code-block:: bash

        salt-run kvmha.restore 2026-12-24 only=cib test=True
    """
    options = {"date": date, "only": only, "allow": allow, "confirm": confirm, "test": test}
    return job(__opts__, __context__, "restore", system_restore.apply, minion, **options)


@typed
def unpack(date: str, path: str, minion: str = "") -> dict[str, Any]:
    """Write the backup of ``date`` into the new folder ``path``, with keys and passwords in clear.

    For ``salt-run`` alone, not for salt-api.

    CLI Example:

    .. code-block:: bash

        salt-run kvmha.unpack 2026-12-24 /root/alpha
    """
    return _ended(answer_of(__opts__, system_backup.unpack, None, minion, date=date, path=path))


@typed
def drift(minion: str = "") -> dict[str, Any]:
    """Show how the cluster differs from the pillar, since when, and by whom. Changes nothing.

    Files and running services are compared. When the result is not that of the last call, it is
    sent as the event ``kvmha/drift/CLUSTERNAME``. The exit status is 1 unless all is the same.

    CLI Example:

    .. code-block:: bash

        salt-run kvmha.drift
    """
    answer = answer_of(__opts__, system_drift.check, None, minion)
    status = ended(__context__, not (answer["problems"] or answer["drift"]))
    is_text = "drift" in answer and is_for_people(__opts__, "drift")
    return status | ({"drift": system_drift.text(answer)} if is_text else answer)


def _ended(answer: dict[str, Any]) -> dict[str, Any]:
    return ended(__context__, "problems" not in answer) | answer

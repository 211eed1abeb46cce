"""Back up, compare and restore a cluster's configuration, and detect drift.

Dates are in UTC, such as ``2026-12-24`` or ``2026-12-24T22:00``. A date selects the last backup
up to that time.
"""

from typing import Any

from kvmha.jobs.salt_adapter.loading import virtual
from kvmha.jobs.salt_adapter.modules import exit_status, is_for_people, typed
from kvmha.jobs.salt_run import answer_of, job

__virtualname__ = "kvmha"
__context__: dict[str, Any]
__opts__: dict[str, Any]
__virtual__ = virtual(globals())


@typed
def backup(reason: str = "on request", minion: str = "") -> dict[str, Any]:
    """Save the cluster's configuration on the master. VM disks are not included.

    Returns the name of the ``backup``, or of the previous one if nothing has changed. Exits with
    1 if something could not be read.

    :param str reason: Comment that ``kvmha.backups`` shows. Default: ``on request``.
    :param str minion: A node whose pillar is used; needed with several clusters.

    CLI Example:

    .. code-block:: bash

        salt-run kvmha.backup reason='before the move to rack 7'
    """
    from kvmha.operations.config_backup import on_master as config_backup

    answer = answer_of(__opts__, config_backup.take, None, minion, reason=reason)
    if not answer.get("backup") and not answer["problems"]:
        answer = {"problems": ["these hosts are not a cluster yet (hint: salt-run kvmha.deploy)"]}
    return _ended({key: value for key, value in answer.items() if value})


@typed
def backups(minion: str = "") -> dict[str, Any]:
    """List the backups with their times and reasons, oldest first. Changes nothing.

    :param str minion: A node whose pillar is used; needed with several clusters.

    CLI Example:

    .. code-block:: bash

        salt-run kvmha.backups
    """
    from kvmha.operations.config_backup import on_master as config_backup

    return _ended(answer_of(__opts__, config_backup.listed, None, minion))


@typed
def diff(old: str, new: str = "", minion: str = "") -> dict[str, Any]:
    """Show the configuration changes between two dates. Changes nothing.

    :param str old: Date of the earlier backup, in UTC.
    :param str new: Date of the later backup. Default: the current configuration.
    :param str minion: A node whose pillar is used; needed with several clusters.

    CLI Example:

    .. code-block:: bash

        salt-run kvmha.diff 2026-12-01 2026-12-24T22:00
    """
    from kvmha.operations.config_backup import on_master as config_backup

    return job(__opts__, __context__, "diff", config_backup.diff, minion, old=old, new=new)


@typed
def restore(  # noqa: PLR0917 - Salt fills arguments by their names
    date: str,
    only: str = "",
    confirm: str = "",
    allow: str | dict[str, Any] = "",
    test: bool = False,
    minion: str = "",
) -> dict[str, Any]:
    """Restore the cluster's configuration from a backup.

    :param str date: Date of the backup, in UTC.
    :param str only: One object (``cib``, ``cib/vm-web1``, ``domain/web1``,
        ``corosync.conf/ha-host1``) or one type of object (``domain``). Default: all.
    :param str confirm: The cluster's name. Required to make changes.
    :param allow: Permitted disruption, as in ``kvmha.deploy``.
    :param bool test: Only show the plan. Default: False.
    :param str minion: A node whose pillar is used; needed with several clusters.

    CLI Example:

    .. code-block:: bash

        salt-run kvmha.restore 2026-12-24 only=cib test=True
    """
    from kvmha.operations.cluster.config_restore import on_master as config_restore

    options = {"date": date, "only": only, "allow": allow, "confirm": confirm, "test": test}
    return job(__opts__, __context__, "restore", config_restore.apply, minion, **options)


@typed
def unpack(date: str, path: str, minion: str = "") -> dict[str, Any]:
    """Extract a backup, including keys and passwords in plain text.

    Not available over salt-api.

    :param str date: Date of the backup, in UTC.
    :param str path: New directory to write to.
    :param str minion: A node whose pillar is used; needed with several clusters.

    CLI Example:

    .. code-block:: bash

        salt-run kvmha.unpack 2026-12-24 /var/tmp/alpha
    """
    from kvmha.operations.config_backup import on_master as config_backup

    return _ended(answer_of(__opts__, config_backup.unpack, None, minion, date=date, path=path))


@typed
def drift(minion: str = "") -> dict[str, Any]:
    """Show how the cluster differs from the pillar, since when, and who changed it.

    Changes nothing. Compares files and running services. If the result differs from the previous
    call, sends it as the event ``kvmha/drift/CLUSTERNAME``. Exits with 1 unless everything
    matches.

    :param str minion: A node whose pillar is used; needed with several clusters.

    CLI Example:

    .. code-block:: bash

        salt-run kvmha.drift
    """
    from kvmha.operations.status import drift as status_drift

    answer = answer_of(__opts__, status_drift.check, None, minion)
    status = exit_status(__context__, not (answer["problems"] or answer["drift"]))
    is_text = "drift" in answer and is_for_people(__opts__, "drift")
    return status | ({"drift": status_drift.text(answer)} if is_text else answer)


def _ended(answer: dict[str, Any]) -> dict[str, Any]:
    return exit_status(__context__, "problems" not in answer) | answer

"""Back up the data of virtual machines, and list the backups."""

from typing import Any

from kvmha.jobs.system_salt_run import answer_of, job
from kvmha.salt_adapter.modules import exit_status, is_for_people, loadable, typed
from kvmha.vm_backup import system_master as vm_backup

__version__ = "0.1.0"
__virtualname__ = "kvmha"
__context__: dict[str, Any]
__opts__: dict[str, Any]


def __virtual__() -> str | tuple[bool, str]:
    return loadable(__virtualname__, __version__)


@typed
def backup_vm(
    name: str | list[str], full: bool = False, test: bool = False, minion: str = ""
) -> dict[str, Any]:
    """Back up running or stopped VMs to ``vm_backups.directory``, and expire their old backups.

    Guests keep running. Exits with 1 if a backup fails. If the command is interrupted, the nodes
    finish the backups.

    :param name: Name of the VM, or several names separated by commas.
    :param bool full: Copy everything, even if an incremental backup is possible. Default: False.
    :param bool test: Only show the plan. Default: False.
    :param str minion: A node whose pillar is used; needed with several clusters.

    CLI Example:

    .. code-block:: bash

        salt-run kvmha.backup_vm web1,db1 test=True
    """
    options = {"vms": _names(name), "full": full, "test": test}
    return job(__opts__, __context__, "backup_vm", vm_backup.apply, minion, **options)


@typed
def vm_backups(name: str | list[str] = "", cluster: str = "", minion: str = "") -> dict[str, Any]:
    """List the backups of VMs, including VMs that are no longer in the pillar. Changes nothing.

    :param name: Name of the VM, or several names separated by commas. Default: all.
    :param str cluster: The cluster that made the backups. Default: this one.
    :param str minion: A node whose pillar is used; needed with several clusters.

    CLI Example:

    .. code-block:: bash

        salt-run kvmha.vm_backups web1
    """
    answer = answer_of(__opts__, vm_backup.listing, None, minion, vms=_names(name), cluster=cluster)
    status = exit_status(__context__, "backups" in answer)
    if "backups" in answer and is_for_people(__opts__, "vm_backups"):
        return status | {"status": vm_backup.text(answer)}
    return status | answer


def _names(name: str | list[str]) -> list[str]:
    return list(dict.fromkeys(name.replace(",", " ").split() if isinstance(name, str) else name))

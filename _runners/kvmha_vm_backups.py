"""Back up the data of virtual machines, and list and delete the backups."""

from typing import Any

from kvmha.jobs.salt_adapter.loading import virtual
from kvmha.jobs.salt_adapter.modules import typed
from kvmha.jobs.salt_run import job, names_in, view

__virtualname__ = "kvmha"
__context__: dict[str, Any]
__opts__: dict[str, Any]
__virtual__ = virtual(globals())


@typed
def backup_vm(
    name: str | list[str], full: bool = False, test: bool = False, minion: str = ""
) -> dict[str, Any]:
    """Back up running or stopped VMs to ``vm_backups.directory``, and expire their old backups.

    Guests keep running. Exits with 1 if a backup fails. If the command is interrupted, the nodes
    finish the backups.

    :param name: VMs: ``web1,web2``, ``web*``, ``tag:T``, ``tier:T`` or ``host:H``.
    :param bool full: Copy everything, even if an incremental backup is possible. Default: False.
    :param bool test: Only show the plan. Default: False.
    :param str minion: A node whose pillar is used; needed with several clusters.

    CLI Example:

    .. code-block:: bash

        salt-run kvmha.backup_vm web1,db1 test=True
    """
    from kvmha.operations.vm.backup import on_master as vm_backup

    options = {"vms": names_in(name), "full": full, "test": test}
    return job(__opts__, __context__, "backup_vm", vm_backup.apply, minion, **options)


@typed
def delete_backup(
    name: str,
    backup: str | list[str] = "",
    *,
    cluster: str = "",
    confirm: str = "",
    test: bool = False,
    minion: str = "",
) -> dict[str, Any]:
    """Delete a backup of a VM, and the incremental backups that build on it.

    The VM need not be in the pillar. Refused while a backup, restore or proof uses its backups.

    :param str name: Name of the VM.
    :param backup: Name of the backup, or several names separated by commas.
    :param str cluster: The cluster that made the backup. Default: this one.
    :param str confirm: The name of the VM.
    :param bool test: Only show the plan. Default: False.
    :param str minion: A node whose pillar is used; needed with several clusters.

    CLI Example:

    .. code-block:: bash

        salt-run kvmha.delete_backup web1 backup=20261227T220000Z test=True
    """
    from kvmha.operations.vm.backup import on_master as vm_backup

    options = {
        "vm": name,
        "names": names_in(backup),
        "cluster": cluster,
        "confirm": confirm,
        "test": test,
    }
    return job(__opts__, __context__, "delete_backup", vm_backup.delete, minion, **options)


@typed
def vm_backups(name: str | list[str] = "", cluster: str = "", minion: str = "") -> dict[str, Any]:
    """List the backups of VMs, including VMs that are no longer in the pillar. Changes nothing.

    :param name: VMs: ``web1,web2``, ``web*``, ``tag:T``, ``tier:T`` or ``host:H``. Default: all.
    :param str cluster: The cluster that made the backups. Default: this one.
    :param str minion: A node whose pillar is used; needed with several clusters.

    CLI Example:

    .. code-block:: bash

        salt-run kvmha.vm_backups web1
    """
    from kvmha.operations.vm.backup import on_master as vm_backup

    shown, options = (
        (vm_backup.listing, vm_backup.text),
        {"names": names_in(name), "cluster": cluster},
    )
    return view(__opts__, __context__, "vm_backups", shown, minion, **options)

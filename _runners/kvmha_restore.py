"""Restore VMs from the backups of their data, and prove that these boot."""

from typing import Any

from kvmha.jobs.salt_adapter.loading import virtual
from kvmha.jobs.salt_adapter.modules import typed
from kvmha.jobs.salt_run import job

__virtualname__ = "kvmha"
__context__: dict[str, Any]
__opts__: dict[str, Any]
__virtual__ = virtual(globals())


@typed
def restore_vm(  # noqa: PLR0917 - Salt fills arguments by their names
    name: str,
    backup: str = "",
    to: str = "",
    cluster: str = "",
    confirm: str = "",
    allow: str | dict[str, Any] = "",
    test: bool = False,
    minion: str = "",
    delete_first: bool = False,
) -> dict[str, Any]:
    """Restore the disks, UEFI variables and TPM of a VM from a backup, or clone the VM.

    A running VM is shut down, and started again. A restore in place deletes its snapshots. For a
    VM that is not in the pillar, its ``entry`` is returned, and saved for ``kvmha.start_vm``.
    ``kvmha.tasks`` shows the progress and the outcome.

    :param str name: Name of the VM whose backup is restored.
    :param str backup: Name of the backup. Default: the newest, if all are of one VM.
    :param str to: Name of a new VM, which gets its own UUID and MAC addresses. Default: in place.
    :param str cluster: The cluster that made the backup. Default: this one.
    :param str confirm: The restored VM's name. Required to replace data.
    :param allow: Must permit the loss of replaced data: ``'{data_loss: [NAME]}'``.
    :param bool test: Only show the plan. Default: False.
    :param str minion: A node whose pillar is used; needed with several clusters.
    :param bool delete_first: For a VM that does not fit twice: verify the backup, stop the VM, and
        delete its disk files before the copy. Default: False.

    CLI Example:

    .. code-block:: bash

        salt-run kvmha.restore_vm web1 test=True
        salt-run kvmha.restore_vm web1 backup=20261227T020000Z to=web2
    """
    from kvmha.operations.vm.restore import on_master as vm_restore
    from kvmha.operations.vm.restore.survey import Request

    request = Request(name, backup, to, cluster, delete_first)
    options = {"request": request, "allow": allow, "confirm": confirm, "test": test}
    return job(__opts__, __context__, "restore_vm", vm_restore.apply, minion, **options)


@typed
def prove_backup(
    name: str, backup: str = "", node: str = "", test: bool = False, minion: str = ""
) -> dict[str, Any]:
    """Verify a backup of a VM, boot it without a network, and record whether the guest answered.

    The VM keeps running. Exits with 1 unless the guest answered.

    :param str name: Name of the VM.
    :param str backup: Name of the backup. Default: the newest.
    :param str node: Node that boots the backup. Default: the least loaded one.
    :param bool test: Only show the plan. Default: False.
    :param str minion: A node whose pillar is used; needed with several clusters.

    CLI Example:

    .. code-block:: bash

        salt-run kvmha.prove_backup web1
    """
    from kvmha.operations.vm.backup import proof

    options = {"vm": name, "backup": backup, "node": node, "test": test}
    return job(__opts__, __context__, "prove_backup", proof.apply, minion, **options)

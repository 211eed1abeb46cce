"""Take, list, revert to and delete the snapshots of a VM."""

from collections.abc import Callable
from typing import Any

from kvmha.jobs.salt_adapter.loading import virtual
from kvmha.jobs.salt_adapter.modules import typed
from kvmha.jobs.salt_run import job, view

__virtualname__ = "kvmha"
__context__: dict[str, Any]
__opts__: dict[str, Any]
__virtual__ = virtual(globals())


@typed
def snapshot_vm(
    name: str, snapshot: str = "", description: str = "", test: bool = False, minion: str = ""
) -> dict[str, Any]:
    """Take a snapshot of a running or stopped VM: its disks, XML, UEFI variables and TPM.

    If the VM already has a snapshot of that name, it is kept, and no new one is taken.

    :param str name: Name of the VM.
    :param str snapshot: Name of the new snapshot. Default: ``at-`` and the UTC time.
    :param str description: Comment that ``kvmha.snapshots`` shows.
    :param bool test: Only show the plan. Default: False.
    :param str minion: A node whose pillar is used; needed with several clusters.

    CLI Example:

    .. code-block:: bash

        salt-run kvmha.snapshot_vm web1 before-update
    """
    from kvmha.operations.vm.snapshot import on_master as vm_snapshot

    options = {"vm": name, "name": snapshot, "description": description}
    return _job("snapshot_vm", vm_snapshot.create, minion, test=test, **options)


@typed
def snapshots(name: str = "", minion: str = "") -> dict[str, Any]:
    """List snapshots with their age and size, oldest first. Changes nothing.

    Returns a table, or structured data with ``--out=json`` and over salt-api.

    :param str name: Name of a VM. Default: all in the pillar.
    :param str minion: A node whose pillar is used; needed with several clusters.

    CLI Example:

    .. code-block:: bash

        salt-run kvmha.snapshots
    """
    from kvmha.operations.vm.snapshot import on_master as vm_snapshot

    shown = (vm_snapshot.listed, vm_snapshot.text)
    return view(__opts__, __context__, "snapshots", shown, minion, vm=name)


@typed
def revert_vm(  # noqa: PLR0917 - Salt fills arguments by their names
    name: str,
    snapshot: str,
    confirm: str = "",
    test: bool = False,
    minion: str = "",
    allow: str | dict[str, Any] = "",
) -> dict[str, Any]:
    """Power a VM off, take it back to a snapshot, and start it again if it was running.

    All that the VM has written since then is lost, and so are its later snapshots.

    :param str name: Name of the VM.
    :param str snapshot: Name of the snapshot, which is kept.
    :param str confirm: The VM's name. Required to make changes.
    :param bool test: Only show the plan. Default: False.
    :param str minion: A node whose pillar is used; needed with several clusters.
    :param allow: Permitted disruption, as in ``kvmha.deploy``.

    CLI Example:

    .. code-block:: bash

        salt-run kvmha.revert_vm web1 before-update confirm=web1
    """
    from kvmha.operations.vm.snapshot import on_master as vm_snapshot

    options = {"vm": name, "name": snapshot, "confirm": confirm}
    return _job("revert_vm", vm_snapshot.revert, minion, allow=allow, test=test, **options)


@typed
def delete_snapshot(
    name: str, snapshot: str, confirm: str = "", test: bool = False, minion: str = ""
) -> dict[str, Any]:
    """Delete a snapshot. The VM keeps running, and keeps its current data.

    :param str name: Name of the VM.
    :param str snapshot: Name of the snapshot.
    :param str confirm: The VM's name. Required to make changes.
    :param bool test: Only show the plan. Default: False.
    :param str minion: A node whose pillar is used; needed with several clusters.

    CLI Example:

    .. code-block:: bash

        salt-run kvmha.delete_snapshot web1 before-update confirm=web1
    """
    from kvmha.operations.vm.snapshot import on_master as vm_snapshot

    options = {"vm": name, "name": snapshot, "confirm": confirm}
    return _job("delete_snapshot", vm_snapshot.delete, minion, test=test, **options)


def _job(
    function: str, work: Callable[..., dict[str, Any]], minion: str, **options: Any
) -> dict[str, Any]:
    return job(__opts__, __context__, function, work, minion, **options)

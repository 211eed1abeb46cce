"""Clone VMs."""

from typing import Any

from kvmha.jobs.salt_adapter.loading import virtual
from kvmha.jobs.salt_adapter.modules import typed
from kvmha.jobs.salt_run import job

__virtualname__ = "kvmha"
__context__: dict[str, Any]
__opts__: dict[str, Any]
__virtual__ = virtual(globals())


@typed
def clone_vm(  # noqa: PLR0917 - Salt fills arguments by their names
    name: str,
    to: str,
    snapshot: str = "",
    filesystem: str = "",
    test: bool = False,
    minion: str = "",
) -> dict[str, Any]:
    """Copy a VM, or one of its snapshots, to a new VM with its own UUID and MAC addresses.

    A running VM keeps running. The result has the clone's ``entry``: add it to the pillar, and
    deploy to start the clone. ``kvmha.tasks`` shows the progress.

    :param str name: Name of the VM to copy.
    :param str to: Name of the new VM.
    :param str snapshot: Name of the snapshot to copy. Default: the VM as it is now.
    :param str filesystem: Cluster filesystem for the new VM. Default: that of the original.
    :param bool test: Only show the plan. Default: False.
    :param str minion: A node whose pillar is used; needed with several clusters.

    CLI Example:

    .. code-block:: bash

        salt-run kvmha.clone_vm web1 web2
        salt-run kvmha.clone_vm web1 web2 snapshot=before-update
    """
    from kvmha.operations.vm.clone import on_master as vm_clone
    from kvmha.operations.vm.clone.on_node import Request

    request = Request(name, to, snapshot, filesystem)
    return job(
        __opts__, __context__, "clone_vm", vm_clone.apply, minion, request=request, test=test
    )

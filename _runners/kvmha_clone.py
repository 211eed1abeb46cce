"""Clone VMs."""

from collections.abc import Callable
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
    start: bool = False,
) -> dict[str, Any]:
    """Copy a VM, or one of its snapshots, to a new VM with its own UUID and MAC addresses.

    A running VM keeps running. The clone's pillar ``entry`` is returned, and saved for
    ``kvmha.start_vm``. ``kvmha.tasks`` shows the progress.

    :param str name: Name of the VM to copy.
    :param str to: Name of the new VM.
    :param str snapshot: Name of the snapshot to copy. Default: the VM as it is now.
    :param str filesystem: Cluster filesystem for the new VM. Default: that of the original.
    :param bool test: Only show the plan. Default: False.
    :param str minion: A node whose pillar is used; needed with several clusters.
    :param bool start: Add the clone to the pillar like ``kvmha.create_vm``, and start it.
        Default: False.

    CLI Example:

    .. code-block:: bash

        salt-run kvmha.clone_vm web1 web2 start=True
        salt-run kvmha.clone_vm web1 web2 snapshot=before-update
    """
    from kvmha.operations.vm.clone import on_master as vm_clone
    from kvmha.operations.vm.clone.on_node import Request

    request = Request(name, to, snapshot, filesystem)
    work: Callable[..., dict[str, Any]] = vm_clone.apply
    options: dict[str, Any] = {"request": request, "test": test}
    if start:
        from kvmha.operations.deployment.vm_entries.saved import start_copy
        from kvmha.operations.plans.outline_vms import summarized

        options |= {"vm": to, "copy": work, "applies_pillar": True}
        work = summarized(start_copy)
    return job(__opts__, __context__, "clone_vm", work, minion, **options)

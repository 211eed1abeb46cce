"""Import VMs from VMware and VirtualBox."""

from typing import Any

from kvmha.jobs.salt_adapter.loading import virtual
from kvmha.jobs.salt_adapter.modules import typed
from kvmha.jobs.salt_run import job

__virtualname__ = "kvmha"
__context__: dict[str, Any]
__opts__: dict[str, Any]
__virtual__ = virtual(globals())


@typed
def import_vm(  # noqa: PLR0917 - Salt fills arguments by their names
    source: str,
    name: str = "",
    networks: str | dict[str, Any] = "",
    filesystem: str = "",
    virtio: bool = False,
    test: bool = False,
    minion: str = "",
) -> dict[str, Any]:
    """Copy the disks of an OVA, OVF or VMX to a new VM directory, and save its pillar entry.

    Overwrites nothing, and starts no VM: ``kvmha.start_vm`` does that. Repeat the command to
    continue an interrupted run.

    :param str source: The file on the nodes: on a cluster filesystem, or below
        ``vm_backups.directory``.
    :param str name: Name of the new VM. Default: its name in the file.
    :param networks: Bridge or libvirt network for all cards, or one for each of the VM's
        networks: ``'{VM Network: br0, DMZ: {bridge: br1, vlan: 42}}'``.
    :param str filesystem: Cluster filesystem for the VM. Default: the first one.
    :param bool virtio: The guest has virtio drivers: do not run virt-v2v. Default: False.
    :param bool test: Only show the hardware, the obstacles and the plan. Default: False.
    :param str minion: A node whose pillar is used; needed with several clusters.

    CLI Example:

    .. code-block:: bash

        salt-run kvmha.import_vm /srv/vmstore/import/web9.ova networks=br0 test=True
    """
    from kvmha.operations.vm.importing import on_master as importing
    from kvmha.operations.vm.importing.desired import Request

    options = {"request": Request(source, name, filesystem), "networks": networks, "virtio": virtio}
    return job(__opts__, __context__, "import_vm", importing.apply, minion, test=test, **options)

"""Change the CD of a VM, and boot from it."""

from typing import Any

from kvmha.jobs.salt_adapter.loading import virtual
from kvmha.jobs.salt_adapter.modules import typed
from kvmha.jobs.salt_run import job

__virtualname__ = "kvmha"
__context__: dict[str, Any]
__opts__: dict[str, Any]
__virtual__ = virtual(globals())


@typed
def cdrom(  # noqa: PLR0917 - Salt fills arguments by their names
    name: str,
    iso: str = "",
    eject: bool = False,
    boot: bool = False,
    force: bool = False,
    confirm: str = "",
    test: bool = False,
    minion: str = "",
    allow: str | dict[str, Any] = "",
) -> dict[str, Any]:
    """Insert, eject or show the CD of a VM, or boot once from it.

    The guest keeps running, even if it has locked the tray. The CD stays through failovers and
    deployments, until the VM's ``cdrom`` changes in the pillar.

    :param str name: Name of the VM.
    :param str iso: Image to insert, from the directory ``iso`` of the VM's filesystem.
    :param bool eject: Empty the drive. Default: False.
    :param bool boot: Restart or start the VM from its CD. Default: False.
    :param bool force: With ``boot``, power the guest off without a shutdown. Default: False.
    :param str confirm: For a restart, the names of the VMs that stop.
    :param bool test: Only show the plan. Default: False.
    :param str minion: A node whose pillar is used; needed with several clusters.
    :param allow: Permitted disruption, as in ``kvmha.deploy``; replaces ``confirm``.

    CLI Example:

    .. code-block:: bash

        salt-run kvmha.cdrom web1 rescue.iso boot=True confirm=web1
        salt-run kvmha.cdrom web1 tools.iso
        salt-run kvmha.cdrom web1 eject=True
    """
    from kvmha.operations.vm.cdrom import on_master as vm_cdrom

    options = {"vm": name, "iso": iso, "eject": eject, "boot": boot, "force": force}
    consent = {"confirm": confirm, "allow": allow, "test": test}
    return job(__opts__, __context__, "cdrom", vm_cdrom.apply, minion, **options, **consent)

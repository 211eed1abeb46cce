"""List, start, stop, restart, move and rename VMs, and reach their consoles."""

from collections.abc import Callable
from typing import Any

from kvmha.jobs.salt_adapter.loading import virtual
from kvmha.jobs.salt_adapter.modules import typed
from kvmha.jobs.salt_run import job, names_in, view

__virtualname__ = "kvmha"
__context__: dict[str, Any]
__opts__: dict[str, Any]
__virtual__ = virtual(globals())


@typed
def vms(name: str | list[str] = "", minion: str = "") -> dict[str, Any]:
    """List VMs with state, host, addresses, last backup, and usage. Changes nothing.

    Returns a table, or structured data with ``--out=json`` and over salt-api.
    Exits with 1 if the state of a VM is unknown.

    :param name: VMs: ``web1,web2``, ``web*``, ``tag:T``, ``tier:T`` or ``host:H``. Default: all.
    :param str minion: A node whose pillar is used; needed with several clusters.

    CLI Example:

    .. code-block:: bash

        salt-run kvmha.vms
    """
    from kvmha.operations.vm.listing import on_master as listing

    shown = (listing.listing, listing.text)
    return view(__opts__, __context__, "vms", shown, minion, vms=names_in(name))


@typed
def start_vm(
    name: str | list[str],
    confirm: str = "",
    test: bool = False,
    minion: str = "",
    allow: str | dict[str, Any] = "",
) -> dict[str, Any]:
    """Start VMs that are stopped, failed or paused, and wait until they run.

    A new clone, or another VM with a saved entry, is first added to the pillar and deployed.

    :param name: VMs: ``web1,web2``, ``web*``, ``tag:T``, ``tier:T`` or ``host:H``.
    :param str confirm: Needed only if other VMs must make room: their names.
    :param bool test: Only show the plan. Default: False.
    :param str minion: A node whose pillar is used; needed with several clusters.
    :param allow: Permitted disruption, as in ``kvmha.deploy``. Replaces ``confirm``.

    CLI Example:

    .. code-block:: bash

        salt-run kvmha.start_vm web1
    """
    from kvmha.operations.deployment.vm_entries.starting import start

    return _job(
        "start_vm",
        start,
        minion,
        vms=names_in(name),
        confirm=confirm,
        allow=allow,
        test=test,
    )


@typed
def stop_vm(  # noqa: PLR0917 - Salt fills arguments by their names
    name: str | list[str],
    confirm: str = "",
    force: bool = False,
    test: bool = False,
    minion: str = "",
    allow: str | dict[str, Any] = "",
) -> dict[str, Any]:
    """Shut down VMs, and keep them stopped until ``kvmha.start_vm``.

    :param name: VMs: ``web1,web2``, ``web*``, ``tag:T``, ``tier:T`` or ``host:H``.
    :param str confirm: Their names, in any order. Required to stop a running VM.
    :param bool force: Cut the power without a shutdown. Default: False.
    :param bool test: Only show the plan. Default: False.
    :param str minion: A node whose pillar is used; needed with several clusters.
    :param allow: Permitted disruption, as in ``kvmha.deploy``. Replaces ``confirm``.

    CLI Example:

    .. code-block:: bash

        salt-run kvmha.stop_vm web1 confirm=web1
    """
    from kvmha.operations.vm.power import on_master as vm_power

    options = {"vms": names_in(name), "force": force, "confirm": confirm}
    return _job("stop_vm", vm_power.stop, minion, allow=allow, test=test, **options)


@typed
def restart_vm(  # noqa: PLR0917 - Salt fills arguments by their names
    name: str | list[str],
    confirm: str = "",
    to: str = "",
    window: str = "",
    test: bool = False,
    minion: str = "",
    force: bool = False,
    allow: str | dict[str, Any] = "",
) -> dict[str, Any]:
    """Shut down VMs and start them again, one after the other. Pending changes take effect.

    Exits with 1 if the restart is refused, or if a VM is not running afterwards.

    :param name: VMs: ``web1,web2``, ``web*``, ``tag:T``, ``tier:T`` or ``host:H``.
    :param str confirm: Their names, and those of the VMs that stop with them: ``db1,ap1``.
    :param str to: Node to start the VMs on. Default: their current nodes.
    :param str window: Wait until the restart fits into this period of the master's local time,
        such as ``22:00-02:00``. Default: restart now.
    :param bool test: Only show the plan. Default: False.
    :param str minion: A node whose pillar is used; needed with several clusters.
    :param bool force: Cut the power without a shutdown. Default: False.
    :param allow: Permitted disruption, as in ``kvmha.deploy``. Replaces ``confirm``.

    CLI Example:

    .. code-block:: bash

        salt-run kvmha.restart_vm web1 test=True
        salt-run kvmha.restart_vm web1 confirm=web1 to=ha-host2 window=22:00-23:00
    """
    from kvmha.operations.vm.restart import on_master as vm_restart

    options = {"vms": names_in(name), "to": to, "window": window, "confirm": confirm}
    return _job(
        "restart_vm", vm_restart.apply, minion, force=force, allow=allow, test=test, **options
    )


@typed
def move_vm(  # noqa: PLR0917 - Salt fills arguments by their names
    name: str | list[str],
    to: str,
    confirm: str = "",
    test: bool = False,
    minion: str = "",
    allow: str | dict[str, Any] = "",
) -> dict[str, Any]:
    """Move VMs to another node: live if they have ``migrate``, else by a restart.

    Leaves no constraint. Refused if a live migration would fail, or if the VM would move back.

    :param name: VMs: ``web1,web2``, ``web*``, ``tag:T``, ``tier:T`` or ``host:H``.
    :param str to: The node.
    :param str confirm: Names of the VMs that restart, if any.
    :param bool test: Only show the plan. Default: False.
    :param str minion: A node whose pillar is used; needed with several clusters.
    :param allow: Permitted disruption, as in ``kvmha.deploy``. Replaces ``confirm``.

    CLI Example:

    .. code-block:: bash

        salt-run kvmha.move_vm web1 to=ha-host2
    """
    from kvmha.operations.vm.move import on_master as vm_move

    options = {"vms": names_in(name), "to": to, "confirm": confirm}
    return _job("move_vm", vm_move.apply, minion, allow=allow, test=test, **options)


@typed
def rename_vm(
    name: str,
    confirm: str = "",
    test: bool = False,
    minion: str = "",
    allow: str | dict[str, Any] = "",
) -> dict[str, Any]:
    """Give a VM its new name in the pillar, where ``former_names`` lists the present one.

    A running VM restarts once. It keeps its UUID, MAC addresses, disks, snapshots and backups.

    :param str name: The new name.
    :param str confirm: The new name, and those of the VMs that restart with it.
    :param bool test: Only show the plan. Default: False.
    :param str minion: A node whose pillar is used; needed with several clusters.
    :param allow: Permitted disruption, as in ``kvmha.deploy``. Replaces ``confirm``.

    CLI Example:

    .. code-block:: bash

        salt-run kvmha.rename_vm wiki confirm=wiki
    """
    from kvmha.operations.vm.rename import on_master as vm_rename

    return _job(
        "rename_vm",
        vm_rename.apply,
        minion,
        applies_pillar=True,
        vm=name,
        allow=allow,
        confirm=confirm,
        test=test,
    )


@typed
def tasks(name: str | list[str] = "", minion: str = "") -> dict[str, Any]:
    """List backups, proofs, restores, imports, adoptions, merges and moves. Changes nothing.

    Shows the progress or outcome of each VM's latest task of each kind, for at least 30 days.
    Returns a table, or structured data with ``--out=json`` and over salt-api.

    :param name: VMs: ``web1,web2``, ``web*``, ``tag:T``, ``tier:T`` or ``host:H``. Default: all.
    :param str minion: A node whose pillar is used; needed with several clusters.

    CLI Example:

    .. code-block:: bash

        salt-run kvmha.tasks
    """
    from kvmha.operations.vm.tasks import on_master as vm_tasks

    shown = (vm_tasks.listing, vm_tasks.text)
    return view(__opts__, __context__, "tasks", shown, minion, vms=names_in(name))


@typed
def cancel(name: str | list[str], test: bool = False, minion: str = "") -> dict[str, Any]:
    """Cancel the tasks and live migrations of VMs, and wait until they have ended.

    Works while another command runs: the one that began the work then fails.

    :param name: VMs: ``web1,web2``, ``web*``, ``tag:T``, ``tier:T`` or ``host:H``.
    :param bool test: Only show the progress. Default: False.
    :param str minion: A node whose pillar is used; needed with several clusters.

    CLI Example:

    .. code-block:: bash

        salt-run kvmha.cancel web1
    """
    from kvmha.operations.vm.tasks import on_master as vm_tasks

    return _job("cancel", vm_tasks.cancel, minion, vms=names_in(name), test=test)


@typed
def console(name: str, screenshot: str = "", minion: str = "") -> dict[str, Any]:
    """Show a VM's last serial output, and the ssh commands for its consoles. Changes nothing.

    On a terminal, the command ``kvmha`` opens the serial console instead. Leave it with Ctrl-].

    :param str name: Name of the VM.
    :param str screenshot: PNG file to write the VM's screen to. Not available over salt-api.
    :param str minion: A node whose pillar is used; needed with several clusters.

    CLI Example:

    .. code-block:: bash

        salt-run kvmha.console web1
        salt-run kvmha.console web1 screenshot=/tmp/web1.png
    """
    from kvmha.operations.vm.console import on_master as vm_console

    shown = (vm_console.console, vm_console.text)
    return view(__opts__, __context__, "console", shown, minion, vm=name, screenshot=screenshot)


@typed
def suspend_checks(
    name: str | list[str], duration: str | int = "1h", test: bool = False, minion: str = ""
) -> dict[str, Any]:
    """Ignore failed guest checks of VMs for a while. A crash or a host failure still restarts them.

    :param name: VMs: ``web1,web2``, ``web*``, ``tag:T``, ``tier:T`` or ``host:H``.
    :param duration: Time from now, up to ``24h``. ``0`` ends the suspension. Default: ``1h``.
    :param bool test: Only show the plan. Default: False.
    :param str minion: A node whose pillar is used; needed with several clusters.

    CLI Example:

    .. code-block:: bash

        salt-run kvmha.suspend_checks web1 duration=2h
    """
    from kvmha.operations.vm.checks import on_master as vm_checks

    options = {"vms": names_in(name), "duration": str(duration)}
    return _job("suspend_checks", vm_checks.suspend, minion, test=test, **options)


def _job(
    function: str, work: Callable[..., dict[str, Any]], minion: str, **options: Any
) -> dict[str, Any]:
    return job(__opts__, __context__, function, work, minion, **options)

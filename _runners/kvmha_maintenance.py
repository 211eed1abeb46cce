"""Planned work on a running cluster. ``minion`` names a node where the master has several."""

from collections.abc import Callable
from typing import Any

from kvmha.master import system_maintenance, system_patch, system_rotation, system_shutdown
from kvmha.master import system_vm_deletion as vm_deletion
from kvmha.master import system_vm_restart as vm_restart
from kvmha.master.system_salt_run import job
from kvmha.salt_adapter.modules import loadable, typed

__version__ = "0.1.0"
__virtualname__ = "kvmha"


def __virtual__():
    return loadable(__virtualname__, __version__)


@typed
def restart_vm(  # noqa: PLR0917 - Salt fills arguments by their names
    name: str,
    confirm: str = "",
    to: str = "",
    window: str = "",
    test: bool = False,
    minion: str = "",
) -> dict[str, Any]:
    """Shut the VM ``name`` down and start it again, so that it takes its pending changes.

    ``test=True`` shows what is interrupted. ``confirm`` is the VM's name, followed by those of the
    VMs that stop with it: ``db1,ap1``. ``to`` is the node to start on; default: where it runs.
    With ``window`` (``22:00-02:00``, the master's local time) the command waits until the restart
    fits into it. The exit status is 1 when it is refused, or the VM does not run afterwards.

    CLI Example:

    .. code-block:: bash

        salt-run kvmha.restart_vm web1 test=True
        salt-run kvmha.restart_vm web1 confirm=web1 to=ha-host2 window=22:00-23:00
    """
    options = {"vm": name, "to": to, "window": window, "confirm": confirm}
    return _job("restart_vm", vm_restart.apply, minion, test=test, **options)


@typed
def maintenance(  # noqa: PLR0917 - Salt fills arguments by their names
    node: str,
    confirm: str = "",
    end: bool = False,
    allow: str | dict[str, Any] = "",
    test: bool = False,
    minion: str = "",
) -> dict[str, Any]:
    """Take ``node`` out of service, so that it may be switched off; ``end`` brings it back.

    Its VMs move, it leaves the shared storage, and its cluster services stop until the end.
    ``test=True`` shows that, ``confirm=NODE`` does it. VMs that cannot migrate live need ``allow``,
    as in ``kvmha.deploy``. The same command continues a run that was killed.

    CLI Example:

    .. code-block:: bash

        salt-run kvmha.maintenance ha-host2 test=True
    """
    options = {"node": node, "end": end, "allow": allow, "confirm": confirm}
    return _job("maintenance", system_maintenance.apply, minion, test=test, **options)


@typed
def patch(
    confirm: str = "",
    until: str = "",
    allow: str | dict[str, Any] = "",
    test: bool = False,
    minion: str = "",
) -> dict[str, Any]:
    """Update the packages of all hosts in turn, each in maintenance, with a reboot where needed.

    ``test=True`` shows the updates, ``confirm=CLUSTERNAME`` installs them. No further host is begun
    that would not be back at ``until`` (``05:00``, the master's local time), by the longest turn so
    far. ``allow`` is as in ``kvmha.maintenance``. Stops at the first problem; the same command
    continues.

    CLI Example:

    .. code-block:: bash

        salt-run kvmha.patch test=True
    """
    for word in map(str, __opts__.get("arg") or ()):
        if word.startswith("until=") and until.isdigit():  # as YAML 1.1, 22:00 has become 1320
            until = word.removeprefix("until=")
    options = {"until": until, "allow": allow, "confirm": confirm}
    return _job("patch", system_patch.apply, minion, test=test, **options)


@typed
def stop(confirm: str = "", test: bool = False, minion: str = "") -> dict[str, Any]:
    """Shut down all VMs in the order of their tiers, and stop the cluster until ``kvmha.start``.

    ``test=True`` shows what stops, ``confirm=CLUSTERNAME`` does it.

    CLI Example:

    .. code-block:: bash

        salt-run kvmha.stop test=True
    """
    return _job("stop", system_shutdown.stop, minion, test=test, confirm=confirm)


@typed
def start(confirm: str = "", test: bool = False, minion: str = "") -> dict[str, Any]:
    """Start the cluster on all nodes, then its storage and VMs; wait until they run.

    ``test=True`` shows what starts, ``confirm=CLUSTERNAME`` does it.

    CLI Example:

    .. code-block:: bash

        salt-run kvmha.start test=True
    """
    return _job("start", system_shutdown.start, minion, test=test, confirm=confirm)


@typed
def rotate_key(
    confirm: str = "", live: bool = False, test: bool = False, minion: str = ""
) -> dict[str, Any]:
    """Make a new random key for corosync, which the next deployment brings in by a stop.

    With ``live`` the nodes switch to it now, without an outage (corosync 3.1). Rarely, corosync
    loses a node in that switch, which is then fenced. ``test=True`` checks that it can be done,
    ``confirm=CLUSTERNAME`` does it. The same command continues a run that was killed.

    CLI Example:

    .. code-block:: bash

        salt-run kvmha.rotate_key test=True
    """
    return _job("rotate_key", system_rotation.apply, minion, live=live, test=test, confirm=confirm)


@typed
def delete_disks(
    name: str,
    confirm: str = "",
    allow: str | dict[str, Any] = "",
    test: bool = False,
    minion: str = "",
) -> dict[str, Any]:
    """Delete the folder of the VM ``name``, which has left the cluster, with its disk files.

    ``test=True`` lists the files. It takes ``confirm=NAME`` and ``allow='{data_loss: [NAME]}'``.
    Volumes and devices stay. No backup of kvmha has the contents of disks.

    CLI Example:

    .. code-block:: bash

        salt-run kvmha.delete_disks old1 test=True
    """
    options = {"vm": name, "allow": allow, "confirm": confirm}
    return _job("delete_disks", vm_deletion.apply, minion, test=test, **options)


def _job(
    function: str, work: Callable[..., dict[str, Any]], minion: str, **options: Any
) -> dict[str, Any]:
    return job(__opts__, __context__, function, work, minion, **options)

"""Perform planned maintenance on a running cluster."""

from collections.abc import Callable
from typing import Any

from kvmha.core.errors import KvmhaError
from kvmha.core.names import is_selector
from kvmha.jobs.salt_adapter.loading import virtual
from kvmha.jobs.salt_adapter.modules import typed
from kvmha.jobs.salt_run import job, names_in

__virtualname__ = "kvmha"
__context__: dict[str, Any]
__opts__: dict[str, Any]
__virtual__ = virtual(globals())


@typed
def maintenance(  # noqa: PLR0917 - Salt fills arguments by their names
    node: str,
    confirm: str = "",
    end: bool = False,
    allow: str | dict[str, Any] = "",
    test: bool = False,
    minion: str = "",
    move_back: bool = False,
) -> dict[str, Any]:
    """Take a node out of service so that it can be powered off, or bring it back.

    Moves its VMs away, releases the shared storage and stops its cluster services. VMs that
    cannot migrate live need ``allow``. Repeat the command to resume an interrupted run.

    :param str node: Name of the node.
    :param str confirm: The node's name. Required to make changes.
    :param bool end: Return the node to service. Default: False.
    :param allow: Permitted disruption, as in ``kvmha.deploy``.
    :param bool test: Only show the plan. Default: False.
    :param str minion: A node whose pillar is used; needed with several clusters.
    :param bool move_back: With ``end``, migrate the VMs back that the node had, if they can migrate
        live. Default: False.

    CLI Example:

    .. code-block:: bash

        salt-run kvmha.maintenance ha-host2 test=True
        salt-run kvmha.maintenance ha-host2 end=True move_back=True test=True
    """
    from kvmha.operations.host.maintenance import on_master as host_maintenance

    options = {"node": node, "end": end, "move_back": move_back, "allow": allow, "confirm": confirm}
    return _job("maintenance", host_maintenance.apply, minion, test=test, **options)


@typed
def check_filesystem(  # noqa: PLR0917 - Salt fills arguments by their names
    name: str,
    confirm: str = "",
    repair: bool = False,
    end: bool = False,
    allow: str | dict[str, Any] = "",
    test: bool = False,
    minion: str = "",
) -> dict[str, Any]:
    """Stop the VMs of a filesystem, unmount it everywhere, check it, and start them again.

    A filesystem that fails the check stays unmounted. Repeat the command to resume an
    interrupted run.

    :param str name: Name of the filesystem.
    :param str confirm: The same name. Required to make changes.
    :param bool repair: Repair it before the check, which may delete damaged files. Default: False.
    :param bool end: Mount it again without a check. Default: False.
    :param allow: Permitted disruption, as in ``kvmha.deploy``. A repair needs ``data_loss``.
    :param bool test: Only show the plan. Default: False.
    :param str minion: A node whose pillar is used; needed with several clusters.

    CLI Example:

    .. code-block:: bash

        salt-run kvmha.check_filesystem vmstore test=True
    """
    from kvmha.operations.storage.filesystem_check import on_master as filesystem_check

    options = {"name": name, "repair": repair, "end": end, "allow": allow, "confirm": confirm}
    return _job("check_filesystem", filesystem_check.apply, minion, test=test, **options)


@typed
def network_work(
    duration: str = "", confirm: str = "", end: bool = False, test: bool = False, minion: str = ""
) -> dict[str, Any]:
    """Announce work on the network: outages of up to five minutes then reset no host.

    Meanwhile, the hosts also wait for a single host that is cut off. Without SBD disks, they wait
    for a dead host too. The announcement ends by itself.

    :param str duration: Time from now, between ``1min`` and ``8h``. Default: the rest of the
        current announcement, or ``30min``.
    :param str confirm: The cluster's name. Required to make changes.
    :param bool end: End the announcement now. Default: False.
    :param bool test: Only show the plan. Default: False.
    :param str minion: A node whose pillar is used; needed with several clusters.

    CLI Example:

    .. code-block:: bash

        salt-run kvmha.network_work duration=1h test=True
    """
    from kvmha.operations.cluster.network_work import on_master as cluster_network_work

    options = {"duration": duration, "end": end, "confirm": confirm}
    return _job("network_work", cluster_network_work.apply, minion, test=test, **options)


@typed
def patch(
    confirm: str = "",
    until: str = "",
    allow: str | dict[str, Any] = "",
    test: bool = False,
    minion: str = "",
) -> dict[str, Any]:
    """Update the packages on one host at a time, in maintenance, and reboot if needed.

    Stops at the first problem. Repeat the command to continue.

    :param str confirm: The cluster's name. Required to make changes.
    :param str until: Deadline in the master's local time, such as ``05:00``. Further hosts are
        skipped if the longest update so far would overrun it. Default: no deadline.
    :param allow: Permitted disruption, as in ``kvmha.deploy``.
    :param bool test: Only show the plan. Default: False.
    :param str minion: A node whose pillar is used; needed with several clusters.

    CLI Example:

    .. code-block:: bash

        salt-run kvmha.patch test=True
    """
    from kvmha.operations.host.patch import on_master as host_patch

    for word in map(str, __opts__.get("arg") or ()):
        if word.startswith("until=") and until.isdigit():  # as YAML 1.1, 22:00 has become 1320
            until = word.removeprefix("until=")
    options = {"until": until, "allow": allow, "confirm": confirm}
    return _job("patch", host_patch.apply, minion, test=test, **options)


@typed
def stop(
    confirm: str = "", test: bool = False, minion: str = "", allow: str | dict[str, Any] = ""
) -> dict[str, Any]:
    """Shut down all VMs in tier order, and stop the cluster until ``kvmha.start``.

    :param str confirm: The cluster's name. Required to make changes.
    :param bool test: Only show the plan. Default: False.
    :param str minion: A node whose pillar is used; needed with several clusters.
    :param allow: Highest permitted disruption. ``cluster_stop`` replaces ``confirm``.

    CLI Example:

    .. code-block:: bash

        salt-run kvmha.stop test=True
    """
    from kvmha.operations.cluster.shutdown import on_master as shutdown

    return _job("stop", shutdown.stop, minion, allow=allow, test=test, confirm=confirm)


@typed
def start(
    confirm: str = "", test: bool = False, minion: str = "", allow: str | dict[str, Any] = ""
) -> dict[str, Any]:
    """Start the cluster on all nodes, and wait until its storage and VMs are running.

    :param str confirm: The cluster's name. Required to make changes.
    :param bool test: Only show the plan. Default: False.
    :param str minion: A node whose pillar is used; needed with several clusters.
    :param allow: Highest permitted disruption. It does not replace ``confirm``.

    CLI Example:

    .. code-block:: bash

        salt-run kvmha.start test=True
    """
    from kvmha.operations.cluster.shutdown import on_master as shutdown

    return _job("start", shutdown.start, minion, allow=allow, test=test, confirm=confirm)


@typed
def rotate_key(
    confirm: str = "",
    live: bool = False,
    test: bool = False,
    minion: str = "",
    allow: str | dict[str, Any] = "",
) -> dict[str, Any]:
    """Create a new corosync key, which the next deployment activates with a cluster stop.

    Repeat the command to resume an interrupted run.

    :param str confirm: The cluster's name. Required to make changes.
    :param bool live: Switch to the key now (corosync 3.1). Refused while VMs run, because the
        switch can get a host fenced. Default: False.
    :param bool test: Only show the plan. Default: False.
    :param str minion: A node whose pillar is used; needed with several clusters.
    :param allow: Highest permitted disruption. It does not replace ``confirm``.

    CLI Example:

    .. code-block:: bash

        salt-run kvmha.rotate_key test=True
    """
    from kvmha.operations.cluster.key_rotation import on_master as key_rotation

    options = {"live": live, "allow": allow, "confirm": confirm}
    return _job("rotate_key", key_rotation.apply, minion, applies_pillar=True, test=test, **options)


@typed
def take_over(confirm: str = "", test: bool = False, minion: str = "") -> dict[str, Any]:
    """Make this master the master of a cluster that another one has deployed.

    Fetches the corosync key and the public migration keys from the nodes, and records the node
    list and whether the cluster has disk leases. The nodes are not modified.

    :param str confirm: The cluster's name. Required to make changes.
    :param bool test: Only show the plan. Default: False.
    :param str minion: A node whose pillar is used; needed if the master's own has no ``kvmha``.

    CLI Example:

    .. code-block:: bash

        salt-run kvmha.take_over test=True
    """
    from kvmha.operations.cluster.takeover import on_master as takeover

    return _job(
        "take_over", takeover.apply, minion, applies_pillar=True, test=test, confirm=confirm
    )


@typed
def delete_disks(
    name: str | list[str],
    confirm: str = "",
    allow: str | dict[str, Any] = "",
    test: bool = False,
    minion: str = "",
) -> dict[str, Any]:
    """Delete the directories and disk files of VMs that were removed from the cluster.

    Volumes and devices are kept. kvmha's backups do not include disk contents. Exits with 1,
    and deletes nothing, if a name is unknown.

    :param name: Name of the VM, or several names separated by commas.
    :param str confirm: The same names, separated by commas. Required to delete.
    :param allow: Must permit the data loss: ``'{data_loss: [NAME]}'``.
    :param bool test: Only list the files. Default: False.
    :param str minion: A node whose pillar is used; needed with several clusters.

    CLI Example:

    .. code-block:: bash

        salt-run kvmha.delete_disks old1,old2 test=True
    """
    from kvmha.operations.vm.deletion import on_master as vm_deletion

    if any(map(is_selector, names_in(name))):
        hint = "name each VM: selectors match only VMs that are still in the cluster"
        raise KvmhaError("kvmha.delete_disks takes no selector", hint=hint)
    options = {"vms": names_in(name), "allow": allow, "confirm": confirm}
    return _job(
        "delete_disks", vm_deletion.apply, minion, applies_pillar=True, test=test, **options
    )


def _job(
    function: str, work: Callable[..., dict[str, Any]], minion: str, **options: Any
) -> dict[str, Any]:
    return job(__opts__, __context__, function, work, minion, **options)

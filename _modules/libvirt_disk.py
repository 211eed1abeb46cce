"""Disks of VMs after their first day: growing, moving and deleting them.

Every function takes ``spec``, the document below the pillar key ``kvmha``; without it the
minion's own pillar is used.
"""

from functools import partial
from typing import Any

from kvmha.core.plan import Plan
from kvmha.core.runner import Runner
from kvmha.disks import system_rescan as rescan
from kvmha.pillar import load_own
from kvmha.salt_adapter import progress_events
from kvmha.salt_adapter.modules import loadable, user_errors
from kvmha.vms import system_leftovers as leftovers
from kvmha.vms import system_running_disks as running_disks
from kvmha.vms.libvirt.system_blocks import Blocks

__version__ = "0.1.0"
__virtualname__ = "libvirt_disk"


def __virtual__():
    return loadable(__virtualname__, __version__)


@user_errors
def plan(spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Return which disks of the VMs that run here have to move or grow. Changes nothing.

    CLI Example:

    .. code-block:: bash

        salt '*' libvirt_disk.plan
    """
    return _plan(spec).to_dict()


@user_errors
def apply(spec: dict[str, Any] | None = None, expect: str | None = None) -> dict[str, Any]:
    """Do what ``plan`` says. A guest is paused for a moment at the end of a move.

    CLI Example:

    .. code-block:: bash

        salt '*' libvirt_disk.apply
    """
    runner, todo = Runner(), _plan(spec)
    todo.refuse_stale(expect)
    if not todo:
        return todo.to_dict()
    tell = partial(progress_events.tell, __salt__, __opts__)
    percents = partial(progress_events.percents, tell)
    notes = running_disks.apply(runner, Blocks(runner), load_own(__pillar__, spec), percents)
    return todo.noted(*notes).to_dict()


@user_errors
def rescan_plan(spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Return the LUNs of VMs that are smaller here than the pillar says. Changes nothing.

    CLI Example:

    .. code-block:: bash

        salt '*' libvirt_disk.rescan_plan
    """
    return rescan.plan(load_own(__pillar__, spec)).to_dict()


@user_errors
def rescan_apply(spec: dict[str, Any] | None = None, expect: str | None = None) -> dict[str, Any]:
    """Have the kernel and multipath read their sizes again; an error if one has not grown.

    CLI Example:

    .. code-block:: bash

        salt '*' libvirt_disk.rescan_apply
    """
    cluster = load_own(__pillar__, spec)
    return rescan.plan(cluster).carry_out(expect, lambda: rescan.apply(Runner(), cluster)).to_dict()


@user_errors
def delete_plan(vm: str, spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Return the files that ``vm`` has left; an error if anything here uses one. Changes nothing.

    CLI Example:

    .. code-block:: bash

        salt '*' libvirt_disk.delete_plan old1
    """
    return leftovers.plan(Runner(), load_own(__pillar__, spec), vm).to_dict()


@user_errors
def delete_apply(
    vm: str, spec: dict[str, Any] | None = None, expect: str | None = None
) -> dict[str, Any]:
    """Delete them for good. ``salt-run kvmha.delete_disks`` asks all other nodes first.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 libvirt_disk.delete_apply old1 expect=0123456789abcdef
    """
    cluster = load_own(__pillar__, spec)
    todo = leftovers.plan(Runner(), cluster, vm)
    return todo.carry_out(expect, lambda: leftovers.apply(cluster, vm, todo)).to_dict()


def _plan(spec: dict[str, Any] | None) -> Plan:
    cluster = load_own(__pillar__, spec)
    return (
        running_disks.plan(Blocks(Runner()), cluster) if running_disks.any_runs(cluster) else Plan()
    )

"""Grow and move the disks of existing VMs."""

from functools import partial
from typing import Any

from kvmha.jobs.salt_adapter.loading import virtual
from kvmha.jobs.salt_adapter.modules import user_errors
from kvmha.jobs.salt_adapter.step_context import step_context
from kvmha.operations.vm.relocation.handler import Disks
from kvmha.stack import handlers

__virtual__ = virtual(globals())
_here = partial(step_context, globals())


@user_errors
def plan(spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Plan moving, converting and growing the disks of VMs running here. Changes nothing.

    Also plans moving UEFI variables and TPM state from this node to the directories of their VMs,
    removing seeds that have left the pillar, and moving whole VMs to another filesystem.

    :param dict spec: Configuration to use. Default: the pillar key ``kvmha``.
    :return: The plan.

    CLI Example:

    .. code-block:: bash

        salt '*' libvirt_disk.plan
    """
    return Disks(_here(spec)).plan().to_dict()


@user_errors
def apply(spec: dict[str, Any] | None = None, expect: str | None = None) -> dict[str, Any]:
    """Move, convert and grow the disks of VMs running on this node.

    The guest pauses briefly at the end of a move. Also moves UEFI variables and TPM state from this
    node to the directories of their VMs, removes seeds that have left the pillar, and moves whole
    VMs to another filesystem, with a restart if the plan announces one.

    :param dict spec: Configuration to use. Default: the pillar key ``kvmha``.
    :param str expect: Digest of a reviewed plan; fail if the plan differs. Default: no check.
    :return: The applied plan.

    CLI Example:

    .. code-block:: bash

        salt '*' libvirt_disk.apply
    """
    return Disks(_here(spec)).apply(expect).to_dict()


@user_errors
def rescan_plan(spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """List the enlarged LUNs that still have their old size on this node. Changes nothing.

    :param dict spec: Configuration to use. Default: the pillar key ``kvmha``.
    :return: The plan.

    CLI Example:

    .. code-block:: bash

        salt '*' libvirt_disk.rescan_plan
    """
    return handlers.san.Rescan(_here(spec)).plan().to_dict()


@user_errors
def rescan_apply(spec: dict[str, Any] | None = None, expect: str | None = None) -> dict[str, Any]:
    """Rescan the sizes of LUNs in the kernel and multipath; fail if a LUN has not grown.

    :param dict spec: Configuration to use. Default: the pillar key ``kvmha``.
    :param str expect: Digest of a reviewed plan; fail if the plan differs. Default: no check.
    :return: The applied plan.

    CLI Example:

    .. code-block:: bash

        salt '*' libvirt_disk.rescan_apply
    """
    return handlers.san.Rescan(_here(spec)).apply(expect).to_dict()

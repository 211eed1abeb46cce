"""Grow and move the disks of existing VMs."""

from collections.abc import Callable
from functools import partial
from typing import Any

from kvmha.core.allowance import Allowance
from kvmha.core.plan import Disruption, Plan
from kvmha.core.runner import Runner
from kvmha.jobs.salt_adapter import progress_events
from kvmha.jobs.salt_adapter.loading import virtual
from kvmha.jobs.salt_adapter.modules import user_errors
from kvmha.operations.vm.relocation import on_node as relocation
from kvmha.operations.vm.relocation import plan as relocation_plan
from kvmha.stack.disks import rescan
from kvmha.stack.host.homes import housed
from kvmha.stack.node_calls import NodeContext
from kvmha.stack.pillar import load_own
from kvmha.stack.pillar.document import PLANNED
from kvmha.stack.vms import running_disks, seeds
from kvmha.stack.vms.firmware import firmware
from kvmha.stack.vms.libvirt.blocks import Blocks

__opts__: dict[str, Any]
__pillar__: dict[str, Any]
__salt__: dict[str, Callable[..., Any]]
__virtual__ = virtual(globals())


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
    return _plan(spec).to_dict()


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
    runner, todo = Runner(), _plan(spec)
    todo.refuse_stale(expect)
    if not todo:
        return todo.to_dict()
    tell = partial(progress_events.tell, __salt__, __opts__)
    cluster = housed(load_own(__pillar__, spec))
    firmware.apply(runner, cluster)
    if running_disks.any_runs(cluster):
        blocks, node = Blocks(runner), cluster.name_of_minion(__opts__["id"])
        notes = running_disks.apply(runner, blocks, cluster, tell, node=node, copies=_copies())
        todo = todo.noted(*notes)
    seeds.apply(runner, cluster)
    for change in filter(relocation_plan.is_relocation, todo.changes):
        here = NodeContext(runner, cluster, cluster.name_of_minion(__opts__["id"]), tell)
        shown = Allowance(Disruption.RESOURCE_RESTART).limited_to([change])
        todo = todo.noted(*relocation.move(here, change.at.name, shown).notes)
        firmware.apply(runner, housed(cluster))
    return todo.to_dict()


@user_errors
def rescan_plan(spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """List the enlarged LUNs that still have their old size on this node. Changes nothing.

    :param dict spec: Configuration to use. Default: the pillar key ``kvmha``.
    :return: The plan.

    CLI Example:

    .. code-block:: bash

        salt '*' libvirt_disk.rescan_plan
    """
    return rescan.plan(load_own(__pillar__, spec)).to_dict()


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
    cluster = load_own(__pillar__, spec)
    return rescan.plan(cluster).carry_out(expect, lambda: rescan.apply(Runner(), cluster)).to_dict()


def _copies() -> bool:
    """The states of a deployment leave copies to its last step."""
    return PLANNED not in __pillar__


def _plan(spec: dict[str, Any] | None) -> Plan:
    cluster = housed(load_own(__pillar__, spec))
    runs = running_disks.any_runs(cluster)
    disks = [running_disks.plan(Blocks(Runner()), cluster, copies=_copies())] if runs else []
    if _copies() and any(relocation_plan.is_due(cluster, vm) for vm in cluster.vms):
        node = cluster.name_of_minion(__opts__["id"])
        disks.append(relocation_plan.plan(NodeContext(Runner(), cluster, node)))
    return Plan.joined([firmware.plan(cluster), *disks, seeds.plan(cluster)])

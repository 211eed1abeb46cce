"""Manage the scheduled backups of VMs on a node."""

from collections.abc import Callable
from typing import Any

from kvmha.jobs.salt_adapter.loading import virtual
from kvmha.jobs.salt_adapter.states import converged

__opts__: dict[str, Any]
__salt__: dict[str, Callable[..., Any]]
__virtual__ = virtual(globals())


def scheduled(
    name: str, spec: dict[str, Any] | None = None, allow: str = "reload"
) -> dict[str, Any]:
    """Ensure that this node runs the backups and proofs that are set in ``vm_backups``.

    Safe at any time. Without ``vm_backups.directory``, the timer is removed.

    .. code-block:: yaml

        VM backups are scheduled:
          kvmha_vm_backups.scheduled: []
    """
    return converged(
        __salt__,
        __opts__,
        name,
        "kvmha_vm_backups.plan",
        "kvmha_vm_backups.apply",
        spec,
        allow=allow,
    )

"""Manage the SSH keys, certificates and routes for live migration.

The nodes' public keys come from the pillar key ``kvmha_ssh``. If no orchestration has collected
them, the nodes exchange them through the Salt mine.
"""

from functools import partial
from typing import Any

from kvmha.jobs.salt_adapter.loading import virtual
from kvmha.jobs.salt_adapter.modules import user_errors
from kvmha.jobs.salt_adapter.step_context import step_context
from kvmha.stack import handlers

__virtual__ = virtual(globals())
_here = partial(step_context, globals())


@user_errors
def plan(spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Plan this node's keys, certificates and routes for migrations. Changes nothing.

    Fails if ``virsh`` on this node does not know the options of a VM's migration.

    :param dict spec: Configuration to use. Default: the pillar key ``kvmha``.
    :return: The plan.

    CLI Example:

    .. code-block:: bash

        salt '*' libvirt_migration.plan
    """
    return handlers.migration.Trust(_here(spec)).plan().to_dict()


@user_errors
def apply(spec: dict[str, Any] | None = None, expect: str | None = None) -> dict[str, Any]:
    """Create this node's keys and certificate, trust the other nodes, and choose links to them.

    If the pillar has no public keys, this node's keys are sent to the Salt mine. Only kvmha's
    own files and the marked blocks in ``~/.ssh/config``, ``~/.ssh/authorized_keys`` and
    ``/etc/ssh/ssh_known_hosts`` are modified. They are removed when no VM migrates over SSH.
    Safe to run at any time; a key that arrives during the call is added by the next run.

    :param dict spec: Configuration to use. Default: the pillar key ``kvmha``.
    :param str expect: Digest of a reviewed plan; fail if the plan differs. Default: no check.
    :return: The applied plan, with any remaining changes under ``left``.

    CLI Example:

    .. code-block:: bash

        salt '*' libvirt_migration.apply
    """
    done, left = handlers.migration.Trust(_here(spec)).commit(expect)
    return {**done.to_dict(), "left": left.to_dict()}


@user_errors
def identity(spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Return this node's public keys, and the speeds of its links. Changes nothing.

    :param dict spec: Configuration to use. Default: the pillar key ``kvmha``.
    :return: ``key``, ``host_keys``, ``certificate`` and ``speeds``, or an empty mapping if the node
        has no key yet.

    CLI Example:

    .. code-block:: bash

        salt '*' libvirt_migration.identity
    """
    return handlers.migration.Trust(_here(spec)).identity()

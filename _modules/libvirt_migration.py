"""Manage the SSH keys, certificates and routes for live migration.

The nodes' public keys come from the pillar key ``kvmha_ssh``. If no orchestration has collected
them, the nodes exchange them through the Salt mine.
"""

import logging
from collections.abc import Callable
from typing import Any

from kvmha.core.plan import Plan
from kvmha.core.runner import Runner
from kvmha.core.serialize import to_dict
from kvmha.core.wait import eventually
from kvmha.jobs.salt_adapter.loading import virtual
from kvmha.jobs.salt_adapter.modules import user_errors
from kvmha.model.cluster import ClusterSpec
from kvmha.stack.pillar import load_own
from kvmha.stack.vms.libvirt import desired_migration, migration
from kvmha.stack.vms.libvirt.migration_setup import Setup

__opts__: dict[str, Any]
__pillar__: dict[str, Any]
__salt__: dict[str, Callable[..., Any]]

log = logging.getLogger(__name__)

_MINE = "kvmha_migration"
__virtual__ = virtual(globals())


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
    return _plan(load_own(__pillar__, spec))[1].to_dict()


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
    cluster = load_own(__pillar__, spec)
    known, plan = _plan(cluster)
    plan.refuse_stale(expect)
    if plan:
        _setup(cluster).apply(known)
        if f"mine:{_MINE}" in {change.address for change in plan.changes}:
            _send(cluster)
        for change in plan.changes:
            log.info("done: %s", change.text())
    left = _setup(cluster).plan(known)
    return {**plan.to_dict(), "left": left.to_dict()}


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
    return dict(to_dict(_setup(load_own(__pillar__, spec)).identity()) or {})


def _plan(cluster: ClusterSpec) -> tuple[dict[str, desired_migration.Identity], Plan]:
    """Return the published identities of the nodes, and the plan that follows from them."""
    notes = migration.refuse_unknown_options(Runner(), cluster)
    name, known = cluster.name_of_minion(__opts__["id"]), __pillar__.get("kvmha_ssh") or {}
    has_master = __opts__["file_client"] != "local"
    uses_mine = not known and desired_migration.is_needed(cluster) and has_master
    keys = desired_migration.identities(_read_mine(cluster) if uses_mine else known)
    setup = _setup(cluster)
    plan = setup.plan(keys)
    if uses_mine:
        is_new = any(change.address == "tls:certificate" for change in plan.changes)
        own = None if is_new else setup.identity()
        missing = desired_migration.sent(f"mine:{_MINE}", keys.get(name), own)
        plan = Plan((*plan.changes, *missing), plan.base, plan.notes)
    return keys, plan.noted(*notes)


def _send(cluster: ClusterSpec) -> None:
    """Have the minion send this node's public keys to the master; wait until they are there."""
    __salt__["mine.send"](_MINE, mine_function="libvirt_migration.identity")
    name, own = cluster.name_of_minion(__opts__["id"]), identity()
    problem = (
        "the master has not received this node's public keys (hint: check that the salt-minion "
        "service is running)"
    )
    eventually(lambda: "" if _read_mine(cluster).get(name) == own else problem, timeout=30)


def _read_mine(cluster: ClusterSpec) -> dict[str, Any]:
    """Return node -> what it has sent of itself; a minion cannot send in the name of another."""
    names = {node.minion_id: node.name for node in cluster.nodes}
    mine = __salt__["mine.get"](",".join(names), _MINE, tgt_type="list") or {}
    return {
        names[minion]: identity for minion, identity in mine.items() if minion in names and identity
    }


def _setup(cluster: ClusterSpec) -> Setup:
    return Setup(Runner(), cluster, cluster.name_of_minion(__opts__["id"]))

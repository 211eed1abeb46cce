"""A node's functions for configuration backups. The data is encrypted in transit: see ADR 29."""

from __future__ import annotations

from collections.abc import Collection

from kvmha.core.plan import Plan
from kvmha.core.serialize import to_dict
from kvmha.jobs.salt_adapter.seal import Keys
from kvmha.operations.config_backup import reading
from kvmha.operations.config_backup import restore as config_backup_restore
from kvmha.operations.config_backup.reading import NodeConfig, collect, read
from kvmha.stack.corosync.corosync import AUTHKEY
from kvmha.stack.node_calls import Minion, NodeContext, acts, looks
from kvmha.stack.pillar import inline_secrets
from kvmha.stack.pillar.document import secrets_of


@looks
def sealed_objects(here: NodeContext) -> str:
    """Return this node's part of a configuration backup, encrypted for the master."""
    return Keys.with_master(here.minion.opts).seal(to_dict(collect(here.runner, _config(here))))


@looks
def sealed_key(minion: Minion) -> str:
    """Return corosync's authkey, encrypted for the master; an empty key if there is none."""
    return Keys.with_master(minion.opts).seal(read(AUTHKEY) or "")


@looks
def plan_restore(here: NodeContext, sealed: str) -> Plan:
    """Plan the restore of the backup objects in ``sealed``, which the master has encrypted."""
    order = Keys.with_master(here.minion.opts).unseal_order(sealed)
    return config_backup_restore.plan(here.runner, _config(here), **order)


@acts
def restore(here: NodeContext, sealed: str, expect: str | None) -> Plan:
    """Restore the backup objects in ``sealed``, and wait until the cluster has settled.

    ``expect`` is the digest of the approved plan.
    """
    order = Keys.with_master(here.minion.opts).unseal_order(sealed)
    return config_backup_restore.apply(
        here.runner, _config(here), **order, expect=expect, on_progress=here.tell
    )


@looks
def history(here: NodeContext, addresses: Collection[str]) -> dict[str, tuple[float, str]]:
    """Return the epoch time and author of the last change to each setting in ``addresses``.

    Settings whose history is unknown are left out.
    """
    return reading.history(_config(here), addresses)


def _config(here: NodeContext) -> NodeConfig:
    pillar = here.minion.pillar
    secrets = {*inline_secrets.names_of(pillar.get("kvmha")), *secrets_of(pillar).values()}
    platform = here.minion.platform
    return NodeConfig(here.cluster, here.node, platform.sbd_config, secrets, platform.fencing_agent)

"""Provide the node functions for ``salt-run kvmha.backup``, ``restore`` and ``drift``.

Data is encrypted between the minion and its master, so callers and the job cache cannot read it.
``spec`` (dict) replaces the contents of the pillar key ``kvmha``. Default: the minion's pillar.
``expect`` (str) is the digest of a reviewed plan: the call fails if the plan has changed.
"""

from collections.abc import Callable
from functools import partial
from typing import Any

from kvmha.config_backup import system as backup
from kvmha.config_backup import system_history
from kvmha.config_backup import system_restore as restore
from kvmha.config_backup.system_seal import Keys
from kvmha.core.runner import Runner
from kvmha.host import platforms
from kvmha.pillar import inline_secrets, load_own
from kvmha.pillar.document import secrets_of
from kvmha.salt_adapter.loading import virtual
from kvmha.salt_adapter.modules import user_errors
from kvmha.salt_adapter.progress_events import tell

__grains__: dict[str, Any]
__opts__: dict[str, Any]
__pillar__: dict[str, Any]
__salt__: dict[str, Callable[..., Any]]
__virtual__ = virtual(globals())


@user_errors
def collect(spec: dict[str, Any] | None = None) -> dict[str, str]:
    """Return this node's cluster configuration, ``sealed`` for the master. Changes nothing.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 kvmha_backup.collect
    """
    keys = Keys.with_master(__opts__)
    return {"sealed": keys.seal(backup.collect(Runner(), _here(spec)))}


@user_errors
def restore_plan(sealed: str, spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Return the plan to restore the objects that the master has ``sealed``. Changes nothing.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 kvmha_backup.restore_plan SEALED
    """
    return restore.plan(
        Runner(), _here(spec), **Keys.with_master(__opts__).unseal_order(sealed)
    ).to_dict()


@user_errors
def restore_apply(
    sealed: str, spec: dict[str, Any] | None = None, expect: str | None = None
) -> dict[str, Any]:
    """Apply ``restore_plan``, and wait until the cluster has settled.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 kvmha_backup.restore_apply SEALED expect=0123456789abcdef
    """
    runner, here, content = Runner(), _here(spec), Keys.with_master(__opts__).unseal_order(sealed)
    on_progress = partial(tell, __salt__, __opts__)
    return restore.apply(runner, here, **content, expect=expect, on_progress=on_progress).to_dict()


@user_errors
def history(addresses: list[str], spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Return when and by whom each of a plan's ``addresses`` (list) was last changed.

    Times are in seconds since the epoch. Addresses without a record are omitted. Changes
    nothing.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 kvmha_backup.history cib:property/no-quorum-policy
    """
    return system_history.history(_here(spec), addresses)


def _here(spec: dict[str, Any] | None) -> backup.Here:
    cluster = load_own(__pillar__, spec)
    secrets = {*inline_secrets.names_of(__pillar__.get("kvmha")), *secrets_of(__pillar__).values()}
    config = platforms.for_grains(__grains__).sbd_config
    return backup.Here(cluster, cluster.name_of_minion(__opts__["id"]), config, secrets)

"""Manage corosync on this node: configuration, key and status.

The parameter ``spec`` (dict) replaces the contents of the pillar key ``kvmha``; by default the
minion's pillar is used. No function starts or stops corosync.
"""

from functools import partial
from pathlib import Path
from typing import Any

from kvmha.core.runner import Runner
from kvmha.jobs.salt_adapter.loading import virtual
from kvmha.jobs.salt_adapter.modules import own_path, user_errors
from kvmha.jobs.salt_adapter.step_context import step_context
from kvmha.stack import handlers
from kvmha.stack.corosync import corosync

__opts__: dict[str, Any]
__virtual__ = virtual(globals())
_here = partial(step_context, globals())


@user_errors
def export(path: str | None = None, text: str = "") -> dict[str, Any]:
    """Return ``corosync.conf`` as pillar data. Changes nothing.

    Needs no pillar and no running corosync. The result is a valid ``spec`` for ``plan`` and
    ``apply``: it plans no changes against the same file, and recreates a missing file without
    the comments. Options that have no pillar key appear under ``more``. The secret ``totem.key``
    and keys with two effective values are reported as errors, with line numbers.

    path (str)
        File to export instead of this node's own. Only with ``salt-call``.
    text (str)
        File contents to export instead.

    CLI Example:

    .. code-block:: bash

        salt-call --local corosync.export
        salt-call --local corosync.export path=/root/old-cluster/corosync.conf
    """
    return corosync.export_conf(_path(path), text)


@user_errors
def plan(spec: dict[str, Any] | None = None, path: str | None = None) -> dict[str, Any]:
    """Return the planned changes to this node's ``corosync.conf``. Changes nothing.

    Changes with the impact ``reload`` take effect while corosync runs; ``cluster_stop`` requires
    a restart on all nodes. With ``unmanaged: report``, notes list the options that are in the
    file but not in the pillar.

    spec (dict)
        Cluster configuration, or an export. Default: the pillar key ``kvmha``.
    path (str)
        Another file to compare; its changes have no impact. Only with ``salt-call``.

    CLI Example:

    .. code-block:: bash

        salt '*' corosync.plan
    """
    return handlers.corosync.Conf(_here(spec), _path(path)).plan().to_dict()


@user_errors
def apply(
    spec: dict[str, Any] | None = None, expect: str | None = None, path: str | None = None
) -> dict[str, Any]:
    """Write this node's ``corosync.conf``, and reload corosync if the changes allow it.

    Never restarts corosync. If ``corosync -t`` rejects the configuration, nothing is written.
    Returns the applied plan.

    spec (dict)
        Cluster configuration, or an export. Default: the pillar key ``kvmha``.
    expect (str)
        Digest of a reviewed plan. The call fails if the current plan differs.
    path (str)
        Another file to write, without a check or reload by corosync. Only with ``salt-call``.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 corosync.apply
    """
    return handlers.corosync.Conf(_here(spec), _path(path)).apply(expect).to_dict()


@user_errors
def running_plan(spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Compare the votes, nodes and timeouts of the running corosync with its file.

    Returns the differences as a plan. Changes nothing.

    spec (dict)
        Cluster configuration. Default: the pillar key ``kvmha``.

    CLI Example:

    .. code-block:: bash

        salt '*' corosync.running_plan
    """
    return handlers.corosync.Reload(_here(spec)).plan().to_dict()


@user_errors
def running_apply(spec: dict[str, Any] | None = None, expect: str | None = None) -> dict[str, Any]:
    """Reload corosync on all nodes to fix the differences that ``running_plan`` shows.

    Returns the applied plan.

    spec (dict)
        Cluster configuration. Default: the pillar key ``kvmha``.
    expect (str)
        Digest of a reviewed plan. The call fails if the current plan differs.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 corosync.running_apply
    """
    return handlers.corosync.Reload(_here(spec)).apply(expect).to_dict()


@user_errors
def authkey_plan(spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Return the planned change to this node's ``authkey``. Changes nothing.

    The desired key is the base64 value of the pillar key ``kvmha_authkey``. Only fingerprints
    are shown.

    spec (dict)
        Cluster configuration. Default: the pillar key ``kvmha``.

    CLI Example:

    .. code-block:: bash

        salt '*' corosync.authkey_plan
    """
    return handlers.corosync.Key(_here(spec)).plan().to_dict()


@user_errors
def authkey_apply(spec: dict[str, Any] | None = None, expect: str | None = None) -> dict[str, Any]:
    """Write this node's ``authkey``, readable only by root, and return the applied plan.

    A running corosync keeps using its old key, so a new key requires a cluster stop. Fails if
    the pillar has no ``kvmha_authkey``.

    spec (dict)
        Cluster configuration. Default: the pillar key ``kvmha``.
    expect (str)
        Digest of a reviewed plan. The call fails if the current plan differs.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 corosync.authkey_apply
    """
    return handlers.corosync.Key(_here(spec)).apply(expect).to_dict()


@user_errors
def status() -> dict[str, Any]:
    """Return the local corosync status: running, quorate, votes, members, links, conf_sha256.

    Changes nothing.

    CLI Example:

    .. code-block:: bash

        salt '*' corosync.status
    """
    return corosync.status(Runner())


def _path(path: str | None) -> Path:
    return Path(own_path(__opts__, path) or corosync.CONF)

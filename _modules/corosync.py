"""corosync on this node: its configuration, its key, and what it says of the cluster.

Every function takes ``spec``, the document below the pillar key ``kvmha``; without it the
minion's own pillar is used. Nothing here starts or stops corosync.
"""

from pathlib import Path
from typing import Any

from kvmha.core.errors import KvmhaError
from kvmha.core.runner import Runner
from kvmha.corosync import system as corosync
from kvmha.corosync import system_authkey as authkey
from kvmha.corosync import system_node_key as node_key
from kvmha.corosync import system_running as running
from kvmha.pillar import load_own, load_part
from kvmha.pillar.document import own_document
from kvmha.salt_adapter.modules import loadable, own_path, user_errors
from kvmha.schema.cluster import ClusterSpec
from kvmha.schema.part import ClusterPart, is_part

__version__ = "0.1.0"
__virtualname__ = "corosync"


def __virtual__():
    return loadable(__virtualname__, __version__)


@user_errors
def export(path: str | None = None, text: str = "") -> dict[str, Any]:
    """Return the pillar document that describes what stands in ``corosync.conf``. Changes nothing.

    Needs no cluster, no pillar and no running corosync. ``text`` is the content of another file
    than this node's own, ``path`` its name, for ``salt-call`` alone. The result is a spec by
    itself, to ``plan`` and ``apply``: with the file it was taken from the plan is empty, without
    one it makes an equal one, but for comments. What has no word in the vocabulary stands under
    ``more``. An error names the lines of what cannot be said: ``totem.key``, which is a secret and
    never shown, and two values of one key that both count.

    CLI Example:

    .. code-block:: bash

        salt-call --local corosync.export
        salt-call --local corosync.export path=/root/old-cluster/corosync.conf
    """
    return corosync.export_conf(_path(path), text)


@user_errors
def plan(spec: dict[str, Any] | None = None, path: str | None = None) -> dict[str, Any]:
    """Return what would change in this node's ``corosync.conf``. Changes nothing.

    ``spec`` is the document below the pillar key ``kvmha``, by default the minion's own, or an
    export. A disruption of ``reload`` is taken over by the running corosync, ``cluster_stop`` only
    when corosync starts again on all nodes. ``path`` is another file, a change of which disturbs
    nothing; ``salt-call`` alone takes it. Notes name what stands in the file and not in the
    pillar, unless ``unmanaged`` says otherwise.

    CLI Example:

    .. code-block:: bash

        salt '*' corosync.plan
    """
    live = _path(path) == corosync.CONF
    return corosync.plan_conf(Runner(), _spec(spec), _path(path), live=live).to_dict()


@user_errors
def apply(
    spec: dict[str, Any] | None = None, expect: str | None = None, path: str | None = None
) -> dict[str, Any]:
    """Write this node's ``corosync.conf``; reload it where corosync can take it over running.

    Safe at any time: corosync is never restarted. ``expect`` is the digest of the plan that
    was shown; another plan is an error. So is a file that ``corosync -t`` does not accept:
    nothing is written then. With another ``path``, for ``salt-call`` alone, that file is written,
    and corosync is neither asked nor reloaded.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 corosync.apply
    """
    live = _path(path) == corosync.CONF
    return corosync.apply_conf(Runner(), _spec(spec), expect, _path(path), live=live).to_dict()


@user_errors
def running_plan(spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Return where the running corosync has other votes, nodes or timeouts than its file.

    Changes nothing.

    CLI Example:

    .. code-block:: bash

        salt '*' corosync.running_plan
    """
    return running.plan(Runner(), corosync.fitted(Runner(), _member(spec), __grains__)).to_dict()


@user_errors
def running_apply(spec: dict[str, Any] | None = None, expect: str | None = None) -> dict[str, Any]:
    """Undo what ``running_plan`` shows, by a reload on all nodes.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 corosync.running_apply
    """
    runner = Runner()
    cluster = corosync.fitted(runner, _member(spec), __grains__)
    todo = running.plan(runner, cluster)
    return todo.carry_out(expect, lambda: running.reload(runner, cluster)).to_dict()


@user_errors
def rotation(spec: dict[str, Any] | None = None) -> dict[str, bool]:
    """Return whether this corosync can take a new key ``live``. Changes nothing.

    CLI Example:

    .. code-block:: bash

        salt '*' corosync.rotation
    """
    _member(spec)
    return {"live": running.can_switch(Runner())}


@user_errors
def authkey_plan(spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Return whether this node's ``authkey`` would change, by fingerprints. Changes nothing.

    The key is the base64 text under the pillar key ``kvmha_authkey``.

    CLI Example:

    .. code-block:: bash

        salt '*' corosync.authkey_plan
    """
    return node_key.plan_authkey(Runner(), _member(spec), _authkey()).to_dict()


@user_errors
def authkey_apply(spec: dict[str, Any] | None = None, expect: str | None = None) -> dict[str, Any]:
    """Write this node's ``authkey``, readable by root alone.

    A running corosync goes on with the key it has read, so a changed key needs the cluster
    stopped. ``expect`` is the digest of the plan that was shown. An error without the pillar
    key ``kvmha_authkey``.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 corosync.authkey_apply
    """
    return node_key.apply_authkey(Runner(), _member(spec), _authkey(), expect).to_dict()


@user_errors
def authkey_proof(challenge: str, spec: dict[str, Any] | None = None) -> dict[str, str]:
    """Return under ``proof`` that this node has its cluster's ``authkey``; empty without a key.

    The proof is a keyed digest of ``challenge``, a text that was never used before. The master
    asks for it before a cluster's key is given to further nodes. Changes nothing.

    CLI Example:

    .. code-block:: bash

        salt '*' corosync.authkey_proof 6f1c
    """
    _member(spec)
    return {"proof": authkey.sign(corosync.AUTHKEY, str(challenge))}


@user_errors
def status() -> dict[str, Any]:
    """Return what corosync here says: running, quorate, votes, members, links, conf_sha256.

    Changes nothing.

    CLI Example:

    .. code-block:: bash

        salt '*' corosync.status
    """
    return corosync.status(Runner())


def _path(path: str | None) -> Path:
    return Path(own_path(__opts__, path) or corosync.CONF)


def _spec(spec: dict[str, Any] | None) -> ClusterSpec | ClusterPart:
    """Return the cluster as this host's corosync takes it, or the part that an export describes."""
    data = own_document(__pillar__, spec)
    if is_part(data):
        return load_part(data)
    return corosync.fitted(Runner(), _member(data), __grains__)


def _authkey() -> str | None:
    """Return the key in this node's pillar; an error with the reason why the master gives none."""
    refused = __pillar__.get("kvmha_refused")
    if refused:
        raise KvmhaError(str(refused))
    return __pillar__.get("kvmha_authkey") or None


def _member(spec: dict[str, Any] | None) -> ClusterSpec:
    """Return the cluster, which this minion must be a node of."""
    cluster = load_own(__pillar__, spec)
    minions = [node.minion_id for node in cluster.nodes]
    if __opts__["id"] not in minions:
        raise KvmhaError(
            f"minion {__opts__['id']} is no node of cluster {cluster.cluster.name}",
            hint=f"its nodes' minions are {', '.join(minions)}: see nodes[].minion",
        )
    return cluster

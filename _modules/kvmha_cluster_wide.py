"""Apply changes that all nodes must make together. A deployment calls these functions.

``spec`` (dict) replaces the contents of the pillar key ``kvmha``. Default: the minion's pillar.
"""

from collections.abc import Callable
from typing import Any

from kvmha.core.errors import KvmhaError
from kvmha.core.runner import Runner
from kvmha.corosync import system as corosync
from kvmha.corosync import system_node_key as node_key
from kvmha.corosync import system_running as running
from kvmha.operations.cluster_wide import system_node as cluster_wide
from kvmha.pillar import load_own
from kvmha.salt_adapter.loading import virtual
from kvmha.salt_adapter.modules import disruptive, user_errors
from kvmha.spec.cluster import ClusterSpec

__grains__: dict[str, Any]
__pillar__: dict[str, Any]
__virtual__ = virtual(globals())


@user_errors
def plan(spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Return the pending cluster-wide changes, as this node sees them. Changes nothing.

    CLI Example:

    .. code-block:: bash

        salt '*' kvmha_cluster_wide.plan
    """
    return cluster_wide.plan(Runner(), _cluster(spec), __pillar__.get("kvmha_authkey")).to_dict()


@user_errors
@disruptive("runs one step of a corosync key change; steps in the wrong order split the cluster")
def key(step: str, spec: dict[str, Any] | None = None) -> dict[str, str]:
    """Run one step of a corosync key change.

    ``step`` (str) is ``write`` on all nodes, then ``reload`` on one, then ``end`` on all.
    Returns the fingerprint of the ``key`` stored on this node.

    CLI Example:

    .. code-block:: bash

        salt '*' kvmha_cluster_wide.key write confirm=alpha
    """
    runner, cluster = Runner(), _cluster(spec)
    steps: dict[str, Callable[[], object]] = {
        "write": lambda: running.write_key(runner, cluster, __pillar__.get("kvmha_authkey")),
        "reload": lambda: runner.run(corosync.RELOAD, hint="see: journalctl -u corosync"),
        "end": lambda: running.end_switch(runner),
    }
    if step not in steps:
        raise KvmhaError(f"step: {step!r} is unknown", hint=", ".join(steps))
    steps[step]()
    return {"key": node_key.plan_authkey(runner, cluster, None).base}


@user_errors
@disruptive("changes DLM's protocol, OCFS2's slots and the cluster's name in the CIB")
def storage(addresses: list[str], spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Apply the storage changes at ``addresses`` (list) of ``plan``. No resource may be active.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 kvmha_cluster_wide.storage dlm:protocol confirm=alpha
    """
    cluster_wide.change_storage(Runner(), _cluster(spec), addresses)
    return {"addresses": addresses}


@user_errors
@disruptive("rewrites SBD's headers, and the cluster's name on its filesystems")
def disks(addresses: list[str], spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Apply the on-disk changes at ``addresses`` (list) of ``plan``. All nodes must be stopped.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 kvmha_cluster_wide.disks sbd:/dev/disk/by-id/scsi-sbd:header confirm=alpha
    """
    cluster_wide.change_disks(Runner(), _cluster(spec), addresses)
    return {"addresses": addresses}


def _cluster(spec: dict[str, Any] | None) -> ClusterSpec:
    return corosync.fitted(Runner(), load_own(__pillar__, spec), __grains__)

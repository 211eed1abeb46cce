"""Check and test the fencing of the cluster.

Fencing is configured by the modules ``pacemaker`` (part ``fencing``) and ``sbd``.
"""

from typing import Any

from kvmha.core.runner import Runner
from kvmha.jobs.salt_adapter.loading import virtual
from kvmha.jobs.salt_adapter.modules import is_test, refuse_unconfirmed, user_errors
from kvmha.model.cluster import ClusterSpec
from kvmha.stack.fencing import fencing
from kvmha.stack.pillar import load_own

__opts__: dict[str, Any]
__pillar__: dict[str, Any]
__virtual__ = virtual(globals())


@user_errors
def status(spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Query every fencing device and report whether each node can be fenced. Changes nothing.

    :param dict spec: Cluster configuration. Default: the pillar key ``kvmha`` of this minion.
    :return: ``ok`` and ``problems``; ``devices``, each with ``registered`` and the ``error`` of its
        monitor operation; ``nodes``, the devices that can fence each node; ``history``, past
        fencing actions, newest first.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 fencing.status
    """
    return fencing.status(Runner(), load_own(__pillar__, spec))


@user_errors
def test(
    node: str,
    confirm: str = "",
    spec: dict[str, Any] | None = None,
    test: bool | None = None,
) -> dict[str, Any]:
    """Fence a node and measure how long it takes.

    This cuts the node's power. Its resources are killed and recovered on other nodes.

    Without ``confirm``, or in test mode, returns a preview: ``would`` (the expected actions),
    ``placement`` (where resources run before and after), and ``problems`` that prevent the test: no
    quorum, an offline node, or a device that does not respond.

    :param str node: Name of the target node.
    :param str confirm: Name of the cluster. Without it, nothing is fenced.
    :param dict spec: Cluster configuration. Default: the pillar key ``kvmha`` of this minion.
    :param bool test: Only show the preview. Default: the minion's test mode.
    :return: ``fenced``, seconds until fencing was confirmed; ``back``, seconds until the node was
        online again; ``record``, the entry in the fencing history; ``would``, the expected actions.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 fencing.test ha-host2
        salt ha-host1 fencing.test ha-host2 confirm=alpha
    """
    cluster = load_own(__pillar__, spec)
    here = _here(cluster)
    name = cluster.cluster.name
    if not confirm or is_test(__opts__, test):
        hint = f"nothing was fenced; confirm={name} cuts the power of {node}"
        return {"hint": hint, **fencing.preview(Runner(), cluster, node, here)}
    refuse_unconfirmed(
        confirm, name, f"cuts the power of {node} and kills everything that runs on it"
    )
    return fencing.test(Runner(), cluster, node, here)


def _here(cluster: ClusterSpec) -> str:
    """Return the name of this node; empty on a minion that is none."""
    names = [node.name for node in cluster.nodes if node.minion_id == __opts__["id"]]
    return names[0] if names else ""

"""The steps of nodes and of the qnetd server that give each node a certificate."""

from __future__ import annotations

from collections.abc import Mapping

from kvmha.core.errors import Refused
from kvmha.core.immutable import immutable
from kvmha.model.cluster import Deadlines
from kvmha.stack.corosync import qdevice
from kvmha.stack.host import packages
from kvmha.stack.node_calls import Minion, NodeContext, acts, looks


@immutable
class Signed:
    """A node's ``certificate`` and that of its ``authority``, as PEM."""

    authority: str
    certificate: str


@looks
def certificate(minion: Minion) -> dict[str, str]:
    """Return the ``cluster`` name and the CA (``authority``) of this node's certificate."""
    return qdevice.certificate(minion.runner)


@acts
def request(here: NodeContext) -> str:
    """Return a certificate request. Its new key is not used until ``install``."""
    return qdevice.request(here.runner, here.cluster.cluster.name)


@acts
def install(here: NodeContext, signed: Signed) -> None:
    """Replace this node's certificate, and restart its qdevice."""
    qdevice.install(here.runner, signed.authority, signed.certificate)


@looks
def authority(server: Minion, cluster: str) -> str:
    """Return the qnetd server's CA certificate; empty if qnetd is not running."""
    _require_qnetd_role(server, cluster)
    return qdevice.authority(server.runner)


@acts
def sign(server: Minion, cluster: str, requests: Mapping[str, str]) -> dict[str, Signed]:
    """Install and start qnetd; return the certificate of each node in ``requests``."""
    _require_qnetd_role(server, cluster)
    if not server.salt["pkg.version"](qdevice.SERVER):
        packages.in_time(
            Deadlines().packages,
            lambda: server.salt["pkg.install"](pkgs=[qdevice.SERVER], refresh=True),
        )
    qdevice.serve(server.runner)
    own = qdevice.authority(server.runner)
    return {
        node: Signed(own, qdevice.sign(server.runner, cluster, text))
        for node, text in requests.items()
    }


def _require_qnetd_role(server: Minion, cluster: str) -> None:
    """Raise Refused unless this minion's own pillar makes it the qnetd server of ``cluster``.

    Otherwise a cluster's pillar could get a service, or a vote, from any minion that it names.
    """
    served = server.pillar.get("kvmha_qnetd")
    if not isinstance(served, list) or cluster not in served:
        hint = (
            f"give it the pillar kvmha_qnetd: [{cluster}], then:"
            f" salt {server.opts['id']} saltutil.refresh_pillar wait=True"
        )
        raise Refused(f"its pillar does not make it the qnetd server of {cluster}", hint=hint)

"""Manage qdevice certificates on the nodes and the qnetd server during a deployment."""

from collections.abc import Callable
from typing import Any

from kvmha.core.errors import Refused
from kvmha.core.runner import Runner
from kvmha.corosync import system_qdevice as qdevice
from kvmha.host import system_packages as packages
from kvmha.pillar import load_own
from kvmha.salt_adapter.loading import virtual
from kvmha.salt_adapter.modules import disruptive, user_errors
from kvmha.spec.cluster import Deadlines

__opts__: dict[str, Any]
__pillar__: dict[str, Any]
__salt__: dict[str, Callable[..., Any]]
__virtual__ = virtual(globals())


@user_errors
def certificate() -> dict[str, str]:
    """Return the ``cluster`` of this node's certificate, and its ``authority``. Changes nothing.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 kvmha_qdevice.certificate
    """
    return qdevice.certificate(Runner())


@user_errors
@disruptive("creates a new key for this node's qdevice")
def request(spec: dict[str, Any] | None = None) -> dict[str, str]:
    """Return a certificate ``request``. Its key is not used until ``install`` is called.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 kvmha_qdevice.request confirm=alpha
    """
    return {"request": qdevice.request(Runner(), load_own(__pillar__, spec).cluster.name)}


@user_errors
@disruptive("replaces the certificate of this node's qdevice, and restarts the qdevice")
def install(signed: dict[str, str]) -> dict[str, str]:
    """Install the certificate ``signed`` (dict), as returned by ``sign`` for this node.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 kvmha_qdevice.install '{authority: PEM, certificate: PEM}' confirm=alpha
    """
    qdevice.install(Runner(), signed["authority"], signed["certificate"])
    return qdevice.certificate(Runner())


@user_errors
def authority(cluster: str) -> dict[str, str]:
    """Return this server's certificate ``authority``, if qnetd is running. Changes nothing.

    Fails unless this minion's pillar lists ``cluster`` under ``kvmha_qnetd``.

    CLI Example:

    .. code-block:: bash

        salt qnetd kvmha_qdevice.authority alpha
    """
    _refuse_stranger(cluster)
    return {"authority": qdevice.authority(Runner())}


@user_errors
@disruptive("installs and starts corosync-qnetd, and lets nodes of {cluster} use it")
def sign(cluster: str, requests: dict[str, str] | None = None) -> dict[str, dict[str, str]]:
    """Start qnetd, and return ``authority`` and ``certificate`` for each of ``requests``.

    CLI Example:

    .. code-block:: bash

        salt qnetd kvmha_qdevice.sign alpha confirm=alpha
    """
    _refuse_stranger(cluster)
    runner = Runner()
    if not __salt__["pkg.version"](qdevice.SERVER):
        packages.in_time(
            Deadlines().packages,
            lambda: __salt__["pkg.install"](pkgs=[qdevice.SERVER], refresh=True),
        )
    qdevice.serve(runner)
    own = qdevice.authority(runner)
    return {
        node: {"authority": own, "certificate": qdevice.sign(runner, cluster, text)}
        for node, text in (requests or {}).items()
    }


def _refuse_stranger(cluster: str) -> None:
    """Who edits a cluster's pillar must not get a service, or a vote, on any minion he names."""
    served = __pillar__.get("kvmha_qnetd")
    if not isinstance(served, list) or cluster not in served:
        hint = (
            f"give it the pillar kvmha_qnetd: [{cluster}], then:"
            f" salt {__opts__['id']} saltutil.refresh_pillar wait=True"
        )
        raise Refused(f"its pillar does not make it the qnetd server of {cluster}", hint=hint)

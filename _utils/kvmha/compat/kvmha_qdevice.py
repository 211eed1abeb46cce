"""The released functions of the Salt module ``kvmha_qdevice``."""

from __future__ import annotations

from kvmha.compat.adapters import Answer, Salt, Spec, disrupts
from kvmha.core.runner import Runner
from kvmha.core.serialize import to_dict
from kvmha.operations.deployment import system_qdevice_minion as minion
from kvmha.stack.corosync import qdevice
from kvmha.stack.node_calls import Minion
from kvmha.stack.pillar import load_own


def certificate(_salt: Salt) -> Answer:
    """Changes nothing. Example: ``certificate``."""
    return qdevice.certificate(Runner())


@disrupts("creates a new key for this node's qdevice")
def request(salt: Salt, spec: Spec = None) -> Answer:
    """Example: ``request confirm=alpha``."""
    return {"request": qdevice.request(Runner(), load_own(salt["__pillar__"], spec).cluster.name)}


@disrupts("replaces the certificate of this node's qdevice, and restarts the qdevice")
def install(salt: Salt, signed: dict[str, str]) -> Answer:
    """Example: ``install '{authority: PEM, certificate: PEM}' confirm=alpha``."""
    qdevice.install(Runner(), signed["authority"], signed["certificate"])
    return certificate(salt)


def authority(salt: Salt, cluster: str) -> Answer:
    """Changes nothing. Example: ``authority alpha``."""
    return {"authority": minion.authority(_server(salt), cluster)}


@disrupts("installs and starts corosync-qnetd, and lets nodes of {cluster} use it")
def sign(salt: Salt, cluster: str, requests: dict[str, str] | None = None) -> Answer:
    """Example: ``sign alpha confirm=alpha``."""
    return dict(to_dict(minion.sign(_server(salt), cluster, requests or {})))


def _server(salt: Salt) -> Minion:
    return Minion(opts=salt["__opts__"], pillar=salt["__pillar__"], salt=salt["__salt__"])

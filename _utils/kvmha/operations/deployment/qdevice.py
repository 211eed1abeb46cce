"""Setup of a cluster's qnetd server, if it is a minion, and of the nodes' certificates."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

from kvmha.core.errors import KvmhaError, Refused
from kvmha.core.plan import DEPLOY, Action, Change, Disruption, Plan
from kvmha.core.unknown import Unknown
from kvmha.jobs.nodes import SILENT, Nodes, is_silent
from kvmha.jobs.salt_adapter.master import Master
from kvmha.model.cluster import ClusterSpec
from kvmha.operations.deployment import qdevice_minion


def plan(master: Master, spec: dict[str, Any] | str | None = None) -> dict[str, Any]:
    """Plan the setup of qnetd, and a certificate for each node that needs one.

    An unreachable server is only a note if all nodes have a certificate; otherwise raises Refused.
    """
    pillar, cluster = master.cluster(spec)
    server, name = cluster.qdevice.minion, cluster.cluster.name
    if not server:
        return Plan().to_dict()
    nodes = Nodes.of(master, pillar, cluster)
    answers = nodes.try_each(master.in_service(cluster), qdevice_minion.certificate)
    # A host without the packages cannot read a certificate, and needs one.
    held = {
        node: {} if isinstance(answer, Unknown) else answer
        for node, answer in answers.items()
        if not is_silent(answer)
    }
    authority = _authority(master, cluster)
    if isinstance(authority, Unknown):
        text = f"qnetd server {server}: {authority.reason}"
        if any(answer.get("cluster") != name for answer in held.values()):
            raise Refused(text)
        return Plan(notes=(text,)).to_dict()
    start = Change(Action.RUN, f"qnetd:{server}", None, "install, enable and start corosync-qnetd")
    text = f"a certificate of {name}, signed by {server}"
    certificates = [
        Change(Action.CREATE, f"qdevice:{node}", None, text, Disruption.RELOAD, (node,))
        for node, answer in held.items()
        if answer != {"cluster": name, "authority": authority}
    ]
    return Plan((*(() if authority else (start,)), *certificates)).to_dict()


def apply(
    master: Master, spec: dict[str, Any] | None = None, expect: str | None = None
) -> dict[str, Any]:
    """Set up qnetd, and install a signed certificate on each node that needs one."""
    (pillar, cluster), todo = master.cluster(spec), Plan.from_dict(plan(master, spec))
    todo.refuse_stale(expect)
    nodes, server = Nodes.of(master, pillar, cluster), cluster.qdevice.minion
    requests = nodes.ask_each(
        [it for change in todo.changes for it in change.hits], qdevice_minion.request
    )
    signed = Nodes.by_id(master, [server]).ask(
        server, qdevice_minion.sign, cluster.cluster.name, requests
    )
    if missing := ", ".join(sorted(requests.keys() - signed.keys())):
        raise KvmhaError(f"qnetd server {server}: no certificate for {missing}", hint=DEPLOY)
    for node in requests:
        nodes.ask(node, qdevice_minion.install, signed[node])
    return todo.to_dict()


def _authority(master: Master, cluster: ClusterSpec) -> str | Unknown:
    """Fetch qnetd's CA certificate, with a short timeout since a plan can do without it."""
    server, name = cluster.qdevice.minion, cluster.cluster.name
    nodes = replace(Nodes.by_id(master, [server]), patience=cluster.deadlines.check.total_seconds())
    answer = nodes.try_each([server], qdevice_minion.authority, name)[server]
    if isinstance(answer, Unknown) and answer != SILENT:  # no modules yet, or an old pillar
        master.sync_minions([server])
        return nodes.try_each([server], qdevice_minion.authority, name)[server]
    return answer

"""The qnetd server of a cluster, where it is a minion, and the nodes' certificates for it."""

from __future__ import annotations

from collections.abc import Collection
from typing import Any

from kvmha.core.errors import KvmhaError, Refused
from kvmha.core.plan import Action, Change, Disruption, Plan
from kvmha.salt_adapter.call_minions import call_all_minions, call_by_ids, call_minions
from kvmha.salt_adapter.system_salt_master import Master
from kvmha.spec.cluster import ClusterSpec


def plan(master: Master, spec: dict[str, Any] | str | None = None) -> dict[str, Any]:
    """Return whether qnetd has to be set up, and which nodes need a certificate.

    A server that does not answer is a note as long as all nodes have one; else Refused.
    """
    cluster = master.cluster(spec)[1]
    server, name = cluster.qdevice.minion, cluster.cluster.name
    if not server:
        return Plan().to_dict()
    function, nodes = "kvmha_qdevice.certificate", master.in_service(cluster)
    held = call_minions(master.cmd, cluster, function, {}, timeout=10, nodes=nodes)
    try:
        authority = _server(master, cluster, "authority").get("authority")
    except KvmhaError as error:
        if any(answer and answer.get("cluster") != name for answer in held.values()):
            raise
        return Plan(notes=(str(error),)).to_dict()
    start = Change(Action.RUN, f"qnetd:{server}", None, "install, enable and start corosync-qnetd")
    text = f"a certificate of {name}, signed by {server}"
    certificates = [
        Change(Action.CREATE, f"qdevice:{node}", None, text, Disruption.RELOAD, (node,))
        for node, answer in held.items()
        if answer and answer != {"cluster": name, "authority": authority}
    ]
    return Plan((*[start] * (not authority), *certificates)).to_dict()


def apply(
    master: Master, spec: dict[str, Any] | None = None, expect: str | None = None
) -> dict[str, Any]:
    """Do what ``plan`` says."""
    (pillar, cluster), todo = master.cluster(spec), Plan.from_dict(plan(master, spec))
    todo.refuse_stale(expect)
    name, nodes = cluster.cluster.name, [node for change in todo.changes for node in change.hits]

    def call(nodes: Collection[str], function: str, **kwargs: Any) -> dict[str, Any]:
        function, kwargs = f"kvmha_qdevice.{function}", kwargs | {"confirm": name}
        return call_all_minions(master.cmd, cluster, function, kwargs, nodes=nodes) if nodes else {}

    answers = call(nodes, "request", spec=pillar)
    requests = {node: str(answer.get("request")) for node, answer in answers.items()}
    signed = _server(master, cluster, "sign", requests=requests, confirm=name)
    for node in nodes:
        call([node], "install", signed=signed.get(node))
    return todo.to_dict()


def _server(master: Master, cluster: ClusterSpec, function: str, **kwargs: Any) -> dict[str, Any]:
    server, kwargs["cluster"] = cluster.qdevice.minion, cluster.cluster.name

    def ask() -> dict[str, Any] | None:
        name = f"kvmha_qdevice.{function}"
        return call_by_ids(master.cmd, {server: server}, name, kwargs, timeout=10)[server]

    answer = ask()
    if answer and "error" in answer and function == "authority":  # no modules yet, an old pillar
        master.sync_minions([server])
        answer = ask()
    if answer is None or "error" in answer:
        why = answer["error"] if answer else "its minion does not respond"
        raise Refused(f"qnetd server {server}: {why}")
    return answer

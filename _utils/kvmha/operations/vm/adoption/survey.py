"""Asking the nodes about VMs that may be adopted. The number of calls is that for one VM."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from typing import Any

from kvmha.core import printable
from kvmha.core.errors import KvmhaError
from kvmha.core.values import rounded_size
from kvmha.jobs.nodes import Nodes
from kvmha.jobs.runner import command_line
from kvmha.jobs.salt_adapter.master import Master
from kvmha.model.cluster import ClusterSpec
from kvmha.model.rule_helpers import known
from kvmha.operations.vm.adoption import on_node
from kvmha.operations.vm.adoption.desired import Case, Observed, Reach
from kvmha.operations.vm.adoption.verdict import Candidate, judge
from kvmha.stack.migration.offers import Question
from kvmha.stack.migration.on_node import offer
from kvmha.stack.vms.domain.pillar_entry import PathFacts, list_parts


def require_filesystem(cluster: ClusterSpec, name: str) -> None:
    """Raise KvmhaError unless the pillar has the filesystem ``name``; without a name, any."""
    names = [it.name for it in cluster.storage.filesystems]
    if not names:
        raise KvmhaError("an adoption needs a cluster filesystem", hint="see storage.filesystems")
    if name and name not in names:
        raise KvmhaError(f"the pillar has no filesystem {name!r}", hint=known(name, names))


def examined(nodes: Nodes, candidates: Sequence[Candidate]) -> Iterator[Candidate]:
    """Yield ``candidates`` with each node's answer to whether it could run them."""
    paths = {it.name: [part.path for part in list_parts(it.root)] for it in candidates}
    named = sorted(set[str]().union(*paths.values()))
    own = nodes.ask_each({it.host for it in candidates}, on_node.list_reachable, named)
    stable = {facts.stable for it in own.values() for facts in it.paths.values() if facts.stable}
    reach = nodes.ask_each(nodes.minions, on_node.list_reachable, sorted({*named, *stable}))
    question = Question(needs={it.name: it.needs for it in candidates}, may_be_bare=True)
    offers = nodes.ask_each(nodes.minions, offer, question)
    for it in candidates:
        by_node = {node: _as_on(own[it.host], theirs) for node, theirs in reach.items()}
        yield replace(it, reach=by_node, offers=offers)


def _as_on(host: Reach, other: Reach) -> Reach:
    """Return ``other`` under the paths of ``host``: /dev/sdc differs between nodes."""
    found = {
        path: other.paths.get(it.stable or path, PathFacts()) for path, it in host.paths.items()
    }
    return replace(other, paths=found)


def listing(master: Master, node: str = "", filesystem: str = "") -> dict[str, Any]:
    """Return the ``vms`` outside the cluster, of ``node`` or of all. Needs no deployment."""
    pillar, cluster = master.cluster(None)
    require_filesystem(cluster, filesystem)
    nodes = Nodes.of(master, pillar, cluster)
    if node and node not in nodes.minions:
        raise KvmhaError(f"the pillar has no node {node!r}", hint=known(node, [*nodes.minions]))
    found = nodes.ask_each(nodes.minions, on_node.outside, filesystem)
    hosts = {vm: host for host, vms in found.items() if node in ("", host) for vm in vms}
    candidates = [
        Candidate(vm, host, {name: vms.get(vm, Observed()) for name, vms in found.items()})
        for vm, host in sorted(hosts.items())
    ]
    document, rows = master.document(None), []
    for it in examined(nodes, candidates) if candidates else ():
        verdict = judge(document, cluster, it, live=it.here.runs, writes_entry=cluster.vm_commands)
        options = ["live=True"] if it.here.runs else []
        options += [f"filesystem={filesystem}"] if filesystem else []
        rows.append(
            {
                "name": it.name,
                "host": it.host,
                "state": it.here.state,
                "bytes_to_copy": sum(copy.needs for copy in it.here.copies),
                "obstacles": [] if isinstance(verdict, Case) else verdict.obstacles,
                "preview": command_line("adopt_vm", it.name, *options, "test=True"),
            }
        )
    return {"vms": rows}


def text(answer: Mapping[str, Any]) -> str:
    """Return a ``listing`` for people."""
    lines = []
    for vm in answer["vms"]:
        size = rounded_size(vm["bytes_to_copy"]) if vm["bytes_to_copy"] else "nothing"
        lines.append(f"{vm['name']}: {vm['state']} on {vm['host']}, {size} to copy")
        lines += [f"  {line}" for line in vm["obstacles"] or [f"no obstacles: {vm['preview']}"]]
    return "\n".join(map(printable.line, lines)) or "There are no VMs outside the cluster."

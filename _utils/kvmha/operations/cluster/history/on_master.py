"""The history from the master's log and the copies of all nodes that respond."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from fnmatch import fnmatchcase
from typing import Any

from kvmha.core import serialize
from kvmha.core.errors import KvmhaError
from kvmha.core.names import is_selector
from kvmha.core.unknown import Unknown
from kvmha.core.values import age, utc
from kvmha.jobs.nodes import Nodes, Wait
from kvmha.jobs.salt_adapter.master import Master
from kvmha.jobs.selection import selected
from kvmha.model.cluster import ClusterSpec
from kvmha.model.rule_helpers import known
from kvmha.operations.cluster.history import on_node
from kvmha.stack.history.entry import Entry
from kvmha.stack.history.query import Query, lines
from kvmha.stack.history.store import Store
from kvmha.stack.node_calls import vm_named

_MOST = 3000  # entries; Salt limits the size of a response
_SKEW = 5.0  # seconds


def listing(master: Master, names: Sequence[str], since: str, until: str) -> dict[str, Any]:
    """Return the ``entries`` about ``names``, or all; see ``salt-run kvmha.history``."""
    pillar, cluster = master.cluster(None)
    vms = selected(master, names, ("tag:", "tier:"))  # the history itself resolves the others
    present = (vm for vm in cluster.vms if any(fnmatchcase(vm.name, it) for it in vms))
    former = [name for vm in present for name in vm.former_names]
    query = Query.parse([*vms, *former], since, until, master.world.now())
    copies, notes = _copies(Nodes.of(master, pillar, cluster), query)
    stores = [
        Store.of_master(master.opts["cachedir"], it) for it in (cluster.cluster.first_name, "")
    ]
    own = [log for store in stores for log in store.by_log(query.since)]
    entries = query.select(*copies, *own)
    if len(entries) > _MOST:
        entries = entries[-_MOST:]
        first = utc(entries[0].time + 1, "%Y-%m-%dT%H:%M:%S")
        notes.append(f"These are the last {_MOST} entries. For earlier ones, add until={first}")
    answer = {"since": query.since, "entries": serialize.to_dict(entries), "notes": notes}
    if not copies:
        text = "no node has responded, so only the master's commands are listed"
        return answer | {"problems": [str(KvmhaError(text, hint="on a host: kvmha history"))]}
    for vm in () if entries else vms:
        try:
            _require_known(cluster, vm)
        except KvmhaError as error:
            answer["problems"] = [str(error)]
    return answer


def text(answer: Mapping[str, Any]) -> str:
    """Return what ``listing`` has returned as a table."""
    entries = [serialize.from_dict(Entry, it) for it in answer["entries"]]
    return "\n".join([*lines(entries, answer["since"]), *answer["notes"]])


def _require_known(cluster: ClusterSpec, word: str) -> None:
    if not is_selector(word):
        vm_named(cluster, word)
    elif word.startswith("host:") and not cluster.node(host := word.removeprefix("host:")):
        hint = known(host, [node.name for node in cluster.nodes])
        raise KvmhaError(f"the pillar has no node {host!r}", hint=hint)


def _copies(nodes: Nodes, query: Query) -> tuple[list[Sequence[Entry]], list[str]]:
    """Return the entries of each node that responds, and notes on the others and on clocks."""

    def waits(answers: Mapping[str, object]) -> dict[str, Wait]:
        return dict.fromkeys(nodes.minions if answers else (), Wait.BRIEFLY)

    asked = nodes.master.world.now()
    answers = nodes.try_until(waits, nodes.minions, on_node.read, query, _MOST + 1)
    answered, notes = nodes.master.world.now(), []
    for node, it in answers.items():
        if isinstance(it, Unknown):
            notes.append(f"The last entries of {node} may be missing: {it.reason}")
        elif (skew := max(asked - it.now, it.now - answered)) > _SKEW:
            side = "behind" if it.now < asked else "ahead"
            notes.append(f"The clock of {node} is {age(skew)} {side}, so the order may be wrong.")
    return [it.entries for it in answers.values() if not isinstance(it, Unknown)], notes

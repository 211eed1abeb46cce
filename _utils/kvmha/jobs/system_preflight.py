"""Before a deployment: is the pillar valid, and are its hosts there, idle, and as it says?"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from functools import partial
from typing import Any

from kvmha.core import fingerprint
from kvmha.core.errors import KvmhaError
from kvmha.deployment import survey
from kvmha.deployment.survey import Survey
from kvmha.health import system_gather
from kvmha.health.snapshot import Snapshot
from kvmha.jobs.absence import is_fenced
from kvmha.jobs.system_lock import wait_until_idle
from kvmha.jobs.system_silence import still_silent
from kvmha.pillar import load_own
from kvmha.salt_adapter import system_members as members
from kvmha.salt_adapter.call_minions import Answers, call_minions
from kvmha.salt_adapter.system_salt_master import Master
from kvmha.salt_adapter.system_salt_pillar import refuse_outdated
from kvmha.salt_adapter.system_salt_world import Replies
from kvmha.spec.cluster import ClusterSpec


def pillar_problems(master: Master, spec: dict[str, Any] | None = None) -> list[str]:
    """Return the mistakes of ``spec``, each with its place and a hint; none when it is valid."""
    try:
        refuse_outdated(master.opts)
        load_own(master.pillar, spec)
    except KvmhaError as error:
        return str(error).splitlines()
    return []


def observe(master: Master, cluster: ClusterSpec, pillar: str, needed: str = "") -> Survey:
    """Return the nodes' answers to ``kvmha_observe.plan``.

    New nodes, and those with other code than the master's, get its modules first. A run that was
    killed leaves its state runs at work on the nodes: they are waited for, ``deadlines.resources``
    long. Changes nothing else. Hosts that are fenced or out of service are not waited for, except
    ``needed``. Only ``code`` and ``busy`` are read before parsing: older code answers otherwise.
    """
    facts = partial(_facts, master, cluster, {"spec": pillar}, needed)
    # The nodes of a new cluster cannot resolve ``auto`` yet: the master records it after the plan.
    is_new = members.starts_with_leases(master.config_folder, cluster)
    leased = partial(_facts, master, cluster, {"spec": pillar, "locking": "virtlockd"}, needed)
    ask = leased if is_new else facts
    known = members.nodes(master.opts)
    master.sync(cluster, [node.name for node in cluster.nodes if node.minion_id not in known])
    observed, window = _idle(master, cluster, ask)
    stale = [
        node
        for node, answer in observed.items()
        if answer and answer.get("code") != fingerprint.fingerprint()
    ]
    if stale:
        master.sync(cluster, stale)
        observed, window = _idle(master, cluster, ask)
    seen = _parsed(master, cluster, observed, window)
    if is_new and any(answer.in_use for answer in seen.answers.values()):
        seen = _parsed(master, cluster, *_idle(master, cluster, facts))
    master.run.is_synced, master.run.in_use = True, seen.in_use
    master.run.is_new = not (seen.failures or any(it.was_node for it in seen.answers.values()))
    return seen


def observe_again(master: Master, cluster: ClusterSpec, pillar: str) -> Survey:
    """Return the same answers at the end of a run, when all nodes have the master's modules."""
    return _parsed(master, cluster, *_facts(master, cluster, {"spec": pillar}, ""))


def _parsed(master: Master, cluster: ClusterSpec, observed: Answers, window: float) -> Survey:
    return survey.parse(cluster, observed, _snapshot(master, cluster, observed), window)


def _snapshot(master: Master, cluster: ClusterSpec, observed: Mapping[str, Any]) -> Snapshot:
    """Return the state of the cluster that answers to ``kvmha_observe.plan`` contain."""
    seen = {node: it.get("node", it) for node, it in observed.items() if isinstance(it, Mapping)}
    nodes = {node: answer for node, answer in seen.items() if isinstance(answer, Mapping)}
    return system_gather.snapshot(cluster, nodes, master.world.now())


def _idle(
    master: Master, cluster: ClusterSpec, facts: Callable[[], tuple[Answers, float]]
) -> tuple[Answers, float]:
    """Ask for facts until no state run is at work on any node; return the last answer."""
    latest: list[tuple[Answers, float]] = []

    def ask() -> Answers:
        latest[:] = [facts()]
        return latest[0][0]

    wait_until_idle(master, cluster, ask)
    return latest[0]


def _facts(
    master: Master, cluster: ClusterSpec, arguments: dict[str, Any], needed: str
) -> tuple[Answers, float]:
    """Return the nodes' facts, and the seconds within which they were given."""
    began, seconds = master.world.clock(), cluster.deadlines.answer / 1000
    cmd, nodes = partial(_without_absent, master, cluster, needed), master.in_service(cluster)
    facts = call_minions(
        cmd, cluster, "kvmha_observe.plan", arguments, timeout=seconds, nodes=nodes
    )
    return facts, master.world.clock() - began


def _without_absent(
    master: Master,
    cluster: ClusterSpec,
    needed: str,
    minions: list[str],
    function: str,
    **options: Any,
) -> Replies:
    """Call ``Master.cmd``; stop waiting once the replies show that the other hosts are absent.

    A fenced host may be up again without having joined, so it gets a short second chance.
    """
    fenced: set[str] = set()

    def is_enough(replies: Replies) -> bool:
        told = {cluster.name_of_minion(name): reply.get("ret") for name, reply in replies.items()}
        snapshot = _snapshot(master, cluster, told)
        names = {minion: cluster.name_of_minion(minion) for minion in {*minions} - {*replies}}
        out = snapshot.out_of_service
        others = {minion for minion, name in names.items() if name not in out}
        if needed in names.values() or not all(is_fenced(snapshot, names[m]) for m in others):
            return False
        fenced.update(others)
        return True

    replies = master.cmd(minions, function, is_enough=is_enough, **options)
    if alive := fenced - still_silent(master, fenced):
        replies |= master.cmd(sorted(alive), function, **options)
    return replies

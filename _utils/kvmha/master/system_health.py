"""The gates of an orchestration, and the validation of a cluster, by what all nodes see."""

from __future__ import annotations

import time
from typing import Any

from kvmha.core.errors import Problem, texts
from kvmha.health import answers, gates, problems_vms, system_gather
from kvmha.health.snapshot import Snapshot
from kvmha.health.status import combined
from kvmha.master.system_salt import Master
from kvmha.salt_adapter.call_minions import call_minions
from kvmha.schema.cluster import ClusterSpec

_LATEST = "kvmha_snapshot"  # in the context: what the nodes saw last
_POLL = 10  # seconds after which Salt is asked who is still at work; the silent cost that much


def gate_facts(master: Master, name: str, spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Return ``timeout`` in seconds and ``waits_for`` of the gate ``name``."""
    gate = gates.gate(name)
    return {
        "timeout": gate.deadline(master.cluster(spec)[1].deadlines) / 1000,
        "waits_for": gate.waits_for,
    }


def check_gate(
    master: Master, name: str, spec: dict[str, Any] | str | None = None, *, writing: bool = False
) -> dict[str, Any]:
    """Look at all nodes; return ``problems``, lines that say what keeps the gate ``name`` closed.

    ``is_final`` beside them tells whether it stays closed until somebody acts. With ``writing``
    each node first writes a small file on every filesystem, which all then read, and the guests'
    heartbeats must have gone on since. Changes nothing else.
    """
    gate, (pillar, cluster) = gates.gate(name), master.cluster(spec)
    before = observe(master, cluster, pillar) if writing else None
    problems = _write_test_files(master, cluster, pillar) if writing else []
    snapshot = observe(master, cluster, pillar, thorough=gate.is_thorough)
    problems += gate.problems(cluster, snapshot)
    if before:
        problems += problems_vms.standing(cluster, before, snapshot)
    lines = answers.grouped(problems, [node.name for node in cluster.nodes])
    return {"problems": lines, "is_final": gates.is_final(problems)}


def validate(master: Master, spec: dict[str, Any] | str | None = None) -> list[str]:
    """Return what a validated cluster should not have; writes test files to see that."""
    return list(check_gate(master, "validated", spec, writing=True)["problems"])


def _write_test_files(master: Master, cluster: ClusterSpec, pillar: str) -> list[Problem]:
    """Have the nodes write their test files; return why some could not."""
    kwargs = {"spec": pillar, "mark": str(time.time())}
    written = call_minions(
        master.cmd,
        cluster,
        "filesystem.write_test_files",
        kwargs,
        timeout=_POLL,
        nodes=master.in_service(cluster),
    )
    return [
        Problem(node, f"cannot write a test file: {answer['error']}")
        for node, answer in written.items()
        if answer and "error" in answer
    ]


def places_text(master: Master, spec: dict[str, Any] | None = None) -> str:
    """Return where each VM runs, as a sentence; as ``validate`` saw it when that came before."""
    places = latest(master, spec).places
    return "; ".join(f"{name} runs on {', '.join(hosts)}" for name, hosts in places.items())


def notes(master: Master, name: str, spec: dict[str, Any] | None = None) -> list[str]:
    """Return what failed and runs well by now, as the gate ``name`` saw it.

    After the last gate also which VMs take something of the run when they next start.
    """
    status = combined(master.cluster(spec)[1], latest(master, spec))
    pending = problems_vms.restarts_pending(status) if gates.gate(name).is_thorough else ()
    return texts([*problems_vms.past_failures(status), *pending])


def latest(master: Master, spec: dict[str, Any] | None) -> Snapshot:
    """Return what the nodes saw last in this run; have them look when that is nothing."""
    pillar, cluster = master.cluster(spec)
    return master.context.get(_LATEST) or observe(master, cluster, pillar)


def observe(
    master: Master, cluster: ClusterSpec, pillar: str, *, thorough: bool = False
) -> Snapshot:
    """Return what the nodes see; whoever is still at work on the answer is waited for."""
    kwargs = {"spec": pillar, "thorough": thorough}
    returned = call_minions(
        master.cmd,
        cluster,
        "kvmha_observe.node",
        kwargs,
        timeout=_POLL,
        nodes=master.in_service(cluster),
    )
    snapshot = master.context[_LATEST] = system_gather.snapshot(cluster, returned, time.time())
    return snapshot

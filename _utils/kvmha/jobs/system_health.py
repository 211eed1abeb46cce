"""Health checks of a deployment, and the snapshots that they use."""

from __future__ import annotations

from typing import Any

from kvmha.core.errors import Problem, texts
from kvmha.health import answers, gates, guests, problems_cluster, problems_vms, system_gather
from kvmha.health.snapshot import Snapshot
from kvmha.health.status import combined
from kvmha.jobs import system_excuses as excuses
from kvmha.jobs import system_incidents as incidents
from kvmha.salt_adapter.call_minions import call_minions
from kvmha.salt_adapter.system_salt_master import Master
from kvmha.spec.cluster import ClusterSpec

_POLL = 10  # seconds until Salt asks which minions still run the job
_SETTLE = 15  # seconds that nodes wait for Pacemaker in one job, which saves further jobs


def gate_facts(master: Master, name: str, spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Return ``timeout`` in seconds and ``waits_for`` of the gate ``name``."""
    gate = gates.gate(name)
    return {
        "timeout": gate.deadline(master.cluster(spec)[1]) / 1000,
        "waits_for": gate.waits_for,
    }


def check_gate(
    master: Master, name: str, spec: dict[str, Any] | str | None = None, *, writing: bool = False
) -> dict[str, Any]:
    """Observe all nodes; return the ``problems`` that keep the gate ``name`` closed.

    ``is_final`` is True if the gate stays closed until somebody intervenes. With ``writing``
    each guest with a serial heartbeat must write between two looks, and for a thorough gate each
    node writes a small file on every filesystem, which all then read. Changes nothing else.
    """
    gate, (pillar, cluster) = gates.gate(name), master.cluster(spec)
    problems: list[Problem] = []
    if gate.is_thorough and writing:
        observe(master, cluster, pillar)
        problems += _write_test_files(master, cluster, pillar)
    if gate.is_thorough or not (writing and master.run.is_unjudged):
        settle = _SETTLE if master.run.is_synced else 0  # older code lacks the argument
        observe(master, cluster, pillar, thorough=gate.is_thorough, settle=settle)
    master.run.is_unjudged, snapshot = False, latest(master, spec)
    problems += gate.problems(cluster, snapshot)
    if writing:
        problems += guests.standing(cluster, earlier(master, snapshot), snapshot)
    lines = answers.grouped(problems, [node.name for node in cluster.nodes])
    if any(problem.resource for problem in problems):
        lines = list(dict.fromkeys([*lines, *excuses.blamed(master, snapshot)]))
    return {"problems": lines, "is_final": gates.is_final(problems)}


def validate(master: Master, spec: dict[str, Any] | str | None = None) -> list[str]:
    """Return the problems that a validation finds. Writes test files."""
    return list(check_gate(master, "validated", spec, writing=True)["problems"])


def _write_test_files(master: Master, cluster: ClusterSpec, pillar: str) -> list[Problem]:
    """Have the nodes write their test files; return why some could not."""
    kwargs = {"spec": pillar, "mark": str(master.world.now())}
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
    """Return a sentence on where each VM runs, from the latest snapshot."""
    now = latest(master, spec)
    return "; ".join(guests.summary(master.cluster(spec)[1], earlier(master, now), now))


def notes(master: Master, name: str, spec: dict[str, Any] | None = None) -> list[str]:
    """Return the incidents of this run, and past failures as the gate ``name`` saw them.

    After a validation also lost SBD disks, pending restarts, and guests that were not checked.
    """
    cluster = master.cluster(spec)[1]
    status = combined(cluster, latest(master, spec))
    listed = list(problems_vms.past_failures(status))
    if gates.gate(name).is_validation:
        listed += problems_cluster.disks_spared(cluster, status)
        listed += problems_vms.restarts_pending(status)
        listed += guests.unchecked(cluster, status.snapshot)
    return [*incidents.sentences(master), *texts(listed)]


def earlier(master: Master, now: Snapshot) -> Snapshot:
    """Return the look before the latest; ``now`` if there was none."""
    return master.run.earlier or now


def latest(master: Master, spec: dict[str, Any] | str | None) -> Snapshot:
    """Return the latest snapshot of this run, or take the first."""
    pillar, cluster = master.cluster(spec)
    return master.run.latest or observe(master, cluster, pillar)


def observe(
    master: Master,
    cluster: ClusterSpec,
    pillar: str,
    *,
    thorough: bool = False,
    light: bool = False,
    settle: int = 0,
) -> Snapshot:
    """Return a new snapshot. A node that is still working on its answer is waited for."""
    kwargs = {"spec": pillar, "thorough": thorough} | ({"settle": settle} if settle else {})
    if light:
        kwargs |= {"light": True, "seconds": cluster.deadlines.check / 1000}
    returned = call_minions(
        master.cmd,
        cluster,
        "kvmha_observe.node",
        kwargs,
        timeout=_POLL + settle,
        nodes=master.in_service(cluster),
    )
    snapshot = system_gather.snapshot(cluster, returned, master.world.now())
    snapshot = excuses.applied(master, snapshot, is_light=light)
    keep_as_latest(master, snapshot, is_unjudged=False)
    return snapshot


def keep_as_latest(master: Master, snapshot: Snapshot, *, is_unjudged: bool) -> None:
    """Make ``snapshot`` the latest look; if it ``is_unjudged``, a validation begins with it."""
    run = master.run
    run.earlier, run.latest, run.is_unjudged = run.latest, snapshot, is_unjudged
    incidents.remember(master, snapshot)

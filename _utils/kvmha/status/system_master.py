"""What the master tells of a cluster, from all its nodes: status, explanations, support data."""

from __future__ import annotations

from pathlib import Path
from typing import Any

from kvmha.core import serialize
from kvmha.core.errors import KvmhaError
from kvmha.health import explain_text, system_fencing_history, system_gather
from kvmha.health import support as health_support
from kvmha.health.status import status as status_of
from kvmha.jobs import system_silence as silence
from kvmha.salt_adapter.call_minions import call_minions_fast, doubtful
from kvmha.salt_adapter.system_salt_master import Master
from kvmha.spec.cluster import ClusterSpec
from kvmha.status.system_deleted import deleted_vms


def observe(
    master: Master,
    spec: dict[str, Any] | None = None,
    silent: float = system_gather.SILENT,
    light: bool = False,
    drift: bool | str = False,
) -> dict[str, Any]:
    """Return the cluster as its nodes see it now: see ``kvmha_master.observe``."""
    pillar, cluster = master.cluster(spec)
    snapshot: dict[str, Any] = serialize.to_dict(
        _observe(master, cluster, pillar, silent, {"light": light, "drift": drift})
    )
    return snapshot


def status(
    master: Master,
    spec: dict[str, Any] | None = None,
    silent: float = system_gather.SILENT,
    drift: bool | str = True,
) -> dict[str, Any]:
    """Return the cluster as plain data of ``Status``, and keep the history of fencing."""
    pillar, cluster = master.cluster(spec)
    path = system_fencing_history.path_of(master.opts["cachedir"], cluster.cluster.name)
    troubles: list[str] = []
    try:
        known = system_fencing_history.read(path)
    except KvmhaError as error:
        known = {}
        troubles.append(str(error))
    snapshot = _observe(master, cluster, pillar, silent, {"drift": drift, "awaits_members": True})
    cluster_status = status_of(cluster, snapshot, known, deleted_vms(master, cluster, snapshot))
    if not troubles:
        troubles += _write_history(path, {proof.node: proof for proof in cluster_status.ledger})
    data: dict[str, Any] = serialize.to_dict(cluster_status)
    notes = [
        *silence.causes(master, cluster, cluster_status.snapshot),
        *doubtful(master.pillar, spec),
    ]
    return data | {
        "problems": [*data["problems"], *troubles],
        "problem_codes": [*data["problem_codes"], *["LEDGER_UNUSABLE"] * len(troubles)],
        "notes": [*data["notes"], *map(str, notes)],
        "note_codes": [*data["note_codes"], *(note.code for note in notes)],
    }


def explain(
    master: Master,
    vm: str,
    spec: dict[str, Any] | None = None,
    silent: float = system_gather.SILENT,
) -> dict[str, Any]:
    """Return why VM ``vm`` runs where it does, or does not run: ``text`` and its parts.

    The DC is asked; where partitions have one each, all of them, the quorate one first.
    """
    pillar, cluster = master.cluster(spec)
    answers = _explain_vm(master, cluster, pillar, vm, silent, always=False)
    if not any((answer or {}).get("headline") for answer in answers.values()):
        answers = _explain_vm(master, cluster, pillar, vm, silent, always=True)
    return explain_text.joined(vm, answers)


def support(
    master: Master, spec: dict[str, Any] | None = None, silent: float = system_gather.SILENT
) -> dict[str, Any]:
    """Return what the support report tells beside plan and status: see ``kvmha.health.support``."""
    _, cluster = master.cluster(spec)
    document = master.document(spec)
    answers = call_minions_fast(
        master.publish,
        cluster,
        "kvmha_observe.versions",
        {},
        silent=float(silent),
        clock=master.world.clock,
    )
    return health_support.facts(cluster, document, answers)


def _explain_vm(
    master: Master, cluster: ClusterSpec, pillar: str, vm: str, silent: float, *, always: bool
) -> Any:
    kwargs = {"spec": pillar, "vm": vm, "always": always}
    return call_minions_fast(
        master.publish,
        cluster,
        "kvmha_observe.explain",
        kwargs,
        silent=float(silent),
        clock=master.world.clock,
    )


def _observe(master: Master, cluster: ClusterSpec, pillar: str, silent: float, options: Any) -> Any:
    now, silent = master.world.now(), float(silent)
    return system_gather.observe_cluster(
        master.publish, master.world.clock, cluster, pillar, now, silent=silent, **options
    )


def _write_history(path: Path, proofs: Any) -> list[str]:
    try:
        system_fencing_history.write(path, proofs)
    except KvmhaError as error:
        return [str(error)]
    return []

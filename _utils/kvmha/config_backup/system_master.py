"""Backups on the master: taking, listing, comparing and unpacking them."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

from kvmha.config_backup import objects as backup
from kvmha.config_backup.system_seal import Keys
from kvmha.config_backup.system_store import Store
from kvmha.core import files, printable
from kvmha.core.errors import KvmhaError
from kvmha.core.plan import Plan
from kvmha.salt_adapter.call_minions import call_minions
from kvmha.salt_adapter.modules import own_path
from kvmha.salt_adapter.system_salt_master import Master
from kvmha.spec.cluster import ClusterSpec, Node


def store_of(master: Master) -> Store:
    """Return the backups of the master's cluster."""
    folder = master.folder_of(master.cluster(None)[1]) / "backups"
    return Store(folder, Keys.of_master(master.opts), master.opts.get("user", ""))


def collect(master: Master, keys: Keys) -> tuple[dict[str, str], list[str]]:
    """Return all objects as they are now, and a line for each that could not be read."""
    pillar, cluster = master.cluster(None)
    answers = call_minions(
        master.cmd,
        cluster,
        "kvmha_backup.collect",
        {"spec": pillar},
        timeout=10,
        nodes=master.in_service(cluster),
    )
    parts, gaps = [], []
    for node in (node for node in cluster.nodes if node.name in answers):
        try:
            parts.append(_part(master, keys, node, answers[node.name]))
        except (KvmhaError, AttributeError, LookupError, TypeError) as error:
            gaps.append(f"{node.name}: {error}")
    objects = {"pillar": json.dumps(master.document(None), indent=1, default=str) + "\n"}
    for _, own, _ in sorted(parts, key=lambda part: not part[0]):  # a running node's CIB first
        objects = own | objects
    gaps += [
        f"{name}: {why}" for *_, errors in parts for name, why in errors if name not in objects
    ]
    lines = [printable.line(f"not in the backup: {gap}") for gap in dict.fromkeys(gaps)]
    return dict(sorted(objects.items())), lines


def _part(
    master: Master, keys: Keys, node: Node, answer: dict[str, Any] | None
) -> tuple[bool, dict[str, str], list[tuple[str, str]]]:
    """Return whether Pacemaker runs on ``node``, the objects that it may speak for, its errors."""
    if not answer or "error" in answer:
        raise KvmhaError(answer["error"] if answer else "its minion does not respond")
    content = keys.with_minion(master.opts, node.minion_id).unseal(answer["sealed"])
    objects = {
        name: str(text)
        for name, text in content["objects"].items()
        if backup.may_come_from(node.name, name)
    }
    return bool(content["live"]), objects, list(content["errors"].items())


def key_in(master: Master, cluster: ClusterSpec, node: str, answer: dict[str, Any]) -> bytes:
    """Return corosync's key in the answer of ``node`` to ``kvmha_backup.collect``, if any."""
    (source,) = (other for other in cluster.nodes if other.name == node)
    _, objects, _ = _part(master, Keys.of_master(master.opts), source, answer)
    return objects.get(f"authkey/{node}", "").encode(errors="surrogateescape")


def take(master: Master, reason: str = "on request", *, prune: bool = True) -> dict[str, Any]:
    """Take a backup; return its name as ``backup``, and as ``problems`` what it lacks.

    A ``note`` says if that is an earlier one. There is none of hosts that never were a cluster.
    With ``prune``, the oldest make room.
    """
    store = store_of(master)
    objects, gaps = collect(master, store.keys)
    if "cib" not in objects:
        return {"backup": "", "problems": gaps}
    reason += "; incomplete" * bool(gaps)
    earlier = store.names()
    name = store.add(objects, reason, master.cluster(None)[1].backups if prune else None)
    note = "nothing has changed since this backup, so no new one was stored" * (name in earlier)
    return {"backup": name, "note": note, "problems": gaps}


def around_change(master: Master, reason: str, *, prune: bool = True) -> Plan:
    """Take a backup for a job; return notes about what it lacks.

    What cannot be read holds up nothing, since the job may be the repair. A master that cannot
    write does: OSError.
    """
    try:
        taken = take(master, reason, prune=prune)
    except KvmhaError as error:
        return Plan(notes=(f"no backup was taken: {error}",))
    if taken["backup"]:
        master.progress(f"backup {reason}: {taken['backup']}")
    return Plan(notes=tuple(taken["problems"]))


def listed(master: Master) -> dict[str, Any]:
    """Return ``backups``: a line for each, oldest first."""
    store = store_of(master)
    return {"backups": [f"{name}  {store.reason(name)}" for name in store.names()]}


def diff(master: Master, old: str, new: str = "") -> dict[str, Any]:
    """Return the changes from the backup of the date ``old`` to that of ``new``, or to now."""
    store = store_of(master)
    first, last = store.find(old), store.find(new) if new else "now"
    objects, gaps = (store.load(last), []) if new else collect(master, store.keys)
    changes = tuple(backup.diff(store.load(first), objects))
    summary = f"{len(changes)} difference{'s' * (len(changes) != 1)} between {first} and {last}"
    return dict(printable.data(Plan(changes, notes=(*gaps, summary)).to_dict(), printable.line))


def unpack(master: Master, date: str, path: str) -> dict[str, Any]:
    """Write the backup of ``date`` as plain files into the new folder ``path``."""
    path, store = own_path(master.opts, path), store_of(master)
    objects = store.load(store.find(date))
    if Path(path).exists():
        raise KvmhaError(f"{path} already exists", hint="specify a new directory")
    files.make_folder(path, mode=0o700)
    files.require_private(path)
    for name, text in objects.items():
        files.write(Path(path, name), backup.plain(name, text), mode=0o600)
    return {"written": [str(Path(path, name)) for name in objects]}

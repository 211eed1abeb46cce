"""Configuration backups on the master: taking, listing, comparing and unpacking them."""

from __future__ import annotations

import json
from collections.abc import Mapping
from dataclasses import replace
from pathlib import Path
from typing import Any

from kvmha.core import files, printable
from kvmha.core.errors import KvmhaError
from kvmha.core.plan import Plan
from kvmha.core.printable import counted
from kvmha.core.unknown import Unknown
from kvmha.jobs import vm_files
from kvmha.jobs.backup_store import FOLDER, Store, names_in
from kvmha.jobs.nodes import Nodes
from kvmha.jobs.salt_adapter.master import Master
from kvmha.jobs.salt_adapter.modules import own_path
from kvmha.jobs.salt_adapter.seal import Keys
from kvmha.model.cluster import ClusterSpec
from kvmha.operations.config_backup import objects as backup
from kvmha.operations.config_backup import on_node, reading
from kvmha.stack import node_calls


def has_backups(master: Master, cluster: ClusterSpec) -> bool:
    """Return True if there is a backup, which shows that Pacemaker has run. Needs no keys."""
    return bool(names_in(master.folder_of(cluster) / FOLDER))


def store_of(master: Master, cluster: ClusterSpec | None = None) -> Store:
    """Return the store with the configuration backups of ``cluster``, by default the pillar's."""
    folder = master.folder_of(cluster or master.cluster(None)[1]) / FOLDER
    return Store(folder, Keys.of_master(master.opts), master.opts.get("user", ""))


def collect(
    master: Master, keys: Keys, sealed: Mapping[str, str] | None = None
) -> tuple[dict[str, str], list[str]]:
    """Read the current configuration from the nodes; return its objects, and the read errors.

    ``sealed`` are the nodes' parts if the caller has them; of a shared object, the first counts.
    """
    pillar, cluster = master.cluster(None)
    nodes, parts, gaps = Nodes.of(master, pillar, cluster), [], []
    answers = sealed or nodes.try_each(master.in_service(cluster), on_node.sealed_objects)
    for node, answer in answers.items():
        part = answer if isinstance(answer, Unknown) else _unsealed(nodes, keys, node, answer)
        if isinstance(part, Unknown):
            gaps.append(f"{node}: {part.reason}")
        else:
            parts.append(part)
    objects = {"pillar": json.dumps(master.document(None), indent=1, default=str) + "\n"}
    for folder in (vm_files.FOLDER, vm_files.SAVED):
        own = vm_files.texts(master, cluster, folder)
        objects |= {f"{folder}/{name}": text for name, text in own.items()}
    for part in sorted(parts, key=lambda part: not part.live):  # a running node's CIB first
        objects = part.objects | objects
    errors = (error for part in parts for error in part.errors.items())
    gaps += [f"{name}: {why}" for name, why in errors if name not in objects]
    lines = [printable.line(f"not in the backup: {gap}") for gap in dict.fromkeys(gaps)]
    return dict(sorted(objects.items())), lines


def _unsealed(nodes: Nodes, keys: Keys, node: str, sealed: str) -> reading.Collected | Unknown:
    """Decrypt the response of ``node``, and drop the objects that it may not supply."""
    try:
        content = keys.with_minion(nodes.master.opts, nodes.minions[node]).unseal(sealed)
    except KvmhaError as error:
        return Unknown(str(error))
    part: reading.Collected | Unknown = node_calls.result(reading.collect, {"result": content})
    if isinstance(part, Unknown):
        return part
    own = {name: text for name, text in part.objects.items() if backup.may_come_from(node, name)}
    return replace(part, objects=own)


def fetch_key(nodes: Nodes, node: str) -> bytes:
    """Return corosync's key on ``node``; empty if it has none."""
    opts, sealed = nodes.master.opts, nodes.ask(node, on_node.sealed_key)
    key = Keys.of_master(opts).with_minion(opts, nodes.minions[node]).unseal(sealed)
    return str(key).encode(errors="surrogateescape")


def take(
    master: Master,
    reason: str = "on request",
    *,
    prune: bool = True,
    sealed: Mapping[str, str] | None = None,
) -> dict[str, Any]:
    """Take a configuration backup, and return its name under the key ``backup``.

    The key ``problems`` lists the errors from reading the configuration. If nothing has changed, no
    new backup is stored: the last backup's name is returned, with a ``note``. Hosts that have never
    formed a cluster get no backup. If ``prune`` is set, the oldest backups beyond the configured
    number are deleted. See ``collect`` for ``sealed``.
    """
    store = store_of(master)
    objects, gaps = collect(master, store.keys, sealed)
    if "cib" not in objects:
        return {"backup": "", "problems": gaps}
    reason += "; incomplete" if gaps else ""
    earlier = store.names()
    name = store.add(objects, reason, master.cluster(None)[1].backups if prune else None)
    note = "nothing has changed since this backup, so no new one was stored"
    return {"backup": name, "note": note if name in earlier else "", "problems": gaps}


def around_change(
    master: Master, reason: str, *, prune: bool = True, sealed: Mapping[str, str] | None = None
) -> Plan:
    """Take a configuration backup before or after a job; return notes on unreadable objects.

    An unreadable object does not stop the job, because the job may be meant to repair that object.
    If the master cannot write the backup, OSError is raised, which does stop the job.
    """
    try:
        taken = take(master, reason, prune=prune, sealed=sealed)
    except KvmhaError as error:
        return Plan(notes=(f"no backup was taken: {error}",))
    if taken["backup"]:
        master.progress(f"backup {reason}: {taken['backup']}")
    return Plan(notes=tuple(taken["problems"]))


def listed(master: Master) -> dict[str, Any]:
    """Return the name and reason of each backup, oldest first, under the key ``backups``."""
    store = store_of(master)
    return {"backups": [f"{name}  {store.reason(name)}" for name in store.names()]}


def diff(master: Master, old: str, new: str = "") -> dict[str, Any]:
    """Compare the backup of the date ``old`` with that of ``new``, or with the current state."""
    store = store_of(master)
    first, last = store.find(old), store.find(new) if new else "now"
    objects, gaps = (store.load(last), []) if new else collect(master, store.keys)
    changes = tuple(backup.diff(store.load(first), objects))
    summary = f"{counted(len(changes), 'difference')} between {first} and {last}"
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

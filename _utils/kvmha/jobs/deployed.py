"""The master's record of the document that it has last deployed to a cluster."""

from __future__ import annotations

import json
from collections.abc import Collection, Mapping
from contextlib import suppress
from pathlib import Path
from typing import Any

from kvmha.core import files, records
from kvmha.core.errors import KvmhaError
from kvmha.core.immutable import immutable
from kvmha.core.values import utc
from kvmha.jobs.backup_store import FOLDER, Store
from kvmha.jobs.salt_adapter.master import Master
from kvmha.jobs.salt_adapter.seal import Keys
from kvmha.stack.pillar.document import digest

FILE = "deployed.json"


@immutable
class Deployed:
    """The digest of the ``pillar`` of the last deployment, its ``time``, and the sealed document.

    Releases up to 1.2 stored no ``document``. ``begun`` is the sealed document of a later
    deployment of single VMs that has not ended; ``unfinished`` are the VMs of all such deployments.
    """

    pillar: str
    time: str
    document: str = ""
    begun: str = ""
    unfinished: tuple[str, ...] = ()


@immutable
class LastDocument:
    """The last deployed ``document``, and the ``time`` of that deployment; see ``Deployed``."""

    document: Mapping[str, Any]
    time: str
    is_from_backup: bool = False
    begun: Mapping[str, Any] | None = None
    unfinished: tuple[str, ...] = ()


def note_deployment(master: Master) -> None:
    """Record that the current pillar has been deployed."""
    pillar, cluster = master.cluster(None)
    sealed = ""
    with suppress(KvmhaError):  # the deployment's backup reports a key that cannot be used
        sealed = Keys.of_master(master.opts).seal(master.document(None))
    master.keep(
        cluster, FILE, Deployed(pillar, utc(master.world.now(), "%Y-%m-%dT%H:%M:%SZ"), sealed)
    )


def note_beginning(master: Master, last: LastDocument, vms: Collection[str]) -> None:
    """Record that the current pillar is about to be deployed for ``vms``, on top of ``last``."""
    keys, unfinished = Keys.of_master(master.opts), tuple(sorted({*last.unfinished, *vms}))
    sealed, begun = keys.seal(last.document), keys.seal(master.document(None))
    record = Deployed(digest(last.document), last.time, sealed, begun, unfinished)
    master.keep(master.cluster(None)[1], FILE, record)


def note_if_new(master: Master) -> None:
    """Record the current pillar, which the cluster already matches, unless it is on record."""
    pillar, cluster = master.cluster(None)
    last = master.cached(cluster, FILE, Deployed)
    if not (last and last.document and last.pillar == pillar and not last.begun):
        note_deployment(master)


def last_document(folder: Path, keys: Keys) -> LastDocument | None:
    """Return the last deployed document of the cluster in ``folder``.

    If the record has none, it comes from the configuration backups. These also hold pillars that
    were never deployed, so a backup must have the record's digest.
    """
    record = records.parse_cache(Deployed, files.read(folder / FILE), folder / FILE)
    if not record:
        return None
    if record.document:
        with suppress(KvmhaError):
            begun = keys.unseal(record.begun) if record.begun else None
            document = keys.unseal(record.document)
            return LastDocument(document, record.time, begun=begun, unfinished=record.unfinished)
    store = Store(folder / FOLDER, keys)
    for name in reversed(store.names()):
        with suppress(KvmhaError, KeyError, ValueError):  # a damaged backup
            document = json.loads(store.load(name)["pillar"])
            if digest(document) == record.pillar:
                return LastDocument(document, record.time, is_from_backup=True)
    return None

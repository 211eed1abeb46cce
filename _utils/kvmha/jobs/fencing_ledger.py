"""The fencing ledger's file on the master; what it is for: ``facts.fencing_history``."""

from __future__ import annotations

from collections.abc import Mapping
from pathlib import Path

from kvmha.core import files, records
from kvmha.core.errors import KvmhaError
from kvmha.observing.facts.fencing_history import NodeFencing


def path_of(cachedir: str, cluster: str) -> Path:
    """Return the file of ``cluster`` below Salt's ``cachedir``."""
    return Path(cachedir, "kvmha", "ledger", f"{cluster}.json")


def read(path: Path) -> dict[str, NodeFencing]:
    """Return node -> proof; nothing where there is no file. Raises KvmhaError for a broken one."""
    try:
        text = files.read(path)
    except OSError as error:
        raise KvmhaError(f"cannot read the fencing history: {error}") from None
    hint = f"to start a new history: {records.removal(path)}"
    return records.parse(dict[str, NodeFencing], text, path, hint=hint) or {}


def write(path: Path, proofs: Mapping[str, NodeFencing]) -> None:
    """Write the ledger, whole or not at all; not where nothing has changed."""
    text = records.text_of(proofs, sort_keys=True)
    try:
        if files.read(path) != text:
            files.write(path, text)
    except OSError as error:
        raise KvmhaError(f"cannot save the fencing history: {error}") from None

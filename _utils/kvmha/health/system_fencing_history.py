"""The fencing ledger's file on the master; what it is for: ``kvmha.health.fencing_history``."""

from __future__ import annotations

import json
from collections.abc import Mapping
from pathlib import Path

from kvmha.core import files, serialize
from kvmha.core.errors import KvmhaError
from kvmha.health.fencing_history import NodeFencing


def path_of(cachedir: str, cluster: str) -> Path:
    """Return the file of ``cluster`` below Salt's ``cachedir``."""
    return Path(cachedir, "kvmha", "ledger", f"{cluster}.json")


def read(path: Path) -> dict[str, NodeFencing]:
    """Return node -> proof; nothing where there is no file. Raises KvmhaError for a broken one."""
    try:
        text = files.read(path)
        data = json.loads(text) if text else {}
        return {node: serialize.from_dict(NodeFencing, proof) for node, proof in data.items()}
    except (OSError, ValueError, TypeError, AttributeError) as error:
        hint = "fix the file, or delete it and lose the recorded history"
        raise KvmhaError(f"cannot read the fencing history {path}: {error}", hint=hint) from None


def write(path: Path, proofs: Mapping[str, NodeFencing]) -> None:
    """Write the ledger, whole or not at all; not where nothing has changed."""
    text = json.dumps(serialize.to_dict(proofs), indent=1, sort_keys=True) + "\n"
    try:
        if files.read(path) != text:
            files.write(path, text)
    except OSError as error:
        raise KvmhaError(f"cannot save the fencing history: {error}") from None

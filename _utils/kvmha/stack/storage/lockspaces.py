"""What the kernel tells of DLM, the distributed lock manager."""

from __future__ import annotations

from pathlib import Path

from kvmha.core import files

_LOCKSPACES = Path("/sys/kernel/dlm")
_LOCKS_OVER = "/sys/kernel/config/dlm/cluster/protocol"


def lockspaces(folder: Path = _LOCKSPACES) -> tuple[str, ...]:
    """Return the lockspaces of DLM that this node has joined."""
    return tuple(sorted(entry.name for entry in folder.iterdir())) if folder.is_dir() else ()


def locks_over(path: str = _LOCKS_OVER) -> str:
    """Return the protocol that DLM speaks here: ``tcp``, ``sctp``, nothing while it does not run.

    Source: DLM_PROTO_TCP and DLM_PROTO_SCTP, fs/dlm/config.h.
    """
    return {"0": "tcp", "1": "sctp"}.get((files.read(path) or "").strip(), "")

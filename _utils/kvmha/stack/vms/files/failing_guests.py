"""Lists the guests that the resource agent leaves running although their health checks fail."""

from __future__ import annotations

from pathlib import Path

from kvmha.core import files
from kvmha.stack.agents.state import RUN


def reasons(root: Path = Path("/")) -> dict[str, str]:
    """Return the reason by VM, for this host's VMs that run on despite failing guest checks."""
    paths = sorted(files.below(root, f"{RUN}/left-running").glob("[!.]*"))
    return {path.name: text for path in paths if (text := (files.read(path) or "").strip())}

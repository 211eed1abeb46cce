"""The reports of all hosts, as uplink-watch on this host last read them."""

from __future__ import annotations

import time
from pathlib import Path

from kvmha.core import files
from kvmha.stack.host.link_faults import LinkFault, faults

_CURRENT = 60.0  # seconds after a monitor


def reported(root: Path = Path("/")) -> dict[str, tuple[LinkFault, ...]]:
    """Return the faults by host; no hosts if no monitor runs here, as in standby or maintenance."""
    folder = root / "run/kvmha/uplinks"
    try:
        age = time.time() - (folder / "state").stat().st_mtime
    except OSError:
        return {}
    is_current = age < _CURRENT and (folder / "started").exists()
    return faults(files.read(folder / "reports") or "") if is_current else {}

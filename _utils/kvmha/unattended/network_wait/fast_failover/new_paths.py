"""Keeps a new path from multipath until it has this host's key.

Under a reservation, its writes would fail. multipathd learns of a disk only after udev's rules.
"""

from __future__ import annotations

import atexit
import functools
from pathlib import Path

from kvmha.core import files
from kvmha.stack.agents.state import RUN

_ADMITTED = Path(RUN, "admitted-disks")
_RULE = "/run/udev/rules.d/99-kvmha-new-paths.rules"
_TEXT = f"""\
# Written by kvmha-network-wait. A new SCSI disk waits for its key, for up to a minute.
ACTION=="add", SUBSYSTEM=="block", KERNEL=="sd*", ENV{{DEVTYPE}}=="disk", \\
  RUN+="/bin/sh -c 'for i in `seq 120`; do grep -qxF /sys%p {_ADMITTED} && break; sleep 0.5; done'"
"""


@functools.cache
def hold_back() -> None:
    """From now on and until this process ends, let new disks wait for ``admit``."""
    files.write(_RULE, _TEXT)
    atexit.register(files.remove, _RULE)


@functools.lru_cache(maxsize=1)
def admit(folders: frozenset[Path]) -> None:
    """Let the disks with these folders in sysfs through."""
    files.write(_ADMITTED, "".join(f"{folder}\n" for folder in sorted(folders)))

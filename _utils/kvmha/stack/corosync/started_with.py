"""What Pacemaker on this node was started with."""

from __future__ import annotations

import contextlib
from pathlib import Path

from kvmha.stack.host.processes import link, name, processes

_DAEMON = "pacemakerd"


def variables(proc: Path = Path("/proc")) -> dict[str, str]:
    """Return the environment that Pacemaker was started with; empty where it does not run.

    systemd reads sbd's settings into it, as into sbd's own, which sbd overwrites (proc(5)). One
    that runs in a container is not this node's.
    """
    own = link(proc / "1/ns/pid")
    for process in processes(proc):
        if name(process) == _DAEMON and link(process / "ns/pid") == own:
            with contextlib.suppress(OSError):  # it has ended
                return _parsed((process / "environ").read_bytes())
    return {}


def _parsed(data: bytes) -> dict[str, str]:
    pairs = (line.partition("=") for line in data.decode(errors="surrogateescape").split("\0"))
    return {name: value for name, _, value in pairs if name}

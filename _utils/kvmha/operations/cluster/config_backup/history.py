"""When a value was last changed on this node, and by whom, as far as that left a trace."""

from __future__ import annotations

import re
from collections.abc import Collection
from contextlib import suppress
from pathlib import Path

from kvmha.operations.cluster.config_backup.reading import NodeConfig
from kvmha.stack.corosync import corosync
from kvmha.stack.host import host
from kvmha.stack.pacemaker import archive

_FILES = {
    "corosync.conf:": corosync.CONF,
    "corosync:authkey": corosync.AUTHKEY,
    "hosts:": Path(host.HOSTS),
}


def history(here: NodeConfig, addresses: Collection[str]) -> dict[str, tuple[float, str]]:
    """Return time and author for those of a plan's ``addresses`` of which they are known.

    Pacemaker records user, program and node. Of a file only the time of its last write is known.
    """
    known = archive.authors([address for address in addresses if address.startswith("cib:")])
    paths = _FILES | {f"sysconfig:{here.sbd_config}:": Path(here.sbd_config)}
    paths |= {
        re.sub("^domain/(.*)", r"domain:\1:", name): path for name, path in here.paths.items()
    }
    for address in addresses:
        for path in (path for prefix, path in paths.items() if address.startswith(prefix)):
            with suppress(OSError):
                known[address] = (path.stat().st_ctime, f"someone who wrote {path}")
    return known

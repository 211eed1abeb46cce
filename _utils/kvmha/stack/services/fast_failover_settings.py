"""The file from which the service kvmha-network-wait takes the settings of the fast failover."""

from __future__ import annotations

import json
import zlib
from collections.abc import Mapping, Sequence
from dataclasses import asdict

from kvmha.core import files
from kvmha.core.immutable import immutable


@immutable
class Settings:
    """``node_ids`` has all hosts by name, and ``node_id`` is this one's. Times are in seconds.

    ``disks`` are the devices that hosts and guests write. ``consensus`` is corosync's timeout for
    a dead host.
    """

    cluster: str
    node_id: int
    node_ids: Mapping[str, int]
    disks: Sequence[str]
    sbd_disks: Sequence[str]
    msgwait: int
    consensus: float

    def key(self, node_id: int) -> int:
        """Return a host's reservation key. No host has that of the ID 0."""
        return (zlib.crc32(self.cluster.encode()) | 1) << 32 | node_id

    @property
    def own_key(self) -> int:
        """The reservation key of this host."""
        return self.key(self.node_id)

    def owns(self, keys: Sequence[int]) -> bool:
        """Return True if all ``keys`` are of this cluster."""
        return all(key >> 32 == self.own_key >> 32 for key in keys)


def text(settings: Settings) -> str:
    """Return the content of the file."""
    return json.dumps(asdict(settings), indent=1) + "\n"


def read(path: str) -> Settings:
    """Return the settings in the file ``path``."""
    with files.reading(path) as stream:
        return Settings(**json.load(stream))

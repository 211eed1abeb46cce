"""The file from which the service kvmha-network-wait takes the settings of the fast failover."""

from __future__ import annotations

import zlib
from collections.abc import Mapping, Sequence

from kvmha.core import files, records
from kvmha.core.immutable import immutable
from kvmha.core.plan import DEPLOY


@immutable
class Settings:
    """``node_ids`` has all hosts by name, and ``node_id`` is this one's. Times are in seconds.

    ``disks`` are the devices that hosts and guests write. ``consensus`` is corosync's timeout for
    a dead host.
    """

    cluster: str
    node_id: int
    node_ids: Mapping[str, int]
    disks: tuple[str, ...]
    sbd_disks: tuple[str, ...]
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


def read(path: str) -> Settings:
    """Return the settings in the file ``path``; KvmhaError if it is missing or damaged."""
    return records.parse(Settings, files.read(path) or "", path, hint=DEPLOY)

"""How much of its device a filesystem or a physical volume covers, in bytes."""

from __future__ import annotations

import json
import re
import struct

from kvmha.core.errors import output_of
from kvmha.core.immutable import immutable

PVS = (
    *("pvs", "--reportformat", "json", "--units", "b", "--nosuffix", "--nolocking"),
    *("-o", "pv_name,vg_name,pv_size,pe_start,vg_extent_size,pv_mda_count"),
)
OCFS2_HEAD = 3 * 4096  # the superblock is the third block
_CLUSTERS, _CLUSTER_BITS = 0x14, 0xFC  # ocfs2_fs.h: i_clusters, s_clustersize_bits
_BLOCKS_32_BIT = 2**32 - 1


@immutable
class Geometry:
    """``size`` grows in whole ``unit``s, and only to ``limit`` if there is one.

    ``overhead`` is the part of the device that it never covers. Its tools count in ``block``s.
    """

    size: int
    unit: int = 1
    limit: int = 0
    overhead: int = 0
    block: int = 1


def ocfs2(head: bytes) -> Geometry:
    """Read the first bytes of a disk; raise ValueError unless they have OCFS2's superblock.

    Only a volume that was made larger than 2^32 blocks is known to have a journal for more.
    """
    for block in (512, 1024, 2048, 4096):
        superblock = head[2 * block : 3 * block]
        if len(superblock) == block and superblock.startswith(b"OCFSV2"):
            (clusters,) = struct.unpack_from("<I", superblock, _CLUSTERS)
            unit, limit = 1 << superblock[_CLUSTER_BITS], _BLOCKS_32_BIT * block
            size = clusters * unit
            return Geometry(
                size, unit, limit if size <= limit else _BLOCKS_32_BIT * unit, block=block
            )
    raise ValueError("the OCFS2 superblock is missing")


@output_of("xfs_growfs")
def xfs(text: str) -> Geometry:
    """Read the output of ``xfs_growfs -n``."""
    ((block, count),) = re.findall(r"^data += +bsize=(\d+) +blocks=(\d+)", text, re.MULTILINE)
    return Geometry(int(block) * int(count), int(block), block=int(block))


@output_of("dumpe2fs")
def ext4(text: str) -> Geometry:
    """Read the output of ``dumpe2fs -h``."""
    fields = dict(line.partition(":")[::2] for line in text.splitlines())
    block, is_wide = int(fields["Block size"]), "64bit" in fields["Filesystem features"].split()
    limit = 0 if is_wide else _BLOCKS_32_BIT * block
    return Geometry(int(fields["Block count"]) * block, block, limit, block=block)


@output_of("pvs")
def physical_volumes(text: str, group: str) -> dict[str, Geometry]:
    """Read the output of PVS; return the members of ``group`` by device.

    A second copy of the metadata lies at the end of the device.
    """
    return {
        pv["pv_name"]: Geometry(
            int(pv["pv_size"]),
            int(pv["vg_extent_size"]),
            overhead=int(pv["pe_start"]) * max(int(pv["pv_mda_count"]), 1),
        )
        for report in json.loads(text)["report"]
        for pv in report["pv"]
        if pv["vg_name"] == group
    }

"""A write into a thin file that was flushed outlasts its host, on OCFS2 and GFS2."""

from __future__ import annotations

import shlex

import pytest

from tests.cluster.storage_loss import recover
from tests.long.day_two import run

pytestmark = pytest.mark.lab

OCFS2 = "/srv/vmstore"
# As QEMU writes a thin disk: direct I/O into a hole, and into space that is only reserved.
WRITE = """
import mmap, os, sys
block = mmap.mmap(-1, 4096)
block.write(b"x" * 4096)
disks = [os.open(path, os.O_WRONLY | os.O_DIRECT) for path in sys.argv[1:]]
for disk in disks:
    for offset in (8 << 20, 32 << 20):
        os.pwrite(disk, block, offset)
        os.fdatasync(disk)
"""


def options(node):
    listed = node.run(f"findmnt -no OPTIONS {OCFS2}").stdout.strip().split(",")
    return {it for it in listed if not it.startswith("localalloc=")}  # OCFS2 adapts that


def test_a_deployment_remounts_without_a_restart(story):
    node = story.lab.node(story.host_of("web1"))
    before = options(node)
    assert {"sync", "barrier=1"} <= before
    node.run(f"mount -t ocfs2 -o remount,noatime /dev/mapper/vmstore {OCFS2}")
    assert before - options(node) == {"sync", "barrier=1"}
    assert f"remount:{OCFS2}: sync,barrier=1" in run(story, "plan")
    story.deploy()
    assert options(node) == before
    assert "Nothing to change" in run(story, "plan")


@pytest.mark.disrupts(hosts=1, vms=["*"])
def test_flushed_writes_outlast_a_power_loss(story):
    peer = story.lab.node(story.host_of("web1"))  # its guest would commit the journal
    writer = next(node for node in story.nodes if node.name != peer.name)
    paths = [f"{it['mount']}/thin.raw" for it in story.spec["storage"]["filesystems"]]
    for path in paths:
        writer.run(f"truncate -s 64M {path} && fallocate -o 32M -l 1M {path} && sync -f {path}")
    writer.run(f"python3 -c {shlex.quote(WRITE)} {' '.join(reversed(paths))}")
    story.lab.off(writer.name)
    found = {path: int(peer.run(f"tr -dc x < {path} | wc -c; rm {path}").stdout) for path in paths}
    recover(story)
    assert found == dict.fromkeys(paths, 2 * 4096)

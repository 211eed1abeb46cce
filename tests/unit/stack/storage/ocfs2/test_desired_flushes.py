"""Which options a mounted OCFS2 lacks."""

from __future__ import annotations

import pytest

from kvmha.model.storage import Filesystem
from kvmha.stack.storage.ocfs2 import desired_flushes

DEFAULTS = "noatime,heartbeat=none,nointr,data=ordered,errors=remount-ro,cluster_stack=pcmk"


@pytest.mark.parametrize(
    ("pillar", "mounted", "expected"),
    [
        ("noatime", f"rw,{DEFAULTS}", "sync,barrier=1"),
        ("noatime", f"rw,sync,{DEFAULTS}", "barrier=1"),
        ("noatime", f"rw,sync,{DEFAULTS},barrier=1", ""),
        ("noatime", f"ro,{DEFAULTS}", ""),
        ("async", f"rw,{DEFAULTS}", "barrier=1"),
        ("async,barrier=0", f"rw,{DEFAULTS}", ""),
    ],
)
def test_missing_options(pillar, mounted, expected):
    filesystem = Filesystem(name="vms", device="/dev/sdb", mount="/srv/vms", options=pillar)
    assert desired_flushes.missing(filesystem, mounted.split(",")) == expected


def test_a_remount_leaves_the_options_of_the_stack_to_mount_ocfs2():
    filesystem = Filesystem(name="vms", device="/dev/sdb", mount="/srv/vms")
    assert " ".join(desired_flushes.remount_command(filesystem, f"rw,{DEFAULTS}".split(","))) == (
        "mount -t ocfs2 -o remount,rw,noatime,nointr,data=ordered,errors=remount-ro,sync,barrier=1"
        " /dev/sdb /srv/vms"
    )

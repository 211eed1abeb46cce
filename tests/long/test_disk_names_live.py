"""The disk below a mounted filesystem changes or loses its name on one host.

The lab's disks are maps of the device mapper, and are renamed as multipathd does it. A link that is
removed stands in for a disk that vanishes. The fixture ``promises`` finds a VM that has stopped.
"""

from __future__ import annotations

import pytest

from tests.cluster.story import Story

pytestmark = pytest.mark.lab

LINK = "/dev/disk/by-id/scsi-lab-vmstore"
# The link of a SAN's disk is made from its WWID, and stays; the lab's is made from the map's name.
RENAME = f"dmsetup rename {{}} {{}}; udevadm settle; ln -sf $disk {LINK}"
MONITOR = (
    f"OCF_ROOT=/usr/lib/ocf OCF_RESKEY_device={LINK} OCF_RESKEY_directory=/srv/vmstore "
    "OCF_RESKEY_fstype=ocfs2 OCF_RESKEY_CRM_meta_interval=20000 "
    "/usr/lib/ocf/resource.d/{}/Filesystem monitor; echo $?"
)


@pytest.mark.parametrize(
    ("fault", "seconds", "cure"),
    [
        (RENAME.format("lab-vmstore", "other"), 25, RENAME.format("other", "lab-vmstore")),
        # Briefly, because storage-watch gives up a host whose disk stays away.
        (f"rm {LINK}", 0, f"ln -sf $disk {LINK}"),
    ],
    ids=["renamed", "vanished"],
)
def test_no_vm_stops(story: Story, fault: str, seconds: int, cure: str) -> None:
    host = story.host_of("web1")
    assert host
    node = story.lab.node(host)
    assert 'provider="kvmha"' in node.run("crm_resource -r fs-vmstore --query-xml").stdout
    steps = (
        f"disk=../../$(basename $(readlink -f {LINK}))",
        fault,
        *map(MONITOR.format, ("heartbeat", "kvmha")),
        f"sleep {seconds}",  # Pacemaker's own monitor runs every 20 s, and leaves no trace
        cure,
    )
    assert node.run("; ".join(steps)).stdout.split() == ["6", "0"]
    assert "fail-count-fs-" not in node.run("cibadmin --query --scope=status").stdout
    assert story.host_of("web1") == host
    story.until(story.is_whole)

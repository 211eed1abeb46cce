"""Filesystems grow into their enlarged disks while the guests write."""

from __future__ import annotations

import pytest

from lab import san
from tests.cluster.story import counts_in
from tests.long.day_two import LUN, attach_san, edited, run

pytestmark = pytest.mark.lab

GUESTS = {"vmstore": "ocfs1", "gfs": "gfs1"}  # by disk and filesystem
RULE = "/run/udev/rules.d/99-serials.rules"
SERIALS = 'ENV{DM_NAME}=="lab-vmstore|lab-gfs", ENV{ID_SERIAL}="$env{DM_NAME}"\n'
RELOAD = "udevadm control --reload; udevadm trigger --settle /dev/mapper/lab-{vmstore,gfs}"


def sizes(story, mount: str) -> list[int]:
    """Return the MiB of a filesystem on each host that has mounted it."""
    printed = story.everywhere(f"findmnt --bytes --noheadings --output SIZE --mountpoint {mount}")
    return [int(size) >> 20 for size in printed.values() if size]


def await_writes(story, name: str) -> None:
    def count() -> int:
        log = story.nodes[0].run(f"tail /srv/{name}/{GUESTS[name]}/serial.log").stdout
        return max(counts_in(log), default=0)

    before = count()
    story.until(lambda: count() > before)


@pytest.fixture
def _serial_numbers(story):
    """Without them, two sizes would mean two disks."""
    for node in story.nodes:
        node.run(f"mkdir -p /run/udev/rules.d; cat >{RULE}; {RELOAD}", text=SERIALS)
    yield
    story.everywhere(f"rm {RULE}; {RELOAD}")


@pytest.mark.usefixtures("_serial_numbers")
def test_ocfs2_and_gfs2_grow_once_all_hosts_see_the_size(story):
    *others, last = (node["name"] for node in story.spec["nodes"])
    try:
        for name in GUESTS:
            await_writes(story, name)
            for host in others:
                story.lab.disk_grow(host, name)
        printed = run(story, "deploy")
    finally:
        for name in GUESTS:
            story.lab.disk_grow(last, name)
    planned = run(story, "plan")
    for name in GUESTS:
        assert f"filesystem {name} waits until all hosts see one size" in printed
        assert f"filesystem:{name}:size" in planned
        assert max(sizes(story, f"/srv/{name}")) <= 1024

    run(story, "deploy")
    for name in GUESTS:
        story.until(lambda name=name: min(sizes(story, f"/srv/{name}")) > 2500)
        # On a host that has not grown it, and more than the old size.
        story.lab.node(last).run(f"cd /srv/{name} && fallocate -l 1100M filler && rm filler")
        await_writes(story, name)
    assert "Nothing to change." in run(story, "plan")


def test_map_physical_volume_and_ext4_grow_in_one_deployment(story):
    attach_san(story)
    with edited(story) as pillar:
        storage, volumes = pillar["storage"], [{"name": "files", "size": "200MiB"}]
        storage["lvm"] = {"filter": ["r|^/dev/ubd|"]}
        group = {"name": "san", "devices": [LUN], "volumes": volumes}
        storage.setdefault("volume_groups", []).append(group)
        files = {"name": "files", "type": "ext4", "device": "/dev/san/files", "mount": "/srv/files"}
        storage["filesystems"].append(files)
    run(story, "deploy")

    story.everywhere(f"dmsetup suspend --nolockfs {LUN}")  # tgtd drops the LUN for a moment
    try:
        san.grow(story.lab.spec, 1, 768)
    finally:
        story.everywhere(f"dmsetup resume {LUN}")
    with edited(story) as pillar:
        pillar["storage"]["volume_groups"][-1]["volumes"][0]["size"] = "700MiB"
    planned = run(story, "plan")
    for part in ("size of 768MiB", f"pv:{LUN}:size", "lv:san/files:size", "filesystem:files:size"):
        assert part in planned
    assert str(768 << 20) not in story.everywhere(f"blockdev --getsize64 {LUN}").values()

    run(story, "deploy")
    (size,) = sizes(story, "/srv/files")
    assert size > 600
    assert "Nothing to change." in run(story, "plan")

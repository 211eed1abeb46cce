"""The classic stack under Pacemaker, single mounts, and a cluster on disks behind iSCSI."""

from __future__ import annotations

import pytest

from tests.cluster.story import Story

pytestmark = pytest.mark.lab


def mounted_on(story: Story, mount: str, kind: str) -> list[str]:
    """Return the nodes that mount a filesystem of this kind at ``mount``."""
    said = story.everywhere(f"findmnt -no FSTYPE {mount}")
    return [node for node, found in said.items() if found == kind]


def moves_with_its_content(story: Story, mount: str, kind: str, resource: str) -> None:
    """Move a single mount to another node, and read there what was written here."""
    (host,) = mounted_on(story, mount, kind)
    story.lab.node(host).run(f"echo {host} > {mount}/mark && sync -f {mount}")
    story.lab.node(host).run(f"crm_resource --ban -r {resource} -N {host}")
    try:
        story.until(lambda: mounted_on(story, mount, kind) not in ([], [host]))
        (other,) = mounted_on(story, mount, kind)
        assert story.lab.node(other).run(f"cat {mount}/mark").stdout.strip() == host
    finally:
        story.lab.node(host).run(f"crm_resource --clear -r {resource}")


def test_pacemaker_mounts_the_classic_stack_and_xfs_on_one_node(story):
    assert len(mounted_on(story, "/srv/vmstore", "ocfs2")) == 3
    assert set(story.everywhere("cat /sys/fs/ocfs2/cluster_stack").values()) == {"o2cb"}
    assert not story.succeeds("ha-host1", "pgrep -x dlm_controld")
    for node in story.nodes:
        node.run(f"echo {node.name} > /srv/vmstore/mark-{node.name} && sync -f /srv/vmstore")
    for said in story.everywhere("cat /srv/vmstore/mark-*").values():
        assert said.split() == ["ha-host1", "ha-host2", "ha-host3"]
    moves_with_its_content(story, "/srv/archive", "xfs", "fs-archive")
    assert story.deploy()["changes"] == 0


def test_xfs_on_an_exclusive_volume_goes_with_its_volume(story):
    moves_with_its_content(story, "/srv/dbfiles", "xfs", "fs-dbfiles")
    active = story.everywhere("lvs --noheadings -o lv_active vg-vms/dbfiles")
    assert sorted(active.values()).count("active") == 1, active
    assert story.deploy()["changes"] == 0


def test_a_cluster_is_deployed_whole_on_disks_behind_iscsi(story):
    """Logins, multipath and its names come first, then the filesystem on what they bring."""
    assert len(mounted_on(story, "/srv/vmstore", "ocfs2")) == 3
    sources = story.everywhere("findmnt -no SOURCE /srv/vmstore")
    assert set(sources.values()) == {"/dev/mapper/vmstore"}
    paths = story.everywhere("iscsiadm -m session | wc -l")
    assert set(paths.values()) == {"2"}
    assert story.deploy()["changes"] == 0

"""A cluster moves from tgt to LIO by docs/how-to/replace-san.md, while its guests write.

web1 keeps running. web2 has its serial log in its folder, so it restarts once.
"""

from __future__ import annotations

import pytest

from lab import array, san
from tests.long.day_two import edited
from tests.long.pages import Page, typed

pytestmark = [pytest.mark.lab, pytest.mark.sequence]
OWN = {
    "iqn.2026-11.com.example:old": san.TARGET,
    "iqn.2026-11.com.example:new": array.TARGET,
    "192.168.56.2, 192.168.57.2": ", ".join(array.ADDRESSES),
    "36001405abcdef0123456789abcdef112": array.wwid("vmstore"),
    "36001405abcdef0123456789abcdef113": array.wwid("sbd"),
}
PAGE, VMS = Page("how-to/replace-san.md", OWN), ("web1", "web2")


@pytest.fixture(autouse=True)
def _no_write_is_lost(story):
    before = {vm: story.guest(vm).wait() for vm in VMS}
    yield
    assert story.guest("web1").wait().boot == before["web1"].boot
    story.guest("web2").wait()
    assert not any(story.guest(vm).losses(before[vm]) for vm in VMS)


def test_the_new_array_is_connected(story):
    shown = PAGE.pillar("1.")["storage"]
    with edited(story) as pillar:
        storage = pillar["storage"]
        storage["iscsi"]["targets"].append(shown["iscsi"]["targets"][1])
        storage["multipath"]["aliases"] += shown["multipath"]["aliases"][2:]
        storage["filesystems"].append(shown["filesystems"][1])
    assert "newstore" in PAGE.follow(story, "1.")
    assert all(story.everywhere("findmnt /srv/newstore").values())


@pytest.mark.disrupts(vms=["web2"])
def test_the_vms_move(story):
    with edited(story) as pillar:
        pillar["storage"]["filesystems"].reverse()
    assert "web2 then restarts once" in PAGE.follow(story, "2.")
    for vm in VMS:
        assert "/srv/vmstore" not in typed(story, f"virsh dumpxml {vm}", story.host_of(vm))


def test_sbd_moves(story):
    with edited(story) as pillar:
        pillar["fencing"]["sbd"]["devices"] = ["/dev/mapper/newsbd"]
    typed(story, "kvmha deploy --allow cluster_stop")
    typed(story, "kvmha status")
    assert all("newsbd" in it for it in story.everywhere("pgrep -a sbd").values())


def test_the_old_filesystem_is_removed(story):
    with edited(story) as pillar:
        del pillar["storage"]["filesystems"][1]
    PAGE.follow(story, "4.")
    assert not any(story.everywhere("findmnt /srv/vmstore").values())


def test_the_old_array_is_disconnected(story):
    with edited(story) as pillar:
        del pillar["storage"]["iscsi"]["targets"][0], pillar["storage"]["multipath"]["aliases"][:2]
    PAGE.follow(story, "5.")
    for left in story.everywhere("iscsiadm -m session; iscsiadm -m node; multipath -l").values():
        assert array.TARGET in left and san.TARGET not in left and "vmstore" not in left
    assert story.deploy()["changes"] == 0

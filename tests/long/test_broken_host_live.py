"""A host with a full disk, a hung daemon or a damaged cache; and its replacement."""

from __future__ import annotations

import pytest

from tests.long.day_two import accept_key, edited, reinstall, run

pytestmark = pytest.mark.lab


def test_a_full_disk_and_a_read_only_one_are_refused_before_anything_is_done(story):
    first, second = story.nodes[:2]
    with edited(story) as pillar:
        token, pillar["corosync"]["token"] = pillar["corosync"]["token"], "11s"
    try:
        first.run("mount -o bind,ro /etc/corosync /etc/corosync")
        second.run("fallocate -l $(($(df --output=avail / | tail -1) - 4096))K /ballast")
        text = run(story, "deploy", 1)
        second.run("cat /dev/zero >> /ballast; sync; cat /dev/zero >> /ballast", check=False)
        assert "df -h" in run(story, "plan", 1)
    finally:
        first.run("umount /etc/corosync")
        second.run("rm /ballast")
        with edited(story) as pillar:
            pillar["corosync"]["token"] = token
    assert "ha-host1: /etc/corosync is read-only" in text
    assert "ha-host2: the filesystem of /etc is full" in text
    assert "Nothing to change" in run(story, "plan")


def test_damaged_caches_are_made_anew(story):
    damage = "find /var/cache/kvmha -type f -print -exec truncate -s 9 {} +"
    assert story.nodes[0].run(damage).stdout
    story.nodes[1].run("truncate -s 99 /var/cache/salt/minion/extmods/utils/kvmha/core/plan.py")
    assert "Nothing to change" in run(story, "plan")


def test_a_hung_daemon_is_named(story):
    idle = {"ha-host1", "ha-host2", "ha-host3"} - {story.host_of("web1"), story.host_of("db1")}
    node = story.lab.node(min(idle))
    node.run("systemctl stop kvmha-notifications")  # it would restart the daemon
    node.run("virsh list && systemctl kill --kill-whom=main --signal=STOP libvirtd")
    try:
        assert f"{node.name}: cannot check libvirt" in run(story, "status silent=20", 1)
    finally:
        node.run("systemctl kill --kill-whom=main --signal=CONT libvirtd")
        node.run("systemctl start kvmha-notifications")


@pytest.mark.disrupts(hosts=1)
def test_a_new_machine_takes_the_place_of_a_node(story):
    name = min({"ha-host1", "ha-host2", "ha-host3"} - {story.host_of("web1"), story.host_of("db1")})
    reinstall(story, name)
    assert "the master denied a minion" in run(story, "status silent=20", 1)
    accept_key(story, name)
    run(story, "deploy")
    story.nodes[0].run(f"crm_resource -r vm-db1 --move -N {name} && crm_resource --wait")
    story.nodes[0].run("crm_resource -r vm-db1 --clear")
    assert story.host_of("db1") == name

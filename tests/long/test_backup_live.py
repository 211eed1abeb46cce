"""Mistakes by hand are found as drift, and undone from a backup or by the pillar."""

from __future__ import annotations

import json

import pytest

from tests.long.day_two import backup, confirm, edited, run
from tests.pieces.pillars import DISK

pytestmark = pytest.mark.lab


def test_lost_files_and_a_changed_resource_come_back(story):
    name, (first, second) = backup(story), story.nodes[:2]
    files = "/etc/corosync/authkey /etc/corosync/corosync.conf /etc/default/sbd"
    sums = second.run(f"sha256sum {files} /srv/vmstore/db1/db1.xml").stdout
    second.run(f"rm {files}; sed -i 's/>1<.vcpu/>2<\\/vcpu/' /srv/vmstore/db1/db1.xml")
    first.run("crm_resource -r vm-db1 --meta -p allow-migrate -v false")
    assert "5 differences" in run(story, f"diff {name}")
    run(story, f"restore {name} only=cib/vm-db1 {confirm(story)}")
    assert "4 differences" in run(story, f"diff {name}")
    run(story, f"restore {name} {confirm(story)}")
    second.run("sha256sum --check", text=sums)
    assert "nothing to restore" in run(story, f"restore {name} test=True")
    assert not story.traces_of_the_authkey()


def test_a_restore_does_not_prune_the_backup_that_it_restores(story):
    with edited(story) as pillar:
        pillar["backups"] = 10
    names = []
    for number in range(11, 21):
        names.append(backup(story))
        story.nodes[0].run(f"crm_resource -r vm-db1 --meta -p migration-threshold -v {number}")
    run(story, f"restore {names[0]} only=cib/vm-db1 {confirm(story)}")
    assert names[0] in run(story, "backups")
    with edited(story) as pillar:
        del pillar["backups"]


def test_drift_is_named_with_its_author_and_stays_until_a_deployment(story):
    assert "No drift" in run(story, "drift")
    story.nodes[1].run(
        "crm_attribute --name stonith-timeout --update 99s && corosync-quorumtool -e 5"
        " && corosync-cmapctl -s totem.token u32 12000 && sed -i '/^192.*ha-host3$/d' /etc/hosts"
    )
    listen = "timeout 120 salt-run state.event 'kvmha/drift/*' count=1"
    heard = story.lab.master.run(f"{listen} & salt-run kvmha.drift >/dev/null; wait").stdout
    assert len(json.loads(heard.splitlines()[0].partition("\t")[2])["drift"]) >= 4
    text = run(story, "drift", 1)
    assert "root with crm_attribute on ha-host2" in text or "by: root on ha-host2" in text
    for expected in ("expected_votes: 5 -> 3", "12000 -> "):
        assert expected in text
    assert "someone who wrote /etc/hosts" in text
    metrics = story.lab.master.run("salt ha-host2 kvmha_metrics.show").stdout
    assert 'part="running"} 2' in metrics
    run(story, "deploy")
    assert "No drift" in run(story, "drift")


def test_a_removed_volume_comes_back_with_its_data(story):
    volumes = [{"name": "busy", "size": "8MiB", "access": "shared"}]
    with edited(story) as pillar:
        group = {"name": "vg", "devices": [f"{DISK}lvm"], "volumes": volumes}
        pillar["storage"] |= {"volume_groups": [group], "lvm": {"filter": ["r|^/dev/ubd|"]}}
    run(story, "deploy")
    first, second = story.nodes[:2]
    first.run("lvcreate -y -l1 -n lost vg && echo payroll | dd of=/dev/vg/lost conv=fsync")
    name = backup(story)
    first.run("lvremove -y vg/lost")
    assert "add only=lvm/vg" in run(story, f"restore {name} test=True")
    run(story, f"restore {name} only=lvm/vg {confirm(story)}")
    read = "lvchange -aey vg/lost && head -c7 /dev/vg/lost && lvchange -an vg/lost"
    assert second.run(read).stdout == "payroll"


@pytest.mark.disrupts(vms=["*"])
def test_an_erased_cib_comes_back_and_no_host_is_fenced(story):
    """Pacemaker itself shuts the VMs down within seconds; they go on from their disks."""
    name, count = backup(story), story.counts("db1")[-1]
    story.nodes[0].run("cibadmin --erase --force")
    story.until(lambda: story.host_of("db1") is None)
    run(story, f"restore {name} {confirm(story)}")
    assert story.counts("db1")[-1] > count
    run(story, "status silent=20")

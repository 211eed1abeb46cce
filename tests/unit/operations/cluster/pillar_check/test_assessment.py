"""The consequences of a pillar: each verdict changes with the setting that decides it."""

from __future__ import annotations

from itertools import combinations

import pytest

from kvmha.operations.cluster.pillar_check import host_loss
from kvmha.operations.cluster.pillar_check.assessment import assess
from kvmha.stack.corosync import quorum
from kvmha.stack.pillar import load

SBD = {"sbd": {"devices": ["/dev/mapper/fence"]}}
BOARD = {"name": "bmc", "agent": "fence_redfish", "nodes": ["ash", "elm", "oak"]}
SINGLE, FAILS = "single_points", "does_not_survive"
WEAKNESSES = {
    "the SBD disk is down": (FAILS, {"fencing": SBD}),
    "either SBD disk": (
        FAILS,
        {"fencing": {"sbd": {"devices": ["/dev/mapper/a", "/dev/mapper/b"]}}},
    ),
    "the power of ash, elm, oak": (SINGLE, {"fencing": {"devices": [BOARD]}}),
    "bmc is down": (FAILS, {"fencing": {"devices": [BOARD]}}),
    "ash: without it": (SINGLE, {"corosync.nodelist": [{"name": "ash", "quorum_votes": 3}]}),
    "only link": (SINGLE, {f"nodes[{n}].links": [f"172.16.1.2{n}"] for n in range(3)}),
    "lock manager": (SINGLE, {"storage.dlm_protocol": "tcp"}),
    "the path to": (SINGLE, {"storage.iscsi.targets[0].portals": ["172.16.3.10"]}),
    "storage.failover": (FAILS, {"storage.failover.enabled": False}),
    "uplink_timeout": (FAILS, {"libvirt.uplink_timeout": "0s"}),
    "data in erp:": (FAILS, {"vm_backups.exclude": ["erp"]}),
    "holds the backups": (FAILS, {"vm_backups.directory": "/srv/guests/.backups"}),
    "lack the memory": (FAILS, {f"vms[{n}].memory": "40GiB" for n in (2, 3, 4)}),
    "even with all hosts": (FAILS, {"vms[2].memory": "64GiB"}),
    "the host of erp:": (SINGLE, {"vms[2].pinned_to": "ash"}),
    "the host of erp, shop:": (
        SINGLE,
        {
            "vms[2].avoid": ["ash"],
            "vms[3].avoid": ["elm"],
            "placement.together": [{"vms": ["erp", "shop"], "strict": True}],
        },
    ),
    "strictly apart": (
        FAILS,
        {"placement.apart": [{"vms": ["dns1", "dns2", "erp"], "strict": True}]},
    ),
}


@pytest.fixture
def site(example, changed):
    return lambda changes: assess(load(changed(example("small_site"), changes)))


@pytest.mark.parametrize("words", WEAKNESSES)
def test_a_weakness_is_named_only_where_it_exists(site, words):
    section, changes = WEAKNESSES[words]
    assert words not in site({}).text()
    assert words in "\n".join(getattr(site(changes), section))


def test_a_second_fencing_level_is_a_spare(site):
    assert "fence" not in str(site({}).does_not_survive)


def test_a_promise_mentions_its_exceptions(site):
    assert "except" in site({"vms[2].pinned_to": "ash"}).survives[0]
    assert "except" not in site({"nodes[0].capacity": None}).survives[0]


@pytest.mark.parametrize(
    "changes",
    [
        {f"vms[{n}].pinned_to": "ash" for n in range(5)},
        {f"vms[{n}].memory": "64GiB" for n in range(5)},
        {"vms[0].pinned_to": "ash", **{f"vms[{n}].stopped": True for n in range(1, 5)}},
    ],
    ids=["pinned", "too large", "the others are stopped"],
)
def test_no_failover_is_promised_if_all_vms_are_exceptions(site, changes):
    assessment = site(changes)
    assert not [line for line in assessment.survives if "one host" in line]
    assert "no VM is sure to restart" in assessment.does_not_survive[0]


PROMISE = "the loss of any one host: its VMs restart elsewhere"
PORTALS = "storage.iscsi.targets[0].portals"
EXPORT = {"device": "elm:/export", "directory": "/mnt/vms", "fstype": "nfs"}


@pytest.mark.parametrize(
    ("changes", "section", "words"),
    [
        ({PORTALS: ["172.16.1.21", "172.16.2.21:3260"]}, SINGLE, "the node ash: it serves"),
        ({PORTALS: ["172.16.1.21", "172.16.1.22"]}, "unknown", "the node ash, the node elm serve"),
        ({PORTALS: ["172.16.10.2"]}, SINGLE, "the VM dns1: it serves"),
        ({PORTALS: ["172.16.10.2"]}, FAILS, "a blackout"),
        (
            {
                "cib.resources": [
                    {"id": "nfs", "agent": "ocf:heartbeat:Filesystem", "params": EXPORT}
                ]
            },
            SINGLE,
            "the node elm: it serves the storage elm:/export",
        ),
        (
            {"fencing": {"devices": [BOARD | {"agent": "fence_virsh", "params": {"ip": "oak"}}]}},
            FAILS,
            "the loss of oak: the fence device",
        ),
    ],
)
def test_no_failover_is_promised_with_a_server_in_the_cluster(site, changes, section, words):
    assessment = site(changes)
    assert not [line for line in assessment.survives if "any one host" in line]
    assert words in "\n".join(getattr(assessment, section))


def test_a_target_with_a_portal_outside_survives_a_host(site):
    assert site({PORTALS: ["172.16.1.21", "172.16.4.10"]}).survives[0] == PROMISE


@pytest.mark.parametrize(
    ("source", "is_shared"),
    [
        ({"file": "/var/lib/libvirt/images/erp.qcow2"}, False),
        ({"file": "/srv/guests-old/erp.qcow2"}, False),
        ({"dev": "/dev/vg-local/erp"}, False),
        ({"protocol": "nbd", "name": "erp"}, False),
        ({"file": "/srv/guests/erp/more.qcow2"}, True),
        ({"dev": "/dev/disk/by-id/scsi-erp"}, True),
    ],
)
def test_a_disk_outside_of_the_storage_is_an_exception(site, source, is_shared):
    disk = {"source": source, "target": {"dev": "vdx"}}
    assessment = site({"vms[2].domain": {"devices": {"disks": [disk]}}})
    assert assessment.survives[0] == PROMISE + ("" if is_shared else ", except erp")
    assert ("whether erp can restart" in str(assessment.unknown)) != is_shared


def test_a_device_of_the_host_is_an_exception(site):
    card = "<hostdev type='pci'><source><address bus='1' slot='0'/></source></hostdev>"
    assessment = site({"vms[2].domain": {"devices": {"raw": [card]}}})
    assert assessment.survives[0] == f"{PROMISE}, except erp"


def test_a_vm_waits_for_an_earlier_tier_on_one_host(site):
    tiers = [{"name": "web", "after": "app"}, {"name": "app", "after": "db"}, {"name": "db"}]
    changes = {"tiers": tiers, "vms[2].tier": "db", "vms[3].tier": "app", "vms[4].tier": "web"}
    assert site(changes).survives[0] == PROMISE
    pinned = site(changes | {"vms[2].pinned_to": "ash"})
    assert pinned.survives[0] == f"{PROMISE}, except erp, shop, payroll"


def test_boards_alone_survive_only_a_crash(site):
    assessment = site({"fencing": {"devices": [BOARD]}})
    assert assessment.survives[0].startswith("a crash of any one host")
    assert assessment.failover_seconds is None


def test_a_tpm_is_left_to_the_hosts_unless_its_vm_is_pinned(site):
    free, pinned = site({"vms[0].migrate": False}), site({"vms[4].pinned_to": "ash"})
    assert list(free.cannot_migrate) == ["dns1"] and "payroll" in str(free.unknown)
    assert "ash" in pinned.cannot_migrate["payroll"] and "payroll" not in str(pinned.unknown)


@pytest.mark.parametrize("votes", [(1, 1), (1, 1, 1, 1), (1, 1, 1, 1, 1), (1, 1, 2, 1, 1, 2)])
@pytest.mark.parametrize("tie_breaker", [(), ("lowest",), ("highest",)])
def test_the_tolerated_loss_is_that_of_trying_all_combinations(votes, tie_breaker):
    ids = {f"host{n}": n for n in range(len(votes))}
    rules = quorum.Rules(
        ids, dict(zip(ids, votes, strict=True)), sum(votes), tie_breaker=tie_breaker
    )
    losses = (lost for count in range(len(ids)) for lost in combinations(ids, count + 1))
    fatal = next(lost for lost in losses if not host_loss.keeps_quorum(rules, lost))
    assert host_loss.tolerated(rules) == len(fatal) - 1


@pytest.mark.parametrize(
    ("name", "changes", "words"),
    [
        ("three_node", {}, "With fencing.fast_failover: about 10 s after a power loss, but a host"),
        ("three_node", {"fencing.fast_failover": True}, ""),
        ("three_node", {"corosync.token": "3s"}, "does not apply: corosync.token: "),
        (
            "three_node",
            {"storage.filesystems[0].device": "/dev/disk/by-id/scsi-one"},
            "on multipath LUNs: about 10 s",
        ),
        ("three_node", {"storage.filesystems[0].device": "/dev/drbd1"}, "is on DRBD"),
        (
            "three_node",
            {"storage.filesystems[0].device": "/dev/disk/by-id/dm-uuid-mpath-eui.0025"},
            "is no SCSI LUN",
        ),
        (
            "three_node",
            {"fencing.sbd.devices": ["/dev/disk/by-id/scsi-sbd-part1"]},
            "a whole SCSI LUN",
        ),
        (
            "three_node",
            {"fencing.sbd.devices": ["/dev/disk/by-id/nvme-eui.0025"]},
            "a whole SCSI LUN",
        ),
        ("diskless", {}, "fencing.fast_failover does not apply: needs SBD disks"),
        ("o2cb", {}, "fencing.fast_failover does not apply: storage.ocfs2.stack: o2cb recovers"),
    ],
)
def test_the_fast_failover_is_offered_or_ruled_out(example, changed, name, changes, words):
    assessment = assess(load(changed(example(name), changes)))
    assert bool(assessment.fast_failover) == bool(words) and words in assessment.text()


def test_the_reservation_is_no_substitute_for_the_sbd_disk(site):
    assert "the SBD disk is down" in site({"fencing": SBD | {"fast_failover": True}}).text()

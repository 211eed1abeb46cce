"""The LUNs that a fast failover reserves, and the storage that reservations cannot cover."""

from __future__ import annotations

import pytest

from kvmha.stack.fencing.desired_fast_failover import disks, obstacle
from kvmha.stack.history.failover_result import fingerprint
from kvmha.stack.pillar import load

STORE, LUN = "/dev/disk/by-id/scsi-lab-vmstore", "/dev/disk/by-id/scsi-data"
MAP = "/dev/disk/by-id/dm-uuid-mpath-36001405aa11bb22cc33dd44ee55ff664"
PINNED = {"vms[0].pinned_to": "ha-host1", "validate": {}}
GROUP = {"name": "vg", "devices": [LUN], "volumes": [{"name": "a", "size": "1GiB"}]}
PCI = {"type": "pci", "source": {"address": {"domain": 0, "bus": 6, "slot": 0, "function": 0}}}
MOUNT = {"device": "nas:/iso", "directory": "/srv/iso", "fstype": "nfs"}


def disk(kind, source, **more):
    entry = {"type": kind, "source": source, "target": {"dev": "sdx", "bus": "scsi"}, **more}
    return {"vms[0].domain.devices.disks": [entry]}


def resource(agent, **params):
    return {"cib.resources": [{"id": "old", "agent": f"ocf:heartbeat:{agent}", "params": params}]}


def pool(**keys):
    return {"libvirt.pools": [{"name": "p", **keys}]}


IN_POOL = disk("volume", {"pool": "p", "volume": "b"})
RAW = f"<disk type='block'><source dev='{LUN}'/><target dev='vdx'/></disk>"
COVERED = {
    "filesystem": ({}, []),
    "volume group": ({"storage.volume_groups": [GROUP]}, [LUN]),
    "volume": ({"storage.volume_groups": [GROUP]} | disk("block", {"dev": "/dev/vg/a"}), [LUN]),
    "LUN": ({"vms[0].disks[1]": {"device": LUN, "size": "1GiB"}}, [LUN]),
    "LUN in domain": (disk("block", {"dev": LUN}), [LUN]),
    "LUN in raw XML": ({"vms[0].domain.devices.raw": [RAW]}, [LUN]),
    "shareable LUN": (disk("block", {"dev": LUN}, shareable=True), [LUN]),
    "LUN of two hosts": (disk("block", {"dev": LUN}) | {"vms[0].avoid": ["ha-host3"]}, [LUN]),
    "read-only LUN": (disk("block", {"dev": LUN}, readonly=True), []),
    "unused local pool": (pool(type="dir", path="/var/pool"), []),
    "read-only network disk": (
        disk("network", {"protocol": "rbd", "name": "a"}, readonly=True),
        [],
    ),
    "CD": (disk("file", {"file": "/mnt/a.iso"}, device="cdrom"), []),
    "pinned, local file": (disk("file", {"file": "/mnt/a.raw"}) | PINNED, []),
    "pinned, local disk": (disk("block", {"dev": LUN}) | PINNED, []),
    "pinned, SAN": (disk("block", {"dev": MAP}) | PINNED, [MAP]),
    "pinned, PCI": ({"vms[0].domain.devices.hostdevs": [PCI]} | PINNED, []),
    "read-only mount": (resource("Filesystem", **MOUNT, options="soft,ro"), []),
}
DOMAIN = "vms[0].domain: "
UNCOVERED = {
    "storage: the cluster has no": {"storage": {}, "vms": [], "validate": {}},
    "storage.filesystems[0].device: /dev/drbd1 is on DRBD": {
        "storage.filesystems[0].device": "/dev/drbd1"
    },
    f"{DOMAIN}'web1' has a network": disk("network", {"protocol": "rbd", "name": "a"}),
    f"{DOMAIN}/srv/vmstore2/a.raw is outside": disk("file", {"file": "/srv/vmstore2/a.raw"}),
    f"{DOMAIN}/mnt/share is outside": {
        "vms[0].domain.devices.filesystems": [{"source": {"dir": "/mnt/share"}, "target": "a"}]
    },
    f"{DOMAIN}/dev/other/b is no SCSI LUN": pool(type="logical", group="other") | IN_POOL,
    f"{DOMAIN}'web1' may use SCSI reservations": disk(
        "block", {"dev": LUN, "raw": ["<reservations managed='yes'/>"]}, device="lun"
    ),
    f"{DOMAIN}'web1' has a passed-through PCI": {"vms[0].domain.devices.hostdevs": [PCI]},
    "libvirt.pools[0]: the pillar does not list": pool(
        type="iscsi", iqn="iqn.2026-11.com.example:san2", portal="192.168.56.1"
    ),
    "cib.resources[0]: the pillar does not show": resource("VirtualDomain", config="/etc/old.xml"),
    "cib.resources[0]: old is storage": resource("Filesystem", **MOUNT),
}


@pytest.fixture
def spec_with(example, changed):
    return lambda changes: load(changed(example("lab"), {"fencing.fast_failover": True} | changes))


@pytest.mark.parametrize("name", COVERED)
def test_each_writable_lun_is_reserved(spec_with, name):
    changes, luns = COVERED[name]
    spec = spec_with(changes)
    assert (disks(spec), obstacle(spec)) == ([STORE, *luns], "")


@pytest.mark.parametrize("words", UNCOVERED)
def test_other_writable_storage_is_an_obstacle(spec_with, words):
    assert obstacle(spec_with(UNCOVERED[words])).startswith(words)


def test_the_key_outdates_a_failover_test(spec_with):
    assert fingerprint(spec_with({})) != fingerprint(spec_with({"fencing.fast_failover": False}))

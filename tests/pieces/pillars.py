"""The pillars of the long tests. Their timeouts suit a slow day; a start that times out fences."""

from __future__ import annotations

import time
from collections.abc import Collection
from typing import Any

import yaml

from lab import array, bmc, nas, san
from lab.model import CHECKOUT, MASTER_ADDRESS
from tests.cluster import uplinks
from tests.support import receivers

Pillar = dict[str, Any]

EXAMPLES = CHECKOUT / "pillar/examples"
BREADTH = EXAMPLES / "lab_breadth.sls"
LINK = "192.168.56.10"
SECOND_LINK = "10.0.56.10"
WEBHOOK_PORT = 8099  # in the lab's own network
BACKUPS = f"{nas.MOUNT}/kvmha"  # does not exist at first
DISK = "/dev/disk/by-id/scsi-lab-"
DISK_OF = {"ocfs1": "vmstore", "gfs1": "gfs", "vol1": "lvm", "lun1": "raw"}  # see on_storage
GFS2: Pillar = {"name": "fast", "type": "gfs2", "device": f"{DISK}gfs", "mount": "/srv/fast"}
GFS2 |= {"max_nodes": 3}
DISKLESS = {"devices": [], "watchdog_timeout": "15s", "watchdog_module": "softdog"}
SBD = DISKLESS | {"devices": [f"{DISK}sbd"]}

_HOOK = f"http://{MASTER_ADDRESS}:{WEBHOOK_PORT}{receivers.HOOK}"
_DEFAULT_SBD = {"devices": [f"{DISK}sbd"], "watchdog_module": "softdog"}
_DEADLINES = {"answer": "2min", "check": "30s", "heartbeat": "10min", "membership": "10min"}
_DEADLINES |= {"resources": "20min", "failover": "20min"}
_LIBVIRT = {"networks": [{"name": "lan", "type": "direct", "dev": "vec0"}]}
_STORE = {"name": "vmstore", "device": f"{DISK}vmstore", "mount": "/srv/vmstore", "max_nodes": 4}
_LVM = {"filter": ["r|^/dev/ubd|"]}  # the lab has each disk under two names
# A node has one CPU: at a load of 1, Pacemaker would run one action at a time in the cluster.
_EAGER = {"properties": {"load-threshold": "1000%"}}
_FILE = {"file": "disk0.raw"}
_VM: Pillar = {
    "type": "qemu",
    "heartbeat": "serial",
    "start_timeout": "10min",
    "monitor_timeout": "5min",
}
_VM |= {"migrate": False}  # most tests rely on a VM that restarts when it moves


def nodes(*numbers: int) -> list[Pillar]:
    """Return the pillar's ``nodes`` for these hosts."""
    return [{"name": f"ha-host{n}", "id": n, "links": [f"{LINK}{n}"]} for n in numbers]


def cluster(members: int = 3, sbd: Pillar = SBD, **more: Any) -> Pillar:
    """Return a cluster that can fence, with the keys of ``more``."""
    return {
        "kvmha": {
            "cluster": {"name": "alpha"},
            "nodes": nodes(*range(1, members + 1)),
            "corosync": {"token": "10s", **more.pop("corosync", {})},
            "fencing": {"sbd": sbd},
            "deadlines": _DEADLINES,
            **more,
        }
    }


def _boot_sector(name: str, disk: Pillar = _FILE) -> Pillar:
    """Return a VM whose guest boots at once, and only counts."""
    image = {"size": "1MiB", "source": "salt://kvmha-lab/heartbeat.img", "bus": "ide"}
    return {"name": name, "memory": "32MiB", "disks": [image | disk], **_VM}


def _linux(name: str, number: int, disk: Pillar = _FILE) -> Pillar:
    """Return a VM whose guest has the address 192.168.56.(200 + number)."""
    image = {"size": "32MiB", "source": "salt://kvmha-lab/linux.img"}
    card = {"network": "lan", "mac": f"52:54:00:56:02:{200 + number:02x}"}
    return {"name": name, "memory": "160MiB", "disks": [image | disk], "interfaces": [card], **_VM}


def demo(filesystem: str = "", **more: Any) -> Pillar:
    """Return the demo's cluster, optionally with another type of ``filesystem``."""
    document = yaml.safe_load((EXAMPLES / "demo.sls").read_text(encoding="utf-8"))["kvmha"]
    document["vms"][0]["disks"][0] |= _FILE  # tests read the guest's disk
    if filesystem:
        document["storage"]["filesystems"][0]["type"] = filesystem
    return {"kvmha": document | more}


def one_vm(**more: Any) -> Pillar:
    """Return three nodes with OCFS2, and a boot sector as web1."""
    return cluster(storage={"filesystems": [_STORE]}, vms=[_boot_sector("web1")], **more)


def two_links() -> Pillar:
    """Return ``one_vm`` with a second link."""
    pillar = one_vm()
    for node in pillar["kvmha"]["nodes"]:
        node["links"].append(f"{SECOND_LINK}{node['id']}")
    return pillar


def _two_filesystems(slots: int = 3) -> Pillar:
    return {"filesystems": [each | {"max_nodes": slots} for each in (_STORE, GFS2)]}


def lived_in(members: int = 3, slots: int = 3, *, linux: bool = False, **more: Any) -> Pillar:
    """Return a cluster in which web1 has to restart when it moves, and db1 migrates live.

    With ``linux``, web1 is the Linux guest, and has a LUN as its second disk.
    """
    web1, db1 = _boot_sector("web1"), _boot_sector("db1") | {"migrate": True}
    if linux:
        more["libvirt"], web1 = _LIBVIRT, _linux("web1", 1)
        web1["disks"].append({"device": f"{DISK}raw", "size": "64MiB"})
        # The boot sector never flushes: with a snapshot's qcow2, a power cut would lose its counts.
        write_through = {"target": {"dev": "hda"}, "driver": {"cache": "directsync"}}
        db1["domain"] = {"devices": {"disks": [write_through]}}
    vms = [vm | {"monitor_interval": "60s"} for vm in (web1, db1)]
    return cluster(members, storage=_two_filesystems(slots), vms=vms, **more)


def two_linux_guests() -> Pillar:
    """Return web1 and web2 with one disk file each. GFS2 stands in for a NAS."""
    vms, backups = [_linux("web1", 1), _linux("web2", 2)], {"directory": "/srv/fast", "keep": 1}
    return cluster(storage=_two_filesystems(), libvirt=_LIBVIRT, vms=vms, vm_backups=backups)


def on_ocfs2() -> Pillar:
    """Return two Linux guests with disk leases; only web2 has its serial log in its folder."""
    vms = [_linux("web1", 1) | {"heartbeat": "cpu"}, _linux("web2", 2)]
    libvirt = {**_LIBVIRT, "locking": "virtlockd"}
    return cluster(storage={"filesystems": [_STORE]}, libvirt=libvirt, vms=vms)


def on_storage(linux: Collection[str] = (), boot_sectors: Collection[str] = ()) -> Pillar:
    """Return OCFS2, GFS2, a shared volume and a LUN, with these VMs of DISK_OF on them.

    Fencing has its default timeouts.
    """
    group = {"name": "vg", "devices": [f"{DISK}lvm"], "access": "shared"}
    gfs = {"name": "gfs", "type": "gfs2", "device": f"{DISK}gfs", "mount": "/srv/gfs"}
    storage = {
        "filesystems": [_STORE, gfs | {"max_nodes": 3}],
        "lvm": _LVM,
        "volume_groups": [group | {"volumes": [{"name": "vol1", "size": "32MiB"}]}],
    }
    kinds: dict[str, tuple[Pillar, Pillar]] = {
        "ocfs1": (_FILE, {"monitor": {"serial": {"max_age": "30s"}}}),
        "gfs1": (_FILE, {"filesystem": "gfs"}),
        "vol1": ({"volume": "vg/vol1", "size": "32MiB"}, {}),
        "lun1": ({"device": f"{DISK}raw", "size": "64MiB"}, {}),
    }
    vms = [
        (_linux(vm, number, disk) if vm in linux else _boot_sector(vm, disk)) | more
        for number, (vm, (disk, more)) in enumerate(kinds.items(), 1)
        if vm in (*linux, *boot_sectors)
    ]
    return cluster(3, _DEFAULT_SBD, storage=storage, libvirt=_LIBVIRT, vms=vms, cib=_EAGER)


def without_serial_logs() -> Pillar:
    """Return two nodes, with a Linux guest on a LUN and a boot sector in a file.

    As by default, neither has its console's log on the cluster filesystem. Both disks are virtio:
    QEMU's IDE clears its busy bit before it pauses for an error, which a BIOS takes for success.
    """
    ocfs1 = _boot_sector("ocfs1", _FILE | {"bus": "virtio"})
    vms = [_linux("lun1", 1, {"device": f"{DISK}raw", "size": "64MiB"}), ocfs1]
    vms = [vm | {"heartbeat": "cpu"} for vm in vms]
    return cluster(2, _DEFAULT_SBD, storage={"filesystems": [_STORE]}, libvirt=_LIBVIRT, vms=vms)


def on_both_filesystems(members: int) -> Pillar:
    """Return a boot sector on OCFS2 on the first host, and one on GFS2 on the second."""
    storage = {"filesystems": [_STORE, GFS2 | {"name": "gfs", "mount": "/srv/gfs"}]}
    vms = [_boot_sector("ocfs1"), _boot_sector("gfs1") | {"filesystem": "gfs"}]
    vms = [vm | {"prefer": [f"ha-host{number}"]} for number, vm in enumerate(vms, 1)]
    return cluster(members, storage=storage, vms=vms, cib=_EAGER, validate={"failover": False})


def without_vms() -> Pillar:
    """Return two nodes with both filesystems, for VMs that are adopted."""
    return {"kvmha": on_both_filesystems(2)["kvmha"] | {"vms": []}}


def ready_for_sles_16() -> Pillar:
    """Return two nodes with the Linux guest on GFS2, and db1 on a shared volume."""
    group = {"name": "vg", "devices": [f"{DISK}lvm"], "access": "shared"}
    groups = [group | {"volumes": [{"name": "db1", "size": "32MiB"}]}]
    storage = {"filesystems": [_STORE | {"type": "gfs2"}], "lvm": _LVM, "volume_groups": groups}
    db1 = _boot_sector("db1", {"volume": "vg/db1", "size": "32MiB"})
    vms = [_linux("web1", 1) | {"migrate": True}, db1]
    return cluster(2, storage=storage, libvirt=_LIBVIRT, vms=vms)


def with_consoles() -> Pillar:
    """Return two nodes, and a Linux guest that migrates and has the default consoles."""
    web1 = _linux("web1", 1) | {"migrate": True, "heartbeat": "cpu", "monitor_interval": "60s"}
    backups = {"directory": GFS2["mount"]}
    return cluster(2, storage=_two_filesystems(), libvirt=_LIBVIRT, vms=[web1], vm_backups=backups)


def under_selinux() -> Pillar:
    """Return two nodes with disk leases, and a Linux guest that migrates and has a check.

    Debian's policy has no labels on OCFS2. A second GFS2 stands in for a NAS.
    """
    web1 = _linux("web1", 1) | {"migrate": True, "monitor": {"serial": {"max_age": "2min"}}}
    return cluster(
        2,
        storage={"filesystems": [_STORE | {"type": "gfs2"}, GFS2]},
        libvirt={**_LIBVIRT, "locking": "virtlockd"},
        vms=[web1],
        vm_backups={"directory": GFS2["mount"]},
        validate={"failover": False},
    )


def _san(alias: str) -> Pillar:
    """Return the lab's iSCSI target, whose first disk is ``alias``."""
    target = {"iqn": san.TARGET, "portals": list(san.PORTALS), "user": san.USER, "secret": "san"}
    disk = {"name": alias, "wwid": san.wwid(1)}
    return {
        "iscsi": {"initiator_prefix": "iqn.2026-11.com.example", "targets": [target]},
        "multipath": {
            "blacklist": {"devnodes": ["^ubd[a-z]"]},
            "aliases": [disk],
        },
    }


def on_iscsi() -> Pillar:
    """Return two nodes with a Linux guest on multipath."""
    store = _STORE | {"device": "/dev/mapper/vmstore", "max_nodes": 2}
    storage = _san("vmstore") | {"filesystems": [store]}
    pillar = cluster(2, _DEFAULT_SBD, storage=storage, libvirt=_LIBVIRT, vms=[_linux("web1", 1)])
    return pillar | {"kvmha_secrets": {"san": san.PASSWORD}}


def on_old_san() -> Pillar:
    """Return GFS2 and SBD on the lab's iSCSI target. Only web2 has its serial log in its folder."""
    store = _STORE | {"type": "gfs2", "device": "/dev/mapper/vmstore", "max_nodes": 3}
    storage = _san("vmstore") | {"filesystems": [store]}
    storage["multipath"]["aliases"].append({"name": "sbd", "wwid": san.wwid(2)})
    vms = [_linux("web1", 1) | {"heartbeat": "cpu"}, _linux("web2", 2)]
    vms = [vm | {"migrate": True, "monitor_interval": "60s"} for vm in vms]
    sbd = _DEFAULT_SBD | {"devices": ["/dev/mapper/sbd"]}
    pillar = cluster(3, sbd, storage=storage, libvirt=_LIBVIRT, vms=vms, cib=_EAGER)
    return pillar | {"kvmha_secrets": {"san": san.PASSWORD}}


def on_one_portal() -> Pillar:
    """Return ``on_iscsi`` with one portal, and without multipath."""
    pillar = on_iscsi()
    storage = pillar["kvmha"]["storage"]
    (disk,) = storage.pop("multipath")["aliases"]
    storage["iscsi"]["targets"][0]["portals"] = [san.PORTALS[0]]
    storage["filesystems"][0]["device"] = f"/dev/disk/by-id/scsi-{disk['wwid']}"
    return pillar


def on_array(members: int, *luns: str) -> Pillar:
    """Return the fast failover with default timeouts, and all disks on ``lab.array``.

    web1 is a Linux guest on OCFS2. With ``gfs`` among ``luns``, gfs1 is a boot sector on GFS2;
    with ``raw``, lun1 is one on that LUN.
    """
    target = {"iqn": array.TARGET, "portals": [f"{address}:3260" for address in array.ADDRESSES]}
    aliases = [{"name": name, "wwid": array.wwid(name)} for name in ("sbd", "vmstore", *luns)]
    filesystems = [_STORE | {"device": "/dev/mapper/vmstore"}]
    vms = [_linux("web1", 1)]
    if "gfs" in luns:
        filesystems.append(GFS2 | {"device": "/dev/mapper/gfs"})
        vms.append(_boot_sector("gfs1") | {"filesystem": GFS2["name"]})
    if "raw" in luns:
        vms.append(_boot_sector("lun1", {"device": "/dev/mapper/raw", "size": "64MiB"}))
    storage = {
        "iscsi": {"initiator_prefix": array.INITIATORS, "targets": [target]},
        "multipath": {"blacklist": {"devnodes": ["^ubd[a-z]"]}, "aliases": aliases},
        "filesystems": filesystems,
    }
    sbd = _DEFAULT_SBD | {"devices": ["/dev/mapper/sbd"]}
    more = {"libvirt": _LIBVIRT, "cib": _EAGER, "validate": {"failover": False}}
    pillar = cluster(members, sbd, storage=storage, vms=vms, **more)
    del pillar["kvmha"]["corosync"]
    pillar["kvmha"]["fencing"]["fast_failover"] = True
    return pillar


def unattended() -> Pillar:
    """Return a webhook, disk leases, and two guests that migrate.

    The Linux guest has a thin disk, an iSCSI LUN and its own uplink; db1 has a serial check.
    """
    db1 = _boot_sector("db1") | {"migrate": True, "monitor": {"serial": {"max_age": "30s"}}}
    web1 = _linux("web1", 1, _FILE | {"size": "512MiB"}) | {"migrate": True}
    web1["disks"].append({"device": "/dev/mapper/data", "size": "256MiB"})
    pillar = cluster(
        storage=_san("data") | {"filesystems": [_STORE]},
        libvirt={"networks": [uplinks.NETWORK], "locking": "virtlockd"},
        vms=[web1, db1],
        cib=_EAGER,
        notifications={"webhook": "secret:hook"},
    )
    return pillar | {"kvmha_secrets": {"san": san.PASSWORD, "hook": _HOOK}}


def _daily(directory: str, without: str) -> Pillar:
    """Return ``vm_backups`` with a schedule on which no new day begins during a test."""
    hour = (time.gmtime().tm_hour + 12) % 24
    return {"directory": directory, "every": "1d", "hour": hour, "at_once": 2, "exclude": [without]}


def of_1_0() -> Pillar:
    """Return a webhook and two Linux guests, in the keys of 1.0.0. web1 has daily backups."""
    web1 = _linux("web1", 1, {"file": "disk0.qcow2", "format": "qcow2"}) | {"migrate": True}
    web2 = {key: value for key, value in _linux("web2", 2).items() if key != "migrate"}
    pillar = cluster(
        storage={"filesystems": [_STORE]},
        libvirt=_LIBVIRT,
        vms=[web1, web2],
        vm_backups=_daily(nas.MOUNT, without="web2"),
        notifications={"webhook": "secret:hook"},
    )
    return pillar | {"kvmha_secrets": {"hook": _HOOK}}


def on_a_nas() -> Pillar:
    """Return a webhook, and two Linux guests with daily backups. Only web2's disk is raw.

    vol1 is stopped, and has an exclusive volume.
    """
    vms = [_linux("web1", 1, {"file": "disk0.qcow2"}), _linux("web2", 2)]
    group = {"name": "vg", "devices": [f"{DISK}lvm"], "access": "exclusive"}
    groups = [group | {"volumes": [{"name": "vol1", "size": "32MiB"}]}]
    vol1 = _boot_sector("vol1", {"volume": "vg/vol1", "size": "32MiB"}) | {"stopped": True}
    pillar = cluster(
        storage={"filesystems": [_STORE], "lvm": _LVM, "volume_groups": groups},
        libvirt=_LIBVIRT,
        vms=[*(vm | {"migrate": True, "monitor_interval": "60s"} for vm in vms), vol1],
        vm_backups=_daily(BACKUPS, without="vol1"),
        notifications={"webhook": "secret:hook"},
    )
    return pillar | {"kvmha_secrets": {"hook": _HOOK}}


def diskless_pair() -> Pillar:
    """Return two nodes without SBD disks, whose qdevice is on the third host."""
    net = {"host": f"{LINK}3", "algorithm": "ffsplit", "tls": "off"}
    quorum = {"device": {"model": "net", "votes": 1, "sync_timeout": "30s", "net": net}}
    return cluster(2, DISKLESS | {"watchdog_timeout": "35s"}, corosync={"quorum": quorum})


def o2cb_and_xfs() -> Pillar:
    """Return OCFS2 on its own stack, and XFS on a LUN."""
    xfs = {"name": "archive", "type": "xfs", "device": f"{DISK}gfs", "mount": "/srv/archive"}
    return cluster(storage={"ocfs2": {"stack": "o2cb"}, "filesystems": [_STORE, xfs]})


def xfs_on_a_volume() -> Pillar:
    """Return two nodes with XFS on an exclusive volume."""
    group = {"name": "vg-vms", "devices": [f"{DISK}lvm"], "access": "exclusive"}
    groups = [group | {"volumes": [{"name": "dbfiles", "size": "400MiB"}]}]
    xfs = {"name": "dbfiles", "type": "xfs", "device": "/dev/vg-vms/dbfiles"}
    filesystems = [_STORE, xfs | {"mount": "/srv/dbfiles"}]
    return cluster(2, storage={"lvm": _LVM, "volume_groups": groups, "filesystems": filesystems})


def many_vms(count: int) -> Pillar:
    """Return a cluster for a ``NamespaceLab``, with kvmha's default timeouts and deadlines."""
    login = {"ip": MASTER_ADDRESS, "username": bmc.USER, "lanplus": True, "cipher": 3}
    hosts = nodes(1, 2, 3)
    devices = [
        {
            "name": f"ipmi{host['id']}",
            "agent": "fence_ipmilan",
            "params": login | {"ipport": bmc.port(host["name"])},
            "secrets": {"password": "ipmi"},
            "nodes": [host["name"]],
        }
        for host in hosts
    ]
    vm = {key: _boot_sector("")[key] for key in ("type", "memory", "disks", "heartbeat")}
    return {
        "kvmha": {
            "cluster": {"name": "alpha"},
            "nodes": hosts,
            "fencing": {"devices": devices},
            "cib": {"properties": {"stonith-action": "off"}},  # these hosts would be back at once
            "storage": {"filesystems": [_STORE | {"type": "gfs2"}]},
            "libvirt": {"locking": "virtlockd"},
            "vms": [vm | {"name": f"vm{n:03}", "migrate": True} for n in range(1, count + 1)],
            "validate": {"failover": False},
        }
    }

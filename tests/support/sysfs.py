"""A folder that stands for the root of a host with SAN disks."""

from __future__ import annotations

import os
import stat

WWID = "3600a0980000000000000000000000001"
DISK = f"/dev/disk/by-id/scsi-{WWID}"
TARGET = {"iqn": "iqn.2026-11.com.example:san1", "portals": ["192.168.56.1"]}
MAJOR = 240  # for local use: no driver has it, and the nodes are never opened
FC, ISCSI = "host1/rport-1:0-{}/target1:0:0/1:0:0:1", "host2/session{}/target2:0:0/2:0:0:1"


class Host:
    def __init__(self, root):
        self.root, self.paths = root, []

    def write(self, folder, **values):
        (self.root / folder).mkdir(parents=True, exist_ok=True)
        for name, value in values.items():
            (self.root / folder / name).write_text(f"{value}\n")

    def block(self, folder, minor, **values):
        self.write(folder, dev=f"{MAJOR}:{minor}", **values)
        self.write("sys/dev/block")
        (self.root / f"sys/dev/block/{MAJOR}:{minor}").symlink_to(self.root / folder)

    def add_paths(self, count, transport=FC):
        for minor in range(count):
            folder = f"sys/devices/{transport.format(minor)}/block/sd{'abcd'[minor]}"
            self.block(folder, minor)
            self.write(f"{folder}/device", wwid=f"naa.{WWID[1:]}", vendor="NETAPP  ", model="LUN")
            self.paths.append(self.root / folder)

    def add_map(self, minor=9):
        folder = "sys/devices/virtual/block/dm-0"
        self.block(folder, minor)
        self.write(f"{folder}/dm", uuid=f"mpath-{WWID}", name="mpatha")
        self.write(f"{folder}/slaves")
        for path in self.paths:
            (self.root / folder / "slaves" / path.name).symlink_to(path)
        return minor

    def name(self, minor, path=DISK):
        self.write("dev/disk/by-id")
        os.mknod(self.root / path[1:], stat.S_IFBLK, os.makedev(MAJOR, minor))

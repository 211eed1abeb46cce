"""The lab's NAS: a machine with Linux's NFS server and Samba, which share one directory.

Servers and clients have Debian's defaults: hard mounts and root_squash for NFS, and no POSIX
extensions for SMB. ``Lab.off``, ``Lab.on`` and ``Lab.freeze`` work on it as on a node.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager

from lab.api import Lab, Node
from lab.model import NAS, NAS_NUMBER, node_address
from lab.network import BRIDGE, tap

NFS, SMB = "nfs", "cifs"
SHARE, MOUNT = "/srv/nas/share", "/mnt/nas"  # on the NAS, and on the nodes
_ADDRESS, _PASSWORD = node_address(NAS_NUMBER), "in-the-lab-only"
_INSTALL = "apt-get update -qq; DEBIAN_FRONTEND=noninteractive apt-get install -y -qq"
_SERVER = f"""set -e
{_INSTALL} e2fsprogs nfs-kernel-server samba
mkfs.ext4 -q -m 0 -E assume_storage_prezeroed=1 /dev/mapper/lab-nas
echo '/dev/mapper/lab-nas /srv/nas ext4 defaults 0 0' >>/etc/fstab
mkdir /srv/nas; mount /srv/nas; install -d -o backup -g backup {SHARE}
ids=anonuid=$(id -u backup),anongid=$(id -g backup)
echo "{SHARE} 192.168.56.0/24(rw,sync,no_subtree_check,$ids)" >>/etc/exports
printf '[share]\\npath = {SHARE}\\nread only = no\\n' >>/etc/samba/smb.conf
printf '{_PASSWORD}\\n{_PASSWORD}\\n' | smbpasswd -a -s backup
systemctl restart nfs-server smbd; sync
"""
_SMB_OPTIONS = f"nofail,dir_mode=0700,user=backup,pass={_PASSWORD}"
_CLIENTS = {
    NFS: ("nfs-common", f"{_ADDRESS}:{SHARE} {MOUNT} nfs nofail"),
    SMB: ("cifs-utils", f"//{_ADDRESS}/share {MOUNT} cifs {_SMB_OPTIONS}"),
}


class Nas:
    """The NAS of a lab that was started with one."""

    def __init__(self, lab: Lab) -> None:
        self.lab, self.machine = lab, lab.node(NAS)

    def set_up(self, protocols: Sequence[str]) -> None:
        """Install the servers, and let each node mount the share by its one of ``protocols``."""
        self.machine.wait()
        self.machine.run(_SERVER)
        with ThreadPoolExecutor() as pool:
            list(pool.map(self.attach, self.lab.nodes, protocols))

    def attach(self, node: Node, protocol: str) -> None:
        """Mount the share on ``node``, now and at each boot."""
        package, line = _CLIENTS[protocol]
        node.run(
            f"set -e; {_INSTALL} {package}; echo '{line}' >>/etc/fstab; "
            f"mkdir {MOUNT}; mount {MOUNT}; sync"
        )

    @contextmanager
    def throttled(self, megabits: float) -> Iterator[None]:
        """Limit the NAS's link to ``megabits`` a second, each way, during the block."""
        ends = ((self.lab.master.run, tap(NAS_NUMBER)), (self.machine.run, "vec0"))
        for run, link in ends:
            run(f"tc qdisc replace dev {link} root tbf rate {megabits}mbit burst 256k latency 0.2s")
        try:
            yield
        finally:
            for run, link in ends:
                run(f"tc qdisc delete dev {link} root", check=False)  # a reboot does that too

    @contextmanager
    def silent(self) -> Iterator[None]:
        """Let nothing reach the NAS during the block; no connection is reset."""
        self.lab.master.run(f"ip link set {tap(NAS_NUMBER)} nomaster")
        try:
            yield
        finally:
            self.lab.master.run(f"ip link set {tap(NAS_NUMBER)} master {BRIDGE}")

    @contextmanager
    def full(self) -> Iterator[None]:
        """Take all free space during the block."""
        self.machine.run("for n in 1 2; do fallocate -l 1T /srv/nas/ballast$n; done; true")
        try:
            yield
        finally:
            self.machine.run("rm /srv/nas/ballast?; sync")

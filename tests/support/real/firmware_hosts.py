"""Hosts that share one filesystem and nothing else: not libvirt's folders, processes or user ids.

Each has a libvirtd that runs QEMU and swtpm as users of its own, and the agent VirtualDomain.
"""

from __future__ import annotations

import subprocess
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from shlex import quote

from kvmha.core.wait import eventually
from kvmha.stack.resources.agent_install import install
from tests.support.real import cluster_of_one, disks
from tests.support.real.libvirtd import NO_CGROUPS
from tests.support.real.two_libvirts import SMALLEST_XFS

VIRSH = "virsh --quiet --connect qemu:///system"
# Hosts on one machine have one boot time, by which libvirt tells whose record of an owner is stale.
QEMU_CONF = 'security_driver = "none"\nremember_owner = 0\nstdio_handler = "file"\n' + NO_CGROUPS
_LIBVIRT = """
for place in /var/lib/libvirt /var/cache/libvirt /var/log/libvirt /etc/libvirt \
    /var/lib/swtpm-localca; do
    mkdir -p $place
    mount -t tmpfs -o mode=755 tmpfs $place
done
for file in passwd group; do
    grep -v '^libvirt-qemu:\\|^tss:' /etc/$file > /run/$file
    mount --bind /run/$file /etc/$file
done
printf '%s::/:/bin/false\\n' libvirt-qemu:x:{qemu}:{qemu} tss:x:{swtpm}:{swtpm} >> /etc/passwd
printf '%s\\n' libvirt-qemu:x:{qemu}: tss:x:{swtpm}: >> /etc/group
# If root can use KVM and QEMU's user cannot, libvirt probes QEMU anew for each of its questions.
if [ -e /dev/kvm ]; then
    install -m 0 /dev/null /run/no-kvm
    mount --bind /run/no-kvm /dev/kvm
fi
chown tss /var/lib/swtpm-localca
printf '%s' '{qemu_conf}' > /etc/libvirt/qemu.conf
printf 'auth_unix_rw = "none"\\nauth_unix_ro = "none"\\n' > /etc/libvirt/libvirtd.conf
{start}
"""
_ALONE = """
mount -t tmpfs -o mode=755 tmpfs /run
mount -t tmpfs -o mode=755 tmpfs /var/log
hostname "$1"
mount "$2" "$3"
eval "$4"
echo ready
sleep infinity & wait  # and for whatever loses its parent
"""


@dataclass(frozen=True)
class Site:
    """A ``folder`` that all users may enter, with the agents and the mount point of ``device``."""

    folder: Path
    device: str

    @property
    def store(self) -> Path:
        return self.folder / "vmstore"


@dataclass(frozen=True)
class Host:
    """``command`` stands before a program that is to run on it, as a sibling of ``pid``."""

    site: Site
    command: list[str]
    pid: int = 0

    def run(self, script: str) -> str:
        return disks.run(*self.command, "sh", "-ec", script)

    def act(self, action: str, vm: str, seconds: int = 300, **params: object) -> None:
        """Run an action of the agent as Pacemaker does; it must succeed."""
        params |= {"config": f"{self.site.store}/{vm}/{vm}.xml", "hypervisor": "qemu:///system"}
        params |= {f"autoset_utilization_{name}": 0 for name in ("cpu", "host_memory", "hv_memory")}
        params |= {"CRM_meta_timeout": seconds * 1000, "CRM_meta_interval": 20000}
        values = " ".join(
            f"OCF_RESKEY_{name}={quote(str(value))}" for name, value in params.items()
        )
        agent = self.site.folder / "agents/VirtualDomain"
        self.run(f"{values} OCF_RESOURCE_INSTANCE=vm HA_RSCTMP=/run {agent} {action}")

    def process(self, pattern: str) -> str:
        """Return the id on this host of the program whose command line starts so, or nothing."""
        return self.run(f"pgrep --full '^[^ ]*{pattern}' || true").strip()


def libvirt(number: int, swtpm: int = 0, start: str = "libvirtd --daemon") -> str:
    """Return the lines of a shell that set up the host with this number, and then ``start``."""
    ids = {"qemu": 64100 + number, "swtpm": swtpm or 64200 + number}
    return _LIBVIRT.format(**ids, qemu_conf=QEMU_CONF, start=start)


@contextmanager
def site(size: int = SMALLEST_XFS, below: Path | None = None) -> Iterator[Site]:
    """Yield a new filesystem, which is mounted nowhere."""
    with tempfile.TemporaryDirectory(prefix="firmware-", dir=below) as name:
        folder = Path(name)
        folder.chmod(0o755)
        (folder / "vmstore").mkdir()
        install(folder / "agents")
        with disks.loop(disks.sparse(folder / "disk", size)) as device:
            disks.run("mkfs.xfs", "-q", device)
            yield Site(folder, device)


@contextmanager
def host(place: Site, number: int, setup: str = "") -> Iterator[Host]:
    """Yield a host without Pacemaker that has mounted the filesystem; all on it ends with it."""
    setup = setup or libvirt(number)
    spaces = ["--mount", "--uts", "--ipc", "--net", "--pid", "--fork", "--mount-proc"]
    alone = ["setpriv", "--pdeathsig=KILL", "unshare", *spaces, "--kill-child", "sh", "-ec", _ALONE]
    argv = [*alone, "sh", f"ha-host{number}", place.device, str(place.store), setup]
    with subprocess.Popen(argv, stdout=subprocess.PIPE, text=True) as process:
        try:
            assert process.stdout.readline() == "ready\n"
            first = Path(f"/proc/{process.pid}/task/{process.pid}/children").read_text()
            yield Host(place, cluster_of_one.inside(int(first)), int(first))
        finally:
            process.kill()


def until(host: Host, test: str, timeout: float = 120) -> None:
    """Wait until the shell's ``test`` succeeds on ``host``."""
    eventually(lambda: host.run(f"{test} || echo not yet"), timeout=timeout, interval=0.3)

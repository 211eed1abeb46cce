"""Two hosts in namespaces, joined by two links, with libvirt, sshd and the VM's agent.

Each has its own /etc, so kvmha and libvirt use their usual paths. QEMU runs as its usual user.
As a program, this file is what runs on a host: ``setup`` or ``listen``.
"""

from __future__ import annotations

import json
import select
import socket
import subprocess
import sys
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path
from typing import Any

from kvmha.core.runner import Runner
from kvmha.core.serialize import to_dict
from kvmha.stack.pillar import load
from kvmha.stack.resources.agent_install import install
from kvmha.stack.resources.vms import primitive
from kvmha.stack.vms.libvirt.desired_migration import identities
from kvmha.stack.vms.libvirt.migration_setup import Setup

ROOT = Path(__file__).parents[3]
NAMES = ("ha-host1", "ha-host2")
MARKER = b"a password in the guest's memory"
_HOST = """
mount -t tmpfs tmpfs /run
mkdir -p /run/etc /run/work /run/sshd /run/vms/web1
mount -t overlay overlay -o lowerdir=/etc,upperdir=/run/etc,workdir=/run/work /etc
for folder in /etc/{libvirt,pki,kvmha,ssh} /var/{lib,cache,log}/libvirt; do
    mkdir -p $folder
    mount -t tmpfs -o mode=755 tmpfs $folder
done
mkdir /var/log/libvirt/qemu /run/home
sed -i '/^root:/s|:/root:|:/run/home:|' /etc/passwd
echo 'libvirt-qemu:x:64055:64055::/:/bin/false' >> /etc/passwd
echo 'libvirt-qemu:x:64055:' >> /etc/group
echo 'kvm:x:64056:' >> /etc/group
printf '127.0.0.1 localhost\\n192.0.2.1 ha-host1\\n192.0.2.2 ha-host2\\n' > /etc/hosts
if [ -e /dev/kvm ]; then # libvirt would probe QEMU again and again, see firmware_hosts.py
    install -m 0 /dev/null /run/no-kvm
    mount --bind /run/no-kvm /dev/kvm
fi
mount --bind /bin/true "$(command -v attrd_updater)" # it would wait for a Pacemaker
mkdir -m 777 /run/dumps
hostname "$0"
ip link set lo up
printf '%s\\n' 'security_driver = "none"' 'stdio_handler = "file"' 'remember_owner = 0' \\
    'cgroup_controllers = [ ]' 'namespaces = [ ]' > /etc/libvirt/qemu.conf
printf '%s\\n' 'auth_unix_rw = "none"' "host_uuid = \\"$(cat /proc/sys/kernel/random/uuid)\\"" \\
    > /etc/libvirt/libvirtd.conf
ssh-keygen -q -t ed25519 -N '' -f /etc/ssh/ssh_host_ed25519_key
echo 'PasswordAuthentication no' > /etc/ssh/sshd_config
/usr/sbin/sshd
libvirtd --daemon > /dev/null
echo ready
read -r _
"""
# QEMU copies the file into the guest's memory.
_GUEST = """<domain type="qemu" xmlns:qemu="http://libvirt.org/schemas/domain/qemu/1.0">
<name>web1</name>
<memory unit="MiB">{}</memory><os><type arch="x86_64">hvm</type></os>
<qemu:commandline><qemu:arg value="-device"/>
<qemu:arg value="loader,file=/run/memory,addr=0x1000000,force-raw=on"/></qemu:commandline>
</domain>"""


def pillar(links: int = 2, **migration: Any) -> dict[str, Any]:
    """Return the hosts' cluster, with these keys of ``libvirt.migration``."""
    store = {"name": "vmstore", "device": "/dev/disk/by-id/scsi-store", "mount": "/run/vms"}
    return {
        "cluster": {"name": "alpha"},
        "nodes": [
            {"name": name, "id": n, "links": [f"192.0.2.{n}", f"198.51.100.{n}"][:links]}
            for n, name in enumerate(NAMES, start=1)
        ],
        "fencing": {"sbd": {"devices": ["/dev/disk/by-id/scsi-sbd"]}},
        "storage": {"filesystems": [store]},
        "libvirt": {"migration": migration},
        "vms": [{"name": "web1", "type": "qemu", "memory": "32MiB"}],
    }


class Host:
    """One host, whose first process is ``pid``."""

    def __init__(self, name: str, pid: int) -> None:
        self.name, self.pid = name, pid
        self.inside = ["nsenter", f"--target={pid}", "--mount", "--net", "--uts", "--pid"]
        self.root = Path(f"/proc/{pid}/root")

    def run(self, script: str, stdin: str = "") -> str:
        """Run lines of a shell; return what they print."""
        argv = [*self.inside, "bash", "-ec", script]
        return Runner().run(argv, stdin=stdin, timeout=600).stdout.strip()

    def set_up(self, document: dict[str, Any], known: dict[str, Any]) -> dict[str, Any]:
        """Do what the state ``libvirt_migration.ready`` does; return the host's identity."""
        return dict(json.loads(self.run(_program("setup"), json.dumps([document, known]))))

    def migrate(self, document: dict[str, Any], target: Host) -> None:
        """Have the agent send the guest, with the parameters that Pacemaker would give it."""
        spec = load(document)
        meta = {"timeout": "300000", "on_node": self.name, "migrate_target": target.name}
        values = {**primitive(spec, spec.vms[0]).params[0].values}
        values |= {f"CRM_meta_{name}": value for name, value in meta.items()}
        words = [f"OCF_RESKEY_{name}={value}" for name, value in values.items()]
        agent = ["OCF_RESOURCE_INSTANCE=vm-web1", "HA_RSCTMP=/run", "/run/agents/VirtualDomain"]
        Runner().run([*self.inside, "env", *words, *agent, "migrate_to"], timeout=600)

    def has_guest(self) -> bool:
        """Return True if the guest runs here."""
        return self.run("virsh list --name --state-running") == "web1"

    def last_rate(self) -> float:
        """Return QEMU's MiB/s for the whole migration that has brought the guest here."""
        lines = self.run("virsh -q domjobinfo web1 --completed --keep-completed --rawstats")
        stats = dict(line.replace(" ", "").split(":", 1) for line in lines.splitlines() if line)
        return int(stats["memory_bps"]) / 2**20

    @contextmanager
    def listening(self) -> Iterator[dict[str, dict[str, int]]]:
        """Yield what holds, after the block, the ``bytes`` and ``markers`` seen on each link."""
        seen: dict[str, dict[str, int]] = {}
        argv = [*self.inside, "sh", "-c", _program("listen")]
        with subprocess.Popen(argv, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as process:
            assert process.stdout and process.stdout.readline() == b"ready\n"
            yield seen
            seen |= json.loads(process.communicate()[0])


def deploy(hosts: list[Host], document: dict[str, Any]) -> dict[str, Any]:
    """Set up the hosts in a deployment's two passes; return their identities."""
    known = {host.name: host.set_up(document, {}) for host in hosts}
    return {host.name: host.set_up(document, known) for host in hosts}


@contextmanager
def started(memory: bytes) -> Iterator[list[Host]]:
    """Yield the hosts. A guest runs on the first, and has ``memory`` at the address 16 MiB."""
    with ExitStack() as stack:
        one, two = hosts = [stack.enter_context(_host(name)) for name in NAMES]
        for link, net in enumerate(("192.0.2", "198.51.100")):
            pair = ["link", "add", f"link{link}", "type", "veth", "peer", "name", f"link{link}"]
            Runner().run(["nsenter", f"-t{one.pid}", "--net", "ip", *pair, "netns", str(two.pid)])
            for n, host in enumerate(hosts, start=1):
                host.run(f"ip addr add {net}.{n}/24 dev link{link}; ip link set link{link} up")
        for host in hosts:
            (host.root / "run/vms/web1/web1.xml").write_text(
                _GUEST.format(32 + len(memory) // 2**20)
            )
            (host.root / "run/memory").write_bytes(memory if host is one else b"\0")
        one.run("virsh create /run/vms/web1/web1.xml; printf '\\0' > /run/memory")
        yield hosts


@contextmanager
def _host(name: str) -> Iterator[Host]:
    alone = ["unshare", "--mount", "--net", "--uts", "--pid", "--mount-proc", "--kill-child"]
    argv = [*alone, "bash", "-ec", _HOST, name]
    with subprocess.Popen(argv, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as process:
        assert process.stdout and process.stdout.readline() == b"ready\n"
        first = Path(f"/proc/{process.pid}/task/{process.pid}/children").read_text()
        yield Host(name, int(first))  # it ends with its input, and so do all its processes


def _program(action: str) -> str:
    return f"PYTHONPATH={ROOT}/_utils exec {sys.executable} -P {__file__} {action}"


def _set_up() -> None:
    document, known = json.load(sys.stdin)
    install(Path("/run/agents"))
    setup = Setup(Runner(), load(document), socket.gethostname())
    setup.apply(identities(known))
    assert not setup.plan(identities(known))
    json.dump(to_dict(setup.identity()), sys.stdout)


def _listen() -> None:
    seen = {link: {"bytes": 0, "markers": 0} for link in ("link0", "link1", "lo")}
    all_protocols, force_buffer = socket.htons(3), 33
    with socket.socket(socket.AF_PACKET, socket.SOCK_RAW, all_protocols) as wire:
        wire.setsockopt(socket.SOL_SOCKET, force_buffer, 256 * 2**20)
        sys.stdout.write("ready\n")
        sys.stdout.flush()
        while wire in select.select([wire, sys.stdin], [], [])[0]:
            packet, (link, *_) = wire.recvfrom(2**17)
            seen[link]["bytes"] += len(packet)
            seen[link]["markers"] += packet.count(MARKER)
    json.dump(seen, sys.stdout)


if __name__ == "__main__":
    {"setup": _set_up, "listen": _listen}[sys.argv[1]]()

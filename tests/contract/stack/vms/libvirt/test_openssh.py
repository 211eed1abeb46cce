"""What a node's key for migrations opens on another node: the real ssh, sshd, virsh, libvirtd.

One home plays both nodes: the keys of ha-host1, which asks, and the files of ha-host2, which lets
it in. All is in namespaces of the test's own.
"""

from __future__ import annotations

import subprocess
import uuid
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from kvmha.core.runner import Runner
from kvmha.stack.pillar import load
from kvmha.stack.vms.libvirt import desired_migration, openssh
from tests.support.real import disks, libvirtd

OTHER = "192.168.56.102"
_HOSTS = f"""
set -e
mount --bind "$0" /root
mount --bind "$0/libvirt" /run/libvirt
mount --bind "$0/hosts" /etc/hosts
mkdir -p /run/sshd
rm -f "$0/pid"
ip link set lo up
ip address add {OTHER}/32 dev lo
ip address add 192.168.56.199/32 dev lo
/usr/sbin/sshd -f "$0/sshd_config" -E "$0/sshd.log"
until [ -s "$0/pid" ]; do sleep 0.1; done
exec "$@"
"""
_SSHD = """
ListenAddress 0.0.0.0
HostKey {home}/ssh_host_ed25519_key
PidFile {home}/pid
PasswordAuthentication no
KbdInteractiveAuthentication no
Subsystem sftp internal-sftp
"""
SSH = ("ssh", "-o", "BatchMode=yes")
WITH_KEY = ("-i", "/root/.ssh/kvmha_migration")
ASK = "echo OPENED"
GUEST = """
<domain type='qemu'>
  <name>web1</name>
  <memory unit='MiB'>32</memory>
  <os><type arch='x86_64'>hvm</type></os>
</domain>
"""

Hosts = Callable[..., subprocess.CompletedProcess[str]]


def make_key(path: Path) -> str:
    """Make a key pair; return the public key."""
    disks.run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", str(path))
    return path.with_name(f"{path.name}.pub").read_text()


def trust(home: Path, document: dict) -> None:
    """Have the home hold what two runs of the states leave: the key, and who is trusted."""
    spec, known = load(document), {}
    ssh = openssh.Ssh(Runner(), home=str(home))
    for _ in range(2):
        want, observed = desired_migration.desired_trust(spec, "ha-host1", known), ssh.observe()
        ssh.apply(want, observed, desired_migration.plan(want, observed))
        known = {node.name: ssh.identity() for node in spec.nodes}


@pytest.fixture(scope="module")
def home(tmp_path_factory, example, changed) -> Path:
    """Return the folder that is root's home on both nodes."""
    disks.needs("sshd", "ssh", "virsh", "libvirtd", "virt-ssh-helper", "ip", "unshare")
    home = tmp_path_factory.mktemp("root")
    (home / "libvirt").mkdir()
    (home / "hosts").write_text(f"127.0.0.1 localhost\n{OTHER} ha-host2\n")
    (home / "sshd_config").write_text(_SSHD.format(home=home))
    make_key(home / "ssh_host_ed25519_key")
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(openssh, "HOST_KEYS", str(home))
        patch.setattr(desired_migration, "KNOWN_HOSTS", str(home / ".ssh/known_hosts"))
        trust(home, changed(example("lab"), {"vms[0].migrate": True}))
    return home


@pytest.fixture(scope="module")
def hosts(home) -> Iterator[Hosts]:
    """Yield a function that runs a program on ha-host1."""
    alone = ("unshare", "--mount", "--net", "--pid", "--fork", "--kill-child", "--mount-proc")

    def run(*argv: str) -> subprocess.CompletedProcess[str]:
        command = [*alone, "sh", "-c", _HOSTS, str(home), *argv]
        return subprocess.run(
            command,
            check=False,
            capture_output=True,
            text=True,
            stdin=subprocess.DEVNULL,
            timeout=120,
        )

    with libvirtd.private(home / "libvirt", libvirtd.QEMU_CONF):
        yield run


@pytest.mark.parametrize("more", ["", "&proxy=native"])
def test_libvirt_is_reached_whatever_its_client_asks_for(hosts, more):
    done = hosts("virsh", "-c", f"qemu+ssh://ha-host2/system?no_tty=1{more}", "list", "--name")
    assert done.returncode == 0, done.stderr


def test_a_running_vm_moves(hosts, tmp_path):
    (tmp_path / "web1.xml").write_text(GUEST)
    another_host = f'host_uuid = "{uuid.uuid4()}"'
    with libvirtd.private(tmp_path, libvirtd.QEMU_CONF, settings=[another_host]) as here:
        disks.run("virsh", "-c", here, "create", str(tmp_path / "web1.xml"))
        arguments = ("migrate", "--live", "web1", "qemu+ssh://ha-host2/system", "tcp://127.0.0.1")
        done = hosts("virsh", "-c", here, *arguments)
        assert done.returncode == 0, done.stderr
        assert "web1" not in disks.run("virsh", "-c", here, "list", "--name")
    there = ("virsh", "-c", "qemu+ssh://ha-host2/system")
    state = hosts(*there, "domstate", "web1")
    hosts(*there, "destroy", "web1")  # no daemon ends it with itself
    assert state.stdout.strip() == "running", state.stderr


@pytest.mark.parametrize("more", [[], ["-tt"]])
def test_key_opens_no_shell(hosts, more):
    done = hosts(*SSH, *WITH_KEY, "-o", "IdentitiesOnly=yes", *more, "ha-host2", ASK)
    assert "denied" not in done.stderr, done.stderr
    assert "OPENED" not in done.stdout


def test_key_forwards_nothing(hosts):
    done = hosts(*SSH, *WITH_KEY, "-o", "IdentitiesOnly=yes", "-W", f"{OTHER}:22", "ha-host2")
    assert "prohibited" in done.stderr and "SSH-2.0" not in done.stdout


def test_key_opens_nothing_from_another_address(hosts):
    options = (*WITH_KEY, "-o", "IdentitiesOnly=yes", "-b", "192.168.56.199")
    assert "Permission denied" in hosts(*SSH, *options, "ha-host2", ASK).stderr


def test_administrators_go_on_with_keys_of_their_own(home, hosts):
    own, trusted = home / ".ssh/id_ed25519", home / ".ssh/authorized_keys"
    trusted.write_text(trusted.read_text() + make_key(own))
    done = hosts(*SSH, "ha-host2", ASK)
    own.unlink()
    assert done.stdout == "OPENED\n", done.stderr


def test_key_is_offered_by_libvirt_alone(hosts):
    """Else whoever wants a shell, or is to be asked for a password, would get libvirt."""
    assert "Permission denied" in hosts(*SSH, "ha-host2", ASK).stderr

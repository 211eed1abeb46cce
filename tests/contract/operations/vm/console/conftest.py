"""A host with the real sshd, libvirtd and QEMU, in namespaces of its own. It is its own master."""

from __future__ import annotations

import subprocess
import sys
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

import pytest
import yaml

from kvmha.core.wait import eventually
from tests.conftest import ROOT
from tests.support.real import disks, libvirtd

_HOST = """
set -e
mount -t tmpfs -o mode=755 tmpfs /run
mkdir -m 755 /run/sshd /run/libvirt /run/site /run/root /run/migrator
chown 65534 /run/migrator
mount --bind "$0" /run/site
mount --bind "$0/libvirt" /run/libvirt
mount --bind "$0/ssh" /etc/ssh
mount --bind "$0/passwd" /etc/passwd
ip link set lo up
exec /usr/sbin/sshd -D -E "$0/sshd.log" -o "PidFile $0/pid" -o "PasswordAuthentication no"
"""
# libvirtd must know the uid of migrator: it is that of nobody.
_USERS = """\
root:*:0:0::/run/root:/bin/bash
sshd:*:64099:65534::/run/sshd:/bin/false
migrator:*:65534:65534::/run/migrator:/bin/sh
alice:*:64101:65534::/:/bin/sh
"""
_GUEST = """
<domain type='qemu'>
  <name>{name}</name>
  <memory unit='MiB'>32</memory>
  <os><type arch='x86_64'>hvm</type></os>
  <devices>{devices}</devices>
</domain>
"""
CONSOLES = """
<disk type='file'><source file='{folder}/echo.raw'/><target dev='hda'/></disk>
<serial type='pty'/>
<graphics type='vnc' passwd='secret'><listen type='socket'/></graphics>
"""
# A boot sector that returns each byte of the serial port with bit 5 flipped: a becomes A.
_ECHO = bytes.fromhex("fb bafd03 ec a801 7503 f4 ebf5 baf803 ec 3420 ee ebec")


@dataclass
class Host:
    """The host whose files are in ``folder``; ``pid`` is a process in its namespaces."""

    folder: Path
    uri: str
    pid: int

    def inside(self, *argv: str) -> list[str]:
        return ["nsenter", f"--target={self.pid}", "--mount", "--net", *argv]

    def console(self, *words: str, **env: str) -> list[str]:
        """Return the words that run program.py."""
        env |= {"PYTHONPATH": str(ROOT / "_utils"), "TMPDIR": str(self.folder / "keys")}
        program = str(Path(__file__).with_name("program.py"))
        return self.inside("env", *map("=".join, env.items()), sys.executable, program, *words)

    def start(self, name: str, devices: str = CONSOLES) -> None:
        path = self.folder / f"{name}.xml"
        path.write_text(_GUEST.format(name=name, devices=devices.format(folder=self.folder)))
        self.virsh("create", str(path))

    def virsh(self, *words: str) -> str:
        return disks.run("virsh", "-c", self.uri, *words)

    def processes(self, name: str) -> list[int]:
        """Return the processes in the host's network whose command line has ``name``."""
        found = disks.run("sh", "-c", f"pgrep --ns {self.pid} --nslist net -f '{name}' || true")
        return [int(pid) for pid in found.split()]


@pytest.fixture(scope="module")
def host(tmp_path_factory, example) -> Iterator[Host]:
    """Yield the host, on which web1 runs."""
    disks.needs("sshd", "ssh", "virsh", "libvirtd", "qemu-system-x86_64", "ip", "nsenter", "pgrep")
    folder = tmp_path_factory.mktemp("host")
    for name in ("libvirt", "ssh", "keys"):
        (folder / name).mkdir()
    (folder / "libvirt").chmod(0o755)
    (folder / "passwd").write_text(_USERS)
    (folder / "ssh/sshd_config").touch()
    (folder / "pillar.yaml").write_text(yaml.safe_dump(example("lab")))
    (folder / "echo.raw").write_bytes((_ECHO.ljust(510, b"\0") + b"\x55\xaa").ljust(2**20, b"\0"))
    key = str(folder / "ssh/ssh_host_ed25519_key")
    disks.run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", key)
    alone = ("unshare", "--mount", "--net", "--pid", "--fork", "--kill-child")
    for_all = ['unix_sock_rw_perms = "0777"']
    with libvirtd.private(folder / "libvirt", libvirtd.QEMU_CONF, settings=for_all) as uri:
        sshd = subprocess.Popen([*alone, "sh", "-c", _HOST, str(folder)])
        try:
            made = Host(folder, uri, sshd.pid)
            made.start("web1")
            eventually(lambda: "" if (folder / "pid").exists() else "no sshd", timeout=60)
            yield made
        finally:
            sshd.kill()
            sshd.wait()

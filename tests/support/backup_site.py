"""One VM in a private libvirt, and a small filesystem of its own for its backups."""

from __future__ import annotations

import subprocess
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any
from unittest.mock import patch

import yaml

from kvmha.core.runner import Runner
from kvmha.model.cluster import xml_path
from kvmha.stack.node_calls import NodeContext
from kvmha.stack.pillar import load
from kvmha.stack.vm_backup.format_records import History, Manifest
from kvmha.stack.vm_backup.store import store
from kvmha.stack.vm_backup.take import running, take
from kvmha.stack.vms.domain.desired import Observed, desired_xml
from tests.support.real.libvirtd import QEMU_CONF, private

EXAMPLE = Path(__file__).parents[2] / "pillar/examples/three_node.sls"


def run(*argv: object, cwd: Path | None = None) -> str:
    """Return what a program prints; it must succeed."""
    done = subprocess.run([*map(str, argv)], capture_output=True, text=True, check=False, cwd=cwd)
    assert done.returncode == 0, f"{argv}: {done.stdout}{done.stderr}"
    return done.stdout


@dataclass
class Site:
    """``folder`` has libvirt's socket, the cluster filesystem ``vms``, and ``nas``."""

    folder: Path
    here: NodeContext

    def __post_init__(self) -> None:
        self.vm = self.here.cluster.vms[0]
        self.files = Path(self.here.cluster.folder_of(self.vm))
        self.xml = Path(xml_path(self.here.cluster, self.vm))
        self.nas = self.folder / "nas"
        self.backups = self.nas / self.here.cluster.cluster.name / self.vm.name

    def set(self, **settings: Any) -> None:
        """Change ``vm_backups``."""
        cluster = self.here.cluster
        changed = replace(cluster, vm_backups=replace(cluster.vm_backups, **settings))
        self.here = replace(self.here, cluster=changed)

    def virsh(self, verb: str, *arguments: object) -> str:
        """Run a command of virsh for the VM."""
        name = self.xml if verb == "create" else self.vm.name
        return run("virsh", "--quiet", "--connect", self.here.uri, verb, name, *arguments).strip()

    def qemu(self) -> int:
        """Return the process of the VM."""
        daemon = (self.folder / "pid").read_text().strip()
        return int(Path(f"/proc/{daemon}/root/run/libvirt/qemu/{self.vm.name}.pid").read_text())

    def back_up(self, *, full: bool = False) -> Manifest:
        """Back up the VM."""
        take.back_up(self.here, self.vm.name, full=full)
        return store.manifest(self.backups, self.history().backups.good.backup)

    def history(self) -> History:
        """Return the VM's history."""
        return store.history(self.here.cluster, self.vm)

    def verify(self) -> list[str]:
        """Check all backups with sha256sum and qemu-img; return their names."""
        for name in store.names(self.backups):
            run("sha256sum", "-c", "SHA256SUMS", cwd=self.backups / name)
            for disk in (self.backups / name).glob("*.qcow2"):
                run("qemu-img", "check", disk)
        return store.names(self.backups)

    def leftovers(self) -> list[str]:
        """Return what a backup of the running VM has left, but for bitmaps."""
        paths = [self.files / ".backup", *self.backups.glob(".removed-*")]
        paths += {draft.parent for draft in self.backups.glob(".partial/*")}
        job = [] if self.virsh("domjobinfo").endswith("None") else ["a job"]
        checkpoints = self.virsh("checkpoint-list", "--name").split()
        return [*(path.name for path in paths if path.exists()), *job, *checkpoints]


@contextmanager
def site(vm: dict[str, Any], nas: str = "64m") -> Iterator[Site]:
    """Yield the VM ``vm``, stopped and without disks. ``nas`` is a size; empty for a real disk."""
    with tempfile.TemporaryDirectory(
        prefix="kb", dir="/tmp"
    ) as name:  # a socket needs a short path
        folder = Path(name)
        document = yaml.safe_load(EXAMPLE.read_text())["kvmha"]
        del document["validate"]
        document["storage"]["filesystems"][0]["mount"] = f"{folder}/vms"
        document |= {"vms": [vm | {"type": "qemu"}], "vm_backups": {"directory": f"{folder}/nas"}}
        for part in ("nas", "lib"):
            (folder / part).mkdir()
        source = ["-t", "tmpfs", "-o", f"size={nas}", "nas"] if nas else ["--bind", folder / "nas"]
        with (
            private(folder, QEMU_CONF, f"mount --bind {folder}/lib /var/lib/libvirt") as uri,
            patch.object(running, "PRIVATE", folder / "lib/qemu"),
        ):
            cluster = load(document)
            made = Site(folder, NodeContext(Runner(), cluster, cluster.nodes[0].name, uri=uri))
            made.files.mkdir(parents=True)
            made.xml.write_text(desired_xml(cluster, made.vm, Observed()))
            run("mount", *source, folder / "nas")
            try:
                yield made
            finally:
                subprocess.run(["umount", "--lazy", folder / "nas"], check=False)

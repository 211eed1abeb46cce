"""A cluster of folders, with VMs that are deployed there and backups that qemu-img makes."""

from __future__ import annotations

import hashlib
from collections.abc import Callable
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

from kvmha.core.plan import Plan
from kvmha.core.runner import Runner
from kvmha.operations.vm.restore import on_node
from kvmha.operations.vm.restore.survey import Request
from kvmha.stack.node_calls import NodeContext
from kvmha.stack.pillar import load
from kvmha.stack.vm_backup.format_records import Manifest, SavedDisk
from kvmha.stack.vm_backup.store import store
from kvmha.stack.vms.actions.definition import definition
from kvmha.stack.vms.domain import format as domain
from kvmha.stack.vms.files import images
from tests.support.real.disks import run

MINION = definition.Minion("ha-host1", str, str, print, lambda _task: print)


@dataclass
class Site:
    """What one node does with the pillar ``document``."""

    document: dict[str, Any]

    @property
    def here(self) -> NodeContext:
        return NodeContext(Runner(), load(self.document), "ha-host1")

    def folder(self, vm: str) -> Path:
        return Path(self.document["storage"]["filesystems"][0]["mount"], vm)

    def xml(self, vm: str) -> domain.Element:
        return domain.parse((self.folder(vm) / f"{vm}.xml").read_text())

    def deploy(self, vm: str) -> Plan:
        """Run the step of a deployment that makes the files of a VM."""
        here = self.here
        return definition.apply(here.runner, MINION, here.cluster, here.vm(vm), None, live=False)

    def preview(self, vm: str, **options: Any) -> Plan:
        return on_node.preview(self.here, Request(vm, **options)).plan

    def restore(self, vm: str, **options: Any) -> dict[str, Any]:
        """Restore as the preview says; return the entry for the pillar."""
        request = Request(vm, **options)
        seen = on_node.preview(self.here, request)
        on_node.restore(self.here, request, seen.plan.digest)
        return dict(seen.entry)

    def disks(self, vm: str) -> dict[str, tuple[str, str]]:
        """Return path and format by target."""
        return {
            disk.find("target").get("dev"): (
                disk.xpath("string(source/@file | source/@dev)"),
                disk.find("driver").get("type"),
            )
            for disk in self.xml(vm).xpath("devices/disk[not(readonly)]")
        }

    def firmware(self, vm: str) -> dict[str, bytes]:
        folder = self.folder(vm)
        paths = [*folder.glob("*_VARS.*"), *folder.glob("tpm/*/*")]
        return {str(path.relative_to(folder)): path.read_bytes() for path in paths}

    def back_up(self, vm: str, name: str, parent: str = "") -> Path:
        """Save the stopped ``vm``; return the folder of the backup."""
        folder, disks = store.folder_of(self.here.cluster, vm) / name, []
        folder.mkdir(parents=True, mode=0o700)
        for target, (path, kind) in self.disks(vm).items():
            copy = str(folder / f"{target}.qcow2")
            if parent:  # a rebase stores the differences to the new backing file
                run("qemu-img", "create", "-f", "qcow2", "-b", path, "-F", kind, copy)
                run("qemu-img", "rebase", "-b", f"../{parent}/{target}.qcow2", "-F", "qcow2", copy)
            else:
                run("qemu-img", "convert", "-f", kind, "-O", "qcow2", path, copy)
            disks.append(SavedDisk(target, images.inspect(copy).size, kind, bool(parent)))
        (folder / "domain.xml").write_text(domain.render(self.xml(vm)))
        for file, data in self.firmware(vm).items():
            (folder / "firmware" / file).parent.mkdir(parents=True, exist_ok=True)
            (folder / "firmware" / file).write_bytes(data)
        cluster = self.document["cluster"]["name"]
        store.write(folder / store.MANIFEST, Manifest(cluster, vm, name, 0, (*disks,), {}, parent))
        reseal(folder)
        return folder


def reseal(folder: Path, **changes: Any) -> None:
    """Give a backup the checksums of its files, as anybody can who may write there."""
    paths = (path for path in folder.rglob("*") if path.is_file() and path.name != store.MANIFEST)
    sums = {
        str(it.relative_to(folder)): hashlib.sha256(it.read_bytes()).hexdigest() for it in paths
    }
    manifest = replace(store.manifest(folder.parent, folder.name), checksums=sums)
    store.write(folder / store.MANIFEST, replace(manifest, **changes))


def tree(folder: Path) -> dict[str, str]:
    """Return a checksum of each file below ``folder``."""
    paths = (path for path in folder.rglob("*") if path.is_file())
    return {str(it.relative_to(folder)): hashlib.md5(it.read_bytes()).hexdigest() for it in paths}


def after_each(monkeypatch: Any, owner: object, name: str, action: Callable[[], object]) -> None:
    """Do ``action`` after each call of the function ``name``."""
    call = getattr(owner, name)
    monkeypatch.setattr(owner, name, lambda *args, **keys: (call(*args, **keys), action())[0])

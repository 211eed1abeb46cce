"""The manual's commands get one file out of an incremental backup, and change nothing. No lab."""

from __future__ import annotations

import re
import shutil
from pathlib import Path

import pytest

from lab import cache, linux_guest, recipe
from tests.conftest import ROOT
from tests.support.backup_site import run, site
from tests.support.real.saved_vms import tree

pytestmark = pytest.mark.timeout(1800)
PAGE = (ROOT / "docs/how-to/restore-vm.md").read_text(encoding="utf-8")
DISK = {"file": "a.qcow2", "size": "8MiB", "format": "qcow2"}
_DEVICE = "/machine/peripheral/virtio-disk0/virtio-backend"


@pytest.fixture(autouse=True)
def appliance(monkeypatch, tmp_path):
    """Give libguestfs a kernel, which a container lacks."""

    def unpack(folder: Path) -> None:
        root = linux_guest.unpack("guestfs", folder, ["linux-image-cloud-amd64"])
        run("depmod", "--basedir", root, next(root.glob("lib/modules/*")).name)

    Path("/lib/modules").mkdir(exist_ok=True)  # supermin copies its mode
    root = cache.made("guestfs", cache.digest(recipe.SUITE), unpack) / "root"
    monkeypatch.setenv("SUPERMIN_KERNEL", str(next(root.glob("boot/vmlinuz-*"))))
    monkeypatch.setenv("SUPERMIN_MODULES", str(next(root.glob("lib/modules/*"))))
    monkeypatch.setenv("LIBGUESTFS_BACKEND_SETTINGS", "force_tcg")
    (folder := tmp_path / "appliance").mkdir()
    monkeypatch.setenv("LIBGUESTFS_CACHEDIR", str(folder))
    yield
    shutil.rmtree(folder)


def system_disk(folder: Path, hosts: str) -> Path:
    """Return the image of a filesystem that libguestfs takes for Linux."""
    for part in ("etc", "bin"):
        (folder / "tree" / part).mkdir(parents=True)
    (folder / "tree/etc/fstab").write_text("/dev/vda / ext4 defaults 0 1\n")
    (folder / "tree/etc/hosts").write_text(hosts)
    run("mkfs.ext4", "-d", folder / "tree", folder / "disk", "8M")
    return folder / "disk"


def test_a_file_comes_back_as_it_was_at_the_backup(tmp_path):
    image = system_disk(tmp_path, "a" * 512)
    offset = image.read_bytes().index(b"a" * 512)
    with site({"name": "ap1", "memory": "32MiB", "disks": [DISK]}) as vm:
        run("qemu-img", "convert", "-O", "qcow2", image, vm.files / "a.qcow2")
        vm.virsh("create", "--paused")
        backups = [vm.back_up()]
        for letter in b"bc":
            write = f'qemu-io -d {_DEVICE} "write -P {letter} {offset} 512"'
            vm.virsh("qemu-monitor-command", "--hmp", write)
            backups.append(vm.back_up())
        vm.virsh("destroy")
        assert backups[1].parent

        def state():
            return tree(vm.nas), {path: path.stat().st_ctime_ns for path in vm.nas.rglob("*")}

        section = PAGE.partition("## Get one file back")[2].partition("\n## ")[0]
        script = "\n".join(re.findall(r"^# (.*)$", section, re.MULTILINE))
        script = re.sub(r"/mnt/nas/\S*Z", str(vm.backups / backups[1].name), script)
        before = state()
        listing = run("sh", "-ec", script, cwd=tmp_path)
        assert state() == before
    assert "fstab" in listing
    assert (tmp_path / "hosts").read_text() == "b" * 512

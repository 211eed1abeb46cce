"""Backups go to restic and borg by the manual's commands, and come back whole. Needs no lab."""

from __future__ import annotations

import re
import shutil
from pathlib import Path

import pytest

from tests.conftest import ROOT
from tests.support.backup_site import run, site

PAGE = (ROOT / "docs/how-to/vm-backups.md").read_text(encoding="utf-8")
DISK = {"file": "a.qcow2", "size": "8MiB", "format": "qcow2"}
# How each tool makes a repository, and how it writes the latest copy into the current directory.
TOOLS = {
    "restic": ("restic init", "restic restore latest --target ."),
    "borg": ("borg init --encryption=none", "borg extract ::$(borg list --short)"),
}
_DEVICE = "/machine/peripheral/virtio-disk0/virtio-backend"


@pytest.fixture(scope="module")
def saved():
    """A paused VM with a full backup, an incremental one, and an unfinished one."""
    with site({"name": "saved", "memory": "32MiB", "disks": [DISK]}) as vm:
        run("qemu-img", "create", "-f", "qcow2", vm.files / "a.qcow2", "8M")
        vm.virsh("create", "--paused")
        for write in ("write -P 1 0 4M", "write -P 2 1M 64k"):
            for command in (write, "flush"):
                vm.virsh("qemu-monitor-command", "--hmp", f'qemu-io -d {_DEVICE} "{command}"')
            last = vm.back_up()
        assert last.parent
        (vm.backups / ".partial").mkdir(exist_ok=True)
        (vm.backups / ".partial/vda.qcow2").write_text("half")
        yield vm
        vm.virsh("destroy")


@pytest.mark.parametrize("tool", TOOLS)
def test_a_copy_has_the_finished_backups_and_restores_the_disk(saved, tool, tmp_path, monkeypatch):
    for name in ("RESTIC_REPOSITORY", "BORG_REPO"):
        monkeypatch.setenv(name, str(tmp_path / "repository"))
    for name in ("RESTIC_CACHE_DIR", "BORG_BASE_DIR"):
        monkeypatch.setenv(name, str(tmp_path / "cache"))
    monkeypatch.setenv("RESTIC_PASSWORD", "of this test")
    (copy,) = re.findall(rf"^# ({tool} .*)$", PAGE, re.MULTILINE)
    create, extract = TOOLS[tool]
    for command in (create, copy.replace("/mnt/nas/kvmha", str(saved.nas)), extract):
        run("sh", "-c", command, cwd=tmp_path)

    returned = Path(f"{tmp_path}{saved.backups}")
    names = sorted(path.name for path in returned.iterdir() if path.is_dir())
    assert names == saved.verify()
    for name in names:
        run("sha256sum", "-c", "SHA256SUMS", cwd=returned / name)
    moved = Path(shutil.move(returned, tmp_path / "elsewhere"))
    run("qemu-img", "compare", "-U", moved / names[-1] / "vda.qcow2", saved.files / "a.qcow2")

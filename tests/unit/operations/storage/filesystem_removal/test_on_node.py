"""What keeps a filesystem from being removed."""

from __future__ import annotations

import os
import subprocess

from kvmha.core import files
from kvmha.operations.storage.filesystem_removal import on_node, uses
from kvmha.stack.node_calls import NodeContext
from kvmha.stack.pacemaker.cib import document, merge
from kvmha.stack.pillar import load
from kvmha.stack.resources.desired import build


def test_vms_and_leases_count_and_the_storage_watch_does_not(example, changed):
    new = {"name": "new", "device": "/dev/disk/by-id/scsi-new", "mount": "/srv/vmstore2"}

    def users(home, leases):
        libvirt = {"locking": "virtlockd", "lockspace": leases}
        changes = {"storage.filesystems[1]": new, "vms[0].filesystem": home, "libvirt": libvirt}
        text = merge.edit(document.EMPTY, build(load(changed(example("lab"), changes)), "sbd"))[0]
        return set(uses.in_cib(document.parse(text), "fs-vmstore-clone", "/srv/vmstore"))

    assert users("vmstore", "new") == {"resource vm-web1"}
    assert users("new", "vmstore") == {"the disk leases"}
    assert users("new", "new") == set()


def test_paths_in_the_pillar_count_unless_they_are_needed_no_more():
    pools = [{"path": "/old/a", "state": "absent"}, {"path": "/old"}, {"path": "/older"}]
    pillar = {"libvirt": {"pools": pools}, "vms": [{"disks": [{"source": "/old/image"}]}]}
    assert list(uses.in_pillar(pillar, "/old")) == ["the pillar's libvirt.pools[1].path"]


def test_a_host_names_its_leases_guests_mounts_and_programs(tmp_path, monkeypatch):
    old = tmp_path / "old"
    old.mkdir()
    for name in ("QEMU_CONF", "LOCKD_CONF", "RUNNING"):
        monkeypatch.setattr(on_node, name, tmp_path / name)
    files.write(tmp_path / "QEMU_CONF", 'lock_manager = "lockd"\n')
    files.write(tmp_path / "LOCKD_CONF", f'file_lockspace_dir = "{old}/.virtlockd"\n')
    for vm, part in (("uefi", "os"), ("moved", "metadata")):
        text = f"<domstatus><domain><{part}><nvram>{old}/v</nvram></{part}></domain></domstatus>"
        files.write(tmp_path / f"RUNNING/{vm}.xml", text)
    table = {"/": {"device": "a"}, str(old): {"device": "b"}, "/bound": {"device": "b"}}
    monkeypatch.setattr(on_node.host, "mounts", lambda: table)
    with subprocess.Popen(["cat"], cwd=old, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as cat:
        os.write(cat.stdin.fileno(), b"\n")
        cat.stdout.readline()  # it has its name by now
        found = on_node.users_on_host(NodeContext(None, None, "h1"), str(old))
    assert found == [
        "the disk leases on h1",
        f"the running VM uefi ({old}/v) on h1",
        "the mount /bound on h1",
        f"cat (pid {cat.pid}) on h1",
    ]


def test_a_mount_that_was_adopted_or_left_by_version_1_0_is_never_removed(example, monkeypatch):
    def mounts(text):
        monkeypatch.setattr(on_node.pacemaker, "require_cib", lambda _: text)
        return on_node.mounts(NodeContext(None, None, "h1"), ["fs-vmstore"])

    text = merge.edit(document.EMPTY, build(load(example("lab")), "sbd"))[0]
    assert mounts(text) == {"fs-vmstore-clone": "/srv/vmstore"}
    assert not mounts(text.replace('provider="kvmha"', 'provider="heartbeat"'))

"""Disk leases under a real libvirtd and virtlockd, with the settings that kvmha writes."""

from __future__ import annotations

from contextlib import contextmanager
from pathlib import Path

import pytest

from kvmha.core.errors import KvmhaError
from kvmha.core.runner import Runner
from kvmha.stack.pillar import load
from kvmha.stack.vms.libvirt import desired, virtlockd
from kvmha.stack.vms.libvirt.blocks import Blocks
from tests.support.real.libvirtd import QEMU_CONF, private

# virtlockd ends with libvirtd, which replaces this shell.
VIRTLOCKD = """
cp "$1/qemu-lockd.conf" /etc/libvirt/
setpriv --pdeathsig KILL virtlockd -p "$1/virtlockd.pid" &
timeout 120 sh -c 'until [ -S /run/libvirt/virtlockd-sock ]; do sleep 0.1; done'
"""


@contextmanager
def with_leases(folder: Path, qemu_conf: str):
    """Yield the URI of a private libvirtd, whose virtlockd kvmha takes for that of its host."""
    first = f'mkdir "$1/run"; mount --bind "$1/run" /run/libvirt{VIRTLOCKD}'
    with pytest.MonkeyPatch.context() as patch, private(folder, qemu_conf, first) as uri:
        patch.setattr(virtlockd, "RUN", folder / "run")
        yield uri


def domain(name: str, *disks: Path, flag: str = "") -> str:
    devices = ""
    for letter, disk in zip("ab", disks, strict=False):
        disk.write_bytes(bytes(1024**2))
        devices += (
            f'<disk type="file"><driver name="qemu" type="raw"/><source file="{disk}"/>'
            f'<target dev="vd{letter}" bus="virtio"/>{flag}</disk>'
        )
    return (
        f'<domain type="qemu"><name>{name}</name><memory unit="MiB">16</memory>'
        f"<os><type>hvm</type></os><devices>{devices}</devices></domain>"
    )


@pytest.fixture(scope="module", params=["in a lockspace", "on the disks"])
def blocks(request, example, changed, tmp_path_factory):
    folder = tmp_path_factory.mktemp("l")
    changes = {"libvirt": {"locking": "virtlockd"}, "storage.filesystems[0].mount": str(folder)}
    spec, bare = load(changed(example("lab"), changes)), desired.Observed()
    ours = desired.desired_lockd_conf(spec, bare)
    (folder / "qemu-lockd.conf").write_text(ours if request.param == "in a lockspace" else "")
    with with_leases(folder, QEMU_CONF + desired.desired_qemu_conf(spec, bare)) as uri:
        yield Blocks(Runner(), uri)


def test_a_guest_runs_on_after_its_disk_has_moved_and_holds_the_new_lease(blocks, tmp_path):
    blocks.run("create", "/dev/stdin", xml=domain("moved", tmp_path / "first", tmp_path / "old"))
    blocks.mirror("moved", "vdb", str(tmp_path / "new"), print)
    virtlockd.release("moved", str(tmp_path / "new"))
    blocks.pivot("moved", "vdb")
    assert blocks.is_paused("moved")
    assert str(tmp_path / "new") in blocks.end_mirror("moved", "vdb").xpath("//disk/source/@file")
    blocks.resume("moved")
    (tmp_path / "new").unlink()  # so that QEMU's own lock does not object
    with pytest.raises(KvmhaError, match=r"Lockspace resource .* is locked"):
        blocks.run("create", "/dev/stdin", xml=domain("second", tmp_path / "new"))


def test_a_move_that_is_killed_in_its_pause_can_be_repeated(blocks, tmp_path):
    blocks.run("create", "/dev/stdin", xml=domain("killed", tmp_path / "old"))
    for _ in range(2):
        blocks.mirror("killed", "vda", str(tmp_path / "new"), print)
        virtlockd.release("killed", str(tmp_path / "new"))
        blocks.run("suspend", "killed")
        used = blocks.end_mirror("killed", "vda").xpath("//disk/source/@file")
        blocks.resume("killed")
        assert used == [str(tmp_path / "old")] and not blocks.is_paused("killed")
        (tmp_path / "new").unlink()


@pytest.mark.parametrize("flag", ["readonly", "shareable"])
def test_guests_still_share_disks_that_are_meant_for_it(flag, blocks, tmp_path):
    for name in (f"{flag}1", f"{flag}2"):
        blocks.run("create", "/dev/stdin", xml=domain(name, tmp_path / "disk", flag=f"<{flag}/>"))
    assert {f"{flag}1", f"{flag}2"} <= set(blocks.listed())

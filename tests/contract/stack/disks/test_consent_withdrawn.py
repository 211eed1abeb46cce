"""A run that may destroy a disk is killed; without its consent the next one destroys nothing."""

from __future__ import annotations

import subprocess
from pathlib import Path

import pytest

from kvmha.core.errors import KvmhaError, Refused
from kvmha.core.plan import Disruption
from kvmha.core.runner import Runner
from kvmha.stack.disks import blockdev, disk_io, stack
from kvmha.stack.disks.identity import number
from kvmha.stack.fencing import sbd
from kvmha.stack.pillar import load
from kvmha.stack.storage.local import local
from kvmha.stack.vms.files import images, vm_disks
from tests.support.real import disks

MIB = disks.MIB
PARTS = ((1, 100), (101, 120))  # begin and size in MiB


class Killed(BaseException):
    """Stands for the end of a run: nobody catches it."""


@pytest.fixture
def device(tmp_path):
    """Yield a disk with two partitions, which this kernel knows, and an ext4 on each."""
    with disks.loop(disks.sparse(tmp_path / "disk", 256 * MIB)) as path:
        disks.mbr(path, *PARTS)
        real = str(Path(path).resolve())
        disks.run("partx", "--add", real)
        for number_, _ in enumerate(PARTS, 1):
            disks.run("mkfs.ext4", "-q", f"{real}p{number_}")
        yield path
        if stack.partitions(number(path)):
            disks.run("partx", "--delete", real)


@pytest.fixture(params=["filesystem", "sbd", "vm"])
def use(request, example, changed, device, tmp_path):
    """Return a function that has the disk written for one of the uses there are."""
    store, image = tmp_path / "vmstore", tmp_path / "image.raw"
    image.write_bytes(b"a new system" * 1024 * 1024)
    changes = {
        "filesystem": {"type": "ext4", "device": device},
        "sbd": {"mount": str(store)},
        "vm": {"mount": str(store)},
    }[request.param]
    changes = {f"storage.filesystems[0].{key}": value for key, value in changes.items()}
    if request.param == "sbd":
        changes["fencing.sbd.devices"] = [device]
    if request.param == "vm":
        (store / "web1").mkdir(parents=True)
        changes["vms[0].disks"] = [{"device": device, "size": "256MiB", "source": str(image)}]

    def apply(*consent):
        spec = load(changed(example("lab"), changes | {"consent": {"overwrite": [*consent]}}))
        vm = spec.vms[0]
        if request.param == "filesystem":
            return local.apply(Runner(), spec, "vmstore")
        if request.param == "sbd":
            return sbd.apply_devices(Runner(), spec)
        return vm_disks.make_block(
            Runner(), spec, vm, vm.disks[0], source=str(image), on_progress=lambda _: None
        )

    apply.kind = request.param
    return apply


def consent_to(use):
    with pytest.raises(Refused) as refused:
        use()
    return disks.consent(refused.value)


def dying(real, calls):
    """Return ``real``, which ends the run after some ``calls``."""
    count = iter(range(10_000))

    def call(*words, **more):
        if next(count) >= calls:
            raise Killed
        return real(*words, **more)

    return call


@pytest.mark.parametrize("writes", [0, 1, 40])
def test_what_is_saved_on_a_partition_after_a_wipe_cut_short_stays(
    use, device, tmp_path, monkeypatch, writes
):
    entries = consent_to(use)
    with monkeypatch.context() as patch, pytest.raises(Killed):
        patch.setattr(disk_io, "write", dying(disk_io.write, writes))
        use(*entries)
    assert not stack.partitions(number(device)), "somebody could mount what is being destroyed"
    begin, size = PARTS[0]
    area = ["--offset", str(begin * MIB), "--sizelimit", str(size * MIB)]
    partition = disks.run("losetup", "--find", "--show", *area, device).strip()
    (tmp_path / "mnt").mkdir()
    try:
        disks.run("mount", partition, str(tmp_path / "mnt"))
        (tmp_path / "mnt/salaries").write_text("saved after the kill")
        disks.unmount(tmp_path / "mnt")
        disks.run("e2fsck", "-fn", partition)
        for given in ((), entries):
            with pytest.raises(Refused, match=r"consent: \{overwrite"):
                use(*given)
        disks.run("e2fsck", "-fn", partition)
    finally:
        disks.run("losetup", "--detach", partition)


@pytest.mark.slow
def test_after_the_wipe_the_same_line_is_needed_still(use, device, monkeypatch):
    """SBD writes its header at once; a filesystem or an image takes its time."""
    if use.kind == "sbd":
        pytest.skip("SBD's disk has no such time")
    entries = consent_to(use)
    place, name = {"filesystem": (Runner, "follow"), "vm": (images, "fill_device")}[use.kind]
    with monkeypatch.context() as patch, pytest.raises(Killed):
        patch.setattr(place, name, dying(None, 0))
        use(*entries)
    before = disks.digest(device)
    (entry,) = consent_to(use)
    assert entry.split()[:2] == entries[0].split()[:2]
    assert disks.digest(device) == before
    done = use(*entries)
    if use.kind == "filesystem":
        assert done.disruption is Disruption.DATA_LOSS
    use()


def test_a_disk_with_a_partition_in_use_is_refused_whatever_the_consent(
    use, device, tmp_path, monkeypatch
):
    monkeypatch.setattr(blockdev, "_LOCK_TIMEOUT", 0.3)
    entries = consent_to(use)
    partition = f"{Path(device).resolve()}p2"
    with (
        Path(partition).open("rb") as stream,
        subprocess.Popen(["sleep", "60"], stdin=stream) as user,
    ):
        with pytest.raises(KvmhaError, match=rf"open in sleep \(pid {user.pid}\)"):
            use(*entries)
        user.kill()
    with (
        disks.mounted(partition, tmp_path / "mnt", "-o", "ro,noload"),
        pytest.raises(KvmhaError, match=f"mounted at {tmp_path}/mnt"),
    ):
        use(*entries)
    disks.run("e2fsck", "-fn", partition)

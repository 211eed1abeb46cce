"""OCFS2 made by the real mkfs.ocfs2 on sparse files; killed in the middle; refused."""

from __future__ import annotations

import tempfile
from pathlib import Path

import pytest

from kvmha.core.consent import Note
from kvmha.core.errors import CommandFailed, KvmhaError, Refused
from kvmha.core.plan import Disruption
from kvmha.core.runner import Runner
from kvmha.stack.disks import blockdev
from kvmha.stack.pillar import load
from kvmha.stack.storage.ocfs2 import desired, ocfs2
from tests.support.real import disks

SIZE = 256 * disks.MIB
pytestmark = pytest.mark.usefixtures("_programs")


@pytest.fixture(scope="session")
def _programs():
    disks.needs("mkfs.ocfs2", "debugfs.ocfs2", "fsck.ocfs2", "wipefs", "strace", "mkfs.ext4")


@pytest.fixture
def disk(tmp_path):
    return disks.sparse(tmp_path / "disk", SIZE)


@pytest.fixture
def spec_for(example, changed):
    def make(disk, consent=(), cluster="alpha"):
        return load(
            changed(
                example("lab"),
                {
                    "cluster.name": cluster,
                    "storage.filesystems[0].device": disk,
                    "consent": {"overwrite": list(consent)},
                },
            )
        )

    return make


def plan(spec):
    return ocfs2.plan_format(Runner(), spec, "vmstore")


def apply(spec, expect=None, runner=None):
    return ocfs2.apply_format(runner or Runner(), spec, "vmstore", expect, prepare=lambda _: None)


def test_a_blank_disk_becomes_the_volume_of_the_cluster(disk, spec_for):
    spec = spec_for(disk)
    todo = plan(spec)
    assert todo.disruption is Disruption.NONE
    apply(spec, todo.digest)
    volume = ocfs2.inspect(Runner(), disk)
    assert (volume.label, volume.stack, volume.cluster, volume.slots) == (
        "vmstore",
        "pcmk",
        "alpha",
        4,
    )
    assert volume.entries == ("lost+found",)
    assert blockdev.read_note(disk).text == ""
    disks.check_ocfs2(disk)


def test_a_disk_of_two_gigabytes_takes_the_layout_for_images(tmp_path, spec_for):
    disk = disks.sparse(tmp_path / "big", 2 * 1024 * disks.MIB + disks.MIB)
    apply(spec_for(disk))
    assert ocfs2.inspect(Runner(), disk).whole


@pytest.mark.parametrize("beyond", [0, 1, 4 << 20])
def test_mkfs_accepts_the_command_around_16_tib(beyond, spec_for):
    size = (16 << 40) + beyond * disks.MIB
    with tempfile.TemporaryDirectory(dir="/dev/shm") as folder:  # ext4 has no file that large
        spec = spec_for(disks.sparse(Path(folder, "disk"), size))
        program, *arguments = desired.mkfs(spec, spec.storage.filesystems[0], size)
        assert "Dry run" in disks.run(program, "--dry-run", *arguments)
    assert ("block64" in " ".join(arguments)) is bool(beyond)


def test_a_disk_of_sbd_is_refused(disk, spec_for):
    with disks.loop(disk) as device:
        disks.run("sbd", "-d", device, "create")
    with pytest.raises(Refused, match="contains sbd"):
        plan(spec_for(disk))


def test_the_volume_of_another_cluster_is_refused_until_consent(disk, spec_for):
    apply(spec_for(disk, cluster="beta"))
    with pytest.raises(Refused, match="ocfs2 'vmstore'") as refused:
        plan(spec_for(disk))
    apply(spec_for(disk, consent=disks.consent(refused.value)))
    assert ocfs2.inspect(Runner(), disk).cluster == "alpha"


def writes(disk, spec):
    """Return how often mkfs.ocfs2 writes, from its start to its end."""
    command = desired.mkfs(spec, spec.storage.filesystems[0], SIZE)
    log = f"{disk}.strace"
    disks.run("strace", "-o", log, "-e", "trace=pwrite64", *command)
    with open(log) as stream:  # noqa: PTH123
        return sum(line.startswith("pwrite64") for line in stream)


@pytest.mark.slow
def test_mkfs_killed_anywhere_is_begun_again_without_consent(tmp_path, spec_for):
    counted = disks.sparse(tmp_path / "counted", SIZE)
    count = writes(counted, spec_for(counted))
    assert count > 60
    for when in [1, 2, 20, *range(30, count, count // 8), count - 1, count]:
        disk = disks.sparse(tmp_path / "disk", SIZE)
        spec = spec_for(disk)
        with pytest.raises(CommandFailed):
            apply(spec, runner=disks.DyingMkfs(when))
        todo = plan(spec)
        assert todo, f"killed before write {when} of {count}: taken for a whole volume"
        assert todo.disruption is Disruption.NONE
        apply(spec, todo.digest)
        assert not plan(spec)
        assert blockdev.read_note(disk).text == ""
    disks.check_ocfs2(disk)


def test_mkfs_killed_by_another_cluster_still_needs_consent(disk, spec_for):
    with pytest.raises(CommandFailed):
        apply(spec_for(disk, cluster="beta"), runner=disks.DyingMkfs(30))
    with pytest.raises(Refused):
        plan(spec_for(disk))


def test_a_note_that_outlived_its_mkfs_is_taken_away_and_the_volume_stays(disk, spec_for):
    spec = spec_for(disk)
    apply(spec)
    note = Note(desired.desired_filesystem(spec, spec.storage.filesystems[0]).note)
    blockdev.write_last(disk, blockdev._page(disk, note))
    uuid = ocfs2.inspect(Runner(), disk).uuid
    apply(spec)
    assert ocfs2.inspect(Runner(), disk).uuid == uuid
    assert not plan(spec)


def test_a_volume_whose_root_folder_is_destroyed_needs_consent(disk, spec_for):
    apply(spec_for(disk))
    output = disks.run("debugfs.ocfs2", "-R", "stats", disk)
    root = int(output.split("Root Blknum: ")[1].split()[0])
    disks.write(disk, root * 4096, b"\xff" * 4096)
    with pytest.raises(Refused, match=r"kvmha\.check_filesystem may repair it"):
        plan(spec_for(disk))


def test_an_unknown_filesystem_names_those_there_are(disk, spec_for):
    with pytest.raises(KvmhaError, match="vmstore"):
        ocfs2.plan_format(Runner(), spec_for(disk), "other")


def test_status_tells_what_the_disk_carries(disk, spec_for):
    assert "no OCFS2" in ocfs2.status(Runner(), spec_for(disk))["filesystems"]["vmstore"]["error"]
    apply(spec_for(disk))
    status = ocfs2.status(Runner(), spec_for(disk))["filesystems"]["vmstore"]
    assert (status["formatted"], status["mounted"], status["mounted_by"]) == (True, False, [])


def test_the_stack_is_made_ready_once(tmp_path):
    (tmp_path / "sys/fs/ocfs2").mkdir(parents=True)
    (tmp_path / "sys/fs/ocfs2/cluster_stack").write_text("o2cb\n")
    (tmp_path / "etc/default").mkdir(parents=True)
    (tmp_path / "etc/default/o2cb").write_text("# classic\nO2CB_ENABLED=true\n")
    for name in desired.MODULES:
        (tmp_path / "sys/module" / name).mkdir(parents=True)
    (tmp_path / "proc").mkdir()
    (tmp_path / "proc/modules").write_text(
        "ocfs2 1 0 - Live 0x0\nocfs2_stack_user 1 0 - Live 0x0\n"
    )
    config = "/etc/default/o2cb"
    todo = ocfs2.plan_stack(config, tmp_path)
    ocfs2.apply_stack(Runner(), config, todo.digest, tmp_path)
    assert not ocfs2.plan_stack(config, tmp_path)
    assert (tmp_path / "sys/fs/ocfs2/cluster_stack").read_text() == "pcmk\n"
    assert (tmp_path / "etc/default/o2cb").read_text() == "# classic\nO2CB_ENABLED=false\n"
    assert "ocfs2\n" in (tmp_path / desired.MODULES_FILE.lstrip("/")).read_text()

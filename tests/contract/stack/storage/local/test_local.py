"""XFS and ext4 made by the real mkfs on sparse files; killed in the middle; refused."""

from __future__ import annotations

import pytest

from kvmha.core import consent
from kvmha.core.errors import CommandFailed, KvmhaError, Refused
from kvmha.core.plan import Disruption
from kvmha.core.runner import Runner
from kvmha.stack.disks import blockdev
from kvmha.stack.pillar import load
from kvmha.stack.storage.local import desired, local
from tests.support.real import disks

SIZE = 320 * disks.MIB
pytestmark = pytest.mark.usefixtures("_programs")


@pytest.fixture(scope="session")
def _programs():
    disks.needs("mkfs.xfs", "xfs_repair", "mkfs.ext4", "e2fsck", "wipefs", "strace")


@pytest.fixture
def disk(tmp_path):
    return disks.sparse(tmp_path / "disk", SIZE)


@pytest.fixture(params=desired.KINDS)
def spec_for(request, example, changed):
    def make(disk, consent=(), name="vmstore"):
        changes = {
            "storage.filesystems[0].type": request.param,
            "storage.filesystems[0].name": name,
            "storage.filesystems[0].device": disk,
            "consent": {"overwrite": list(consent)},
        }
        return load(changed(example("lab"), changes))

    return make


def plan(spec):
    return local.plan(Runner(), spec, spec.storage.filesystems[0].name)


def apply(spec, expect=None, runner=None):
    name = spec.storage.filesystems[0].name
    return local.apply(runner or Runner(), spec, name, expect)


def test_a_blank_disk_becomes_the_filesystem(disk, spec_for):
    spec = spec_for(disk)
    kind = spec.storage.filesystems[0].type
    todo = plan(spec)
    assert todo.disruption is Disruption.NONE
    apply(spec, todo.digest)
    assert 'LABEL="vmstore"' in disks.run("blkid", "-p", disk)
    check = {"xfs": ["xfs_repair", "-n", "-f"], "ext4": ["e2fsck", "-n", "-f"]}[kind]
    disks.run(*check, disk)
    assert blockdev.read_note(disk) == consent.owner("alpha")


def test_the_filesystem_of_another_name_is_refused(disk, spec_for):
    apply(spec_for(disk, name="other"))
    with pytest.raises(Refused, match="'other'"):
        plan(spec_for(disk))


@pytest.mark.slow
@pytest.mark.parametrize("when", [1, 2, 3, 5, 8, 20, 50])
def test_mkfs_cut_short_is_begun_again_without_consent(disk, spec_for, when):
    with disks.loop(disk) as device:
        spec = spec_for(device)
        with pytest.raises(CommandFailed):
            apply(spec, runner=disks.DyingMkfs(when))
        todo = plan(spec)
        assert todo, "taken for a whole filesystem"
        assert todo.disruption is Disruption.NONE
        apply(spec, todo.digest)
        assert not plan(spec)


def test_a_disk_that_is_too_small_is_said_in_the_plan(tmp_path, spec_for):
    small = disks.sparse(tmp_path / "small", 8 * disks.MIB)
    with pytest.raises(KvmhaError, match="too small"):
        plan(spec_for(small))

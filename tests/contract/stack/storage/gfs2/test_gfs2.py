"""GFS2 made by the real mkfs.gfs2 on sparse files; killed in the middle; refused."""

from __future__ import annotations

import dataclasses

import pytest

from kvmha.core.errors import CommandFailed, KvmhaError, Refused
from kvmha.core.plan import Disruption
from kvmha.core.runner import Runner
from kvmha.stack.disks import blockdev
from kvmha.stack.host import host
from kvmha.stack.host.desired_packages import unavailable
from kvmha.stack.host.platforms import SLES_15_SP6, SLES_15_SP7
from kvmha.stack.pacemaker.cib import document, merge
from kvmha.stack.pillar import load
from kvmha.stack.resources import desired
from kvmha.stack.storage import platform
from kvmha.stack.storage.gfs2 import desired as gfs2_desired
from kvmha.stack.storage.gfs2 import gfs2
from tests.support.real import disks

SIZE = 300 * disks.MIB
pytestmark = pytest.mark.usefixtures("_programs")


@pytest.fixture(scope="session")
def _programs():
    disks.needs("mkfs.gfs2", "fsck.gfs2", "wipefs", "strace")


@pytest.fixture
def disk(tmp_path):
    return disks.sparse(tmp_path / "disk", SIZE)


@pytest.fixture
def spec_for(example, changed):
    def make(disk, consent=(), cluster="alpha", max_nodes=3):
        changes = {
            "cluster.name": cluster,
            "storage.filesystems[0].type": "gfs2",
            "storage.filesystems[0].device": disk,
            "storage.filesystems[0].max_nodes": max_nodes,
            "consent": {"overwrite": list(consent)},
        }
        return load(changed(example("lab"), changes))

    return make


def plan(spec):
    return gfs2.plan(Runner(), spec, "vmstore")


def apply(spec, expect=None, runner=None):
    return gfs2.apply(runner or Runner(), spec, "vmstore", expect)


def test_a_blank_disk_becomes_a_volume_with_a_journal_for_each_node(disk, spec_for):
    spec = spec_for(disk)
    todo = plan(spec)
    assert todo.disruption is Disruption.NONE
    apply(spec, todo.digest)
    volume = gfs2.inspect(disk)
    assert (volume.protocol, volume.table, volume.journals) == ("lock_dlm", "alpha:vmstore", 3)
    assert f'UUID="{volume.uuid}"' in disks.run("blkid", "-p", disk)
    assert blockdev.read_note(disk).text == ""
    disks.run("fsck.gfs2", "-n", disk)  # exits with other than 0 where there is an error


def test_the_volume_of_another_cluster_is_refused_until_consent(disk, spec_for):
    apply(spec_for(disk, cluster="beta"))
    with pytest.raises(Refused, match="gfs2 'beta:vmstore'") as refused:
        plan(spec_for(disk))
    apply(spec_for(disk, consent=disks.consent(refused.value)))
    assert gfs2.inspect(disk).table == "alpha:vmstore"


@pytest.mark.slow
def test_mkfs_killed_anywhere_is_begun_again_without_consent(tmp_path, spec_for):
    counted = disks.sparse(tmp_path / "counted", SIZE)
    spec = spec_for(counted)
    log = f"{counted}.strace"
    command = gfs2_desired.mkfs(spec, spec.storage.filesystems[0], SIZE)
    disks.run("strace", "-o", log, "-e", "trace=pwritev,pwrite64", *command)
    with open(log) as stream:  # noqa: PTH123
        calls = [line.partition("(")[0] for line in stream]
    writes, vectors = calls.count("pwrite64"), calls.count("pwritev")
    assert writes > 60
    assert vectors > 1  # mkfs.gfs2 3.6 makes two, 3.5 many
    last = [("pwritev", when) for when in (1, vectors - 1, vectors)]
    for call, when in [("pwrite64", 1), ("pwrite64", writes // 2), ("pwrite64", writes), *last]:
        disk = disks.sparse(tmp_path / "disk", SIZE)
        spec = spec_for(disk)
        with pytest.raises(CommandFailed):
            apply(spec, runner=disks.DyingMkfs(when, call))
        todo = plan(spec)
        assert todo, f"killed before {call} {when}: taken for a whole volume"
        assert todo.disruption is Disruption.NONE
        apply(spec, todo.digest)
        assert not plan(spec)


def test_journals_are_added_where_it_is_mounted_and_never_taken_away(disk, spec_for):
    apply(spec_for(disk))
    more = spec_for(disk, max_nodes=5)
    assert not plan(more)
    assert (
        "needs 2 more journals; they are added on a node that has it mounted" in plan(more).notes[0]
    )
    item = more.storage.filesystems[0]
    observed = dataclasses.replace(gfs2._observe(Runner(), item), mounted=True)
    todo = gfs2_desired.plan(more, item, observed)
    assert todo.text() == f"~ gfs2:{disk}:journals: 3 -> 5"
    assert gfs2_desired.jadd(item, observed.volume) == [
        "gfs2_jadd",
        "-q",
        "-j",
        "2",
        "/srv/vmstore",
    ]
    fewer = spec_for(disk, max_nodes=3)
    apply(spec_for(disk, max_nodes=5))
    assert not plan(fewer)


def test_a_disk_that_the_journals_would_fill_is_refused(disk, spec_for):
    with pytest.raises(KvmhaError, match="too small for gfs2"):
        plan(spec_for(disk, max_nodes=32))


def test_a_volume_of_another_type_names_its_state(disk, example, changed):
    spec = load(changed(example("lab"), {"storage.filesystems[0].device": disk}))
    with pytest.raises(KvmhaError, match=r"use the state ocfs2\.formatted"):
        plan(spec)


def test_a_damaged_volume_is_told_with_what_to_do(disk, spec_for):
    apply(spec_for(disk))
    master = int.from_bytes(disks.read(disk)[65536 + 56 : 65536 + 64], "big")
    disks.write(disk, master * 4096, b"\0" * 4096)
    with pytest.raises(KvmhaError, match=r"does not contain an inode.*kvmha\.check_filesystem"):
        plan(spec_for(disk))


def test_status_tells_what_the_disk_carries(disk, spec_for):
    assert "no GFS2" in gfs2.status(spec_for(disk))["vmstore"]["error"]
    apply(spec_for(disk))
    status = gfs2.status(spec_for(disk))["vmstore"]
    assert (status["formatted"], status["mounted"], status["journals"]) == (True, False, 3)


def test_sles_15_sp6_refuses_new_gfs2_and_only_notes_an_existing_one(disk, spec_for, monkeypatch):
    def refused(spec):
        return unavailable(SLES_15_SP6, spec, platform.tolerated(SLES_15_SP6, spec))

    spec = spec_for(disk)
    assert refused(spec)
    assert not platform.notes(SLES_15_SP6, spec)
    gfs2.apply(Runner(), spec, "vmstore")
    assert not refused(spec)  # on a host that is yet to join
    assert refused(spec_for(disk, cluster="other"))
    assert "only from SLES 15 SP7" in platform.notes(SLES_15_SP6, spec)[0]
    assert not platform.notes(SLES_15_SP7, spec)

    lost = spec_for("/dev/disk/by-id/scsi-lost")
    assert refused(lost)
    running = merge.edit(document.EMPTY, desired.build(lost, "external/sbd"))[0]
    monkeypatch.setattr(host, "cib", lambda: running)
    assert not refused(lost)  # on a node that has lost its SAN

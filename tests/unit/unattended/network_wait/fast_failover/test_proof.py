from __future__ import annotations

import struct

import pytest

from kvmha.core.errors import KvmhaError
from kvmha.stack.disks import disk_io, reservations
from kvmha.unattended.network_wait.fast_failover import proof
from tests.unit.unattended.network_wait.fast_failover.standin_array import Array, settings

HEADER = struct.pack(">8sBBxxI", b"SBD_SBD_", 2, 255, 512).ljust(4096, b"\0")


@pytest.fixture
def array(tmp_path, monkeypatch):
    monkeypatch.setattr(proof, "_PROVEN", tmp_path / "proven")
    monkeypatch.setattr(disk_io, "read", lambda *_: HEADER)
    return Array(tmp_path, monkeypatch)


def prove(array, data=(1, 2), sbd=(1, 2)):
    luns = [array.lun("data", *data)], [array.lun("sbd", *sbd)]
    proof.Proofs(settings()).require(*luns, is_calm=True)


def test_it_leaves_nothing_and_is_done_once(array):
    prove(array)
    unit = array.units["sbd"]
    assert (generation := unit.generation) and not unit.keys and not unit.reservation
    prove(array)
    assert (unit.generation, array.units["data"].generation) == (generation, 0)


@pytest.mark.parametrize(
    ("quirk", "cause"),
    [
        ("lax", "accepts the write of /dev/sbd.2"),
        ("strict", "refuses the write of /dev/sbd.2"),
        ("no APTPL", "rejects the command"),
    ],
)
def test_an_array_that_cannot_fence_fails_it(array, quirk, cause):
    unit = array.units["sbd"]
    unit.quirk = quirk
    with pytest.raises(KvmhaError, match=cause):
        prove(array)
    assert not unit.keys and not unit.reservation


@pytest.mark.parametrize(
    ("data", "sbd", "cause"), [((1,), (1,), "two working paths"), ((3, 4), (1, 2), "same ports")]
)
def test_it_names_what_it_lacks(array, data, sbd, cause):
    with pytest.raises(KvmhaError, match=cause):
        prove(array, data, sbd)


def test_it_waits_for_another_host_and_clears_up_after_a_dead_one(array, monkeypatch):
    reservations.register("/dev/sbd.9", settings().key(2))
    reservations.reserve("/dev/sbd.9", settings().key(2))
    with pytest.raises(proof.Postponed):
        prove(array)
    proofs, lun = proof.Proofs(settings()), array.lun("sbd", 1, 2)
    for seconds, stands in ((60.0, True), (60.0, True), (0.0, False)):
        monkeypatch.setattr(proof, "_ABANDONED", seconds)
        proofs.clear_abandoned(lun)
        assert bool(array.units["sbd"].reservation) == stands

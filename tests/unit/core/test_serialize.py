"""Records survive the way through JSON."""

from __future__ import annotations

import json
from datetime import timedelta

from kvmha.core import serialize
from kvmha.observing.facts.aspects import Link
from kvmha.observing.facts.snapshot import ObservedNode, Snapshot
from kvmha.observing.facts.timeline import Sample
from kvmha.operations.drills.record import Breach, DrillRecord, StepRecord
from kvmha.stack.corosync.quorum import Outcome, Partition
from tests.support.observed import observed

SEEN = observed(
    "ha-host1",
    answered=True,
    corosync=True,
    members=("ha-host1", "ha-host2"),
    quorate=True,
    links=(Link(0, "ha-host2", True), Link(0, "ha-host3", False)),
    dc="ha-host1",
    flags={"ha-host2": ("standby",)},
    slots={"/dev/disk/by-id/scsi-sbd": {"ha-host1": "clear"}},
    domains={"web1": "running"},
    addresses=("192.168.56.200",),
)
SNAPSHOT = Snapshot(12.5, (SEEN, ObservedNode.unseen("ha-host3")))


def test_a_record_comes_back_as_it_was():
    outcome = Outcome((Partition(("ha-host1", "ha-host2"), quorate=True),), fenced=("ha-host3",))
    step = StepRecord(
        "cut", "cut 1-3", 1.0, 2.0, SNAPSHOT, (("ha-host1", "ha-host3"),), (outcome,), "observed"
    )
    record = DrillRecord(
        id="partition3-1",
        scenario="partition3",
        proves="that",
        cluster="alpha",
        began="2026-01-01T00:00:00Z",
        seconds=3.0,
        verdict="passed",
        healed=True,
        steps=(step,),
        watched=(Sample(0.0, {"web1": "ha-host1"}, {"vip": True}),),
        breaches=(Breach("one", 1.0, "why"),),
    )
    assert (
        serialize.from_dict(DrillRecord, json.loads(json.dumps(serialize.to_dict(record))))
        == record
    )


def test_a_duration_is_milliseconds_in_plain_data():
    assert serialize.to_dict([timedelta(seconds=1.5)]) == [1500]
    assert serialize.load(timedelta | None, 1500) == timedelta(seconds=1.5)


def test_keys_of_a_later_version_are_left_out():
    assert (
        serialize.from_dict(Link, {"number": 1, "peer": "x", "connected": True, "new": 1}).number
        == 1
    )


def test_partitions_are_told_once_and_largest_first():
    other = observed("ha-host3", corosync=True, members=("ha-host3",))
    twin = observed("ha-host2", corosync=True, members=("ha-host2", "ha-host1"))
    partitions = Snapshot(0.0, (other, SEEN, twin)).partitions
    assert partitions == (
        Partition(("ha-host1", "ha-host2"), quorate=True, dc="ha-host1"),
        Partition(("ha-host3",), quorate=False),
    )


def test_a_vm_is_where_libvirt_runs_it():
    assert SNAPSHOT.hosts("web1") == ("ha-host1",)
    assert SNAPSHOT.holders("192.168.56.200") == ("ha-host1",)
    assert SNAPSHOT.node("ha-host9").answered is False

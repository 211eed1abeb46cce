"""The note for hosts in different time zones."""

from __future__ import annotations

import time
from dataclasses import replace

import pytest

from kvmha.observing.problems.checks import status
from kvmha.operations.steps import preflight
from kvmha.stack.host.host import time_zone
from kvmha.stack.pillar import load
from tests.support.observed import snapshot_from
from tests.support.seen import hosts

ZONES = {"ha-host1": "+0000", "ha-host2": "+0100/+0200", "ha-host3": "+0000"}


def test_a_zone_has_its_summer_time(monkeypatch):
    with monkeypatch.context() as patch:
        patch.setenv("TZ", "CET-1CEST,M3.5.0,M10.5.0/3")
        zone = time_zone()
    time.tzset()
    assert zone == "+0100/+0200"


@pytest.mark.parametrize(
    ("changes", "affected"),
    [
        ({}, ""),
        ({"vms[0].os": "windows"}, "the clock of web1"),
        ({"vms[0].os": "windows", "vms[0].domain": {"clock": {"offset": "utc"}}}, ""),
        ({"vms[0].domain": {"clock": {"offset": "localtime"}}}, "the clock of web1"),
        ({"vm_backups": {"directory": "/mnt/nas", "every": "1d"}}, "vm_backups.hour"),
    ],
)
def test_a_plan_notes_zones_that_matter(example, changed, facts, changes, affected):
    spec = load(changed(example("lab"), changes))
    assert "time zones" not in str(preflight.notes(spec, hosts(facts)))
    for name, zone in ZONES.items():
        facts[name]["time_zone"] = zone
    notes = [it for it in preflight.notes(spec, hosts(facts)) if "time zones" in it]
    assert len(notes) == bool(affected) and all(affected in it for it in notes)


def test_the_status_notes_them(example, changed, healthy):
    spec = load(changed(example("lab"), {"vms[0].os": "windows"}))
    snapshot = snapshot_from(spec, healthy, 30.0)
    assert "TIME_ZONES_DIFFER" not in status(spec, snapshot).note_codes
    nodes = tuple(
        replace(it, host=replace(it.host, time_zone=ZONES[it.name])) for it in snapshot.nodes
    )
    assert "TIME_ZONES_DIFFER" in status(spec, replace(snapshot, nodes=nodes)).note_codes

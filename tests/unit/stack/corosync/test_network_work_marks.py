"""Plans and the status during a wait for the network, and during announced work."""

from __future__ import annotations

from dataclasses import replace

from kvmha.observing.facts.aspects import CorosyncSettings, Settings
from kvmha.observing.facts.snapshot import ObservedNode, Snapshot
from kvmha.observing.problems.settings import unsafe
from kvmha.stack.corosync import format_cmap as corosync_cmap
from kvmha.stack.corosync.format_conf import flatten
from kvmha.stack.pillar import load

MAP = """\
totem.consensus (u32) = 360000
totem.kvmha_normal (str) = consensus=
totem.token (u32) = 1000
"""
NORMAL = CorosyncSettings(10000, 3, False, False)


def first_note(example, settings):
    nodes = tuple(
        ObservedNode(name, answered=True, settings=Settings(it))
        for name, it in {"ha-host1": settings, "ha-host2": NORMAL}.items()
    )
    return next(unsafe(load(example("lab")), Snapshot(0, nodes)))


def test_a_plan_sees_the_normal_timeouts():
    assert flatten(corosync_cmap.parse(MAP)) == {"totem.token": "1000"}


def test_the_status_names_a_host_that_lacks_the_announcement(example):
    note = first_note(example, replace(NORMAL, network_work=True, network_work_minutes=12))
    assert note.code == "NETWORK_WORK" and "for 12 min" in str(note)
    assert "not announced on ha-host2" in str(note)


def test_the_status_names_hosts_whose_pings_are_dropped(example):
    note = first_note(example, replace(NORMAL, unanswered_pings=("ha-host2",)))
    assert note.code == "PINGS_DROPPED"
    assert "ha-host1: gets no response to pings from ha-host2" in str(note)

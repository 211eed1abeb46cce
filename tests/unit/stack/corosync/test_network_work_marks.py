"""Plans and the status during announced network work."""

from __future__ import annotations

from kvmha.observing.facts.aspects import Settings
from kvmha.observing.facts.snapshot import ObservedNode, Snapshot
from kvmha.observing.problems.settings import unsafe
from kvmha.observing.readers.settings import of_corosync
from kvmha.stack.corosync import format_cmap as corosync_cmap
from kvmha.stack.corosync.format_conf import flatten
from kvmha.stack.pillar import load

MAP = """\
totem.consensus (u32) = 360000
totem.kvmha_normal (str) = consensus=
totem.token (u32) = 1000
"""


def test_a_plan_sees_the_normal_timeouts():
    assert flatten(corosync_cmap.parse(MAP)) == {"totem.token": "1000"}


def test_the_status_names_a_host_that_is_not_protected(example):
    maps = {"ha-host1": corosync_cmap.values(MAP), "ha-host2": {"totem.token": "1000"}}
    nodes = tuple(
        ObservedNode(name, answered=True, settings=Settings(of_corosync(values, {})))
        for name, values in maps.items()
    )
    note = next(unsafe(load(example("lab")), Snapshot(0, nodes)))
    assert note.code == "NETWORK_WORK"
    assert "not protected: ha-host2" in str(note)

"""Fencing when nodes come and go: two, three, and two again."""

from __future__ import annotations

import pytest

from kvmha.core.plan import Disruption
from kvmha.stack.fencing import desired_sbd as sbd
from kvmha.stack.host.format_sysconfig import parse
from kvmha.stack.pacemaker.cib import document as cib
from kvmha.stack.pacemaker.cib import merge as cib_merge
from kvmha.stack.pillar import load
from kvmha.stack.resources import desired

CONFIG = "/etc/sysconfig/sbd"
THIRD = {"name": "kvm-c", "id": 3, "links": ["192.168.10.13", "10.10.10.13"]}
BOARDS = [
    {"name": f"ipmi-{each}", "agent": "fence_ipmilan", "nodes": [f"kvm-{each}"]} for each in "ab"
]


@pytest.fixture
def counts(example, changed):
    """Return the specs of two, three, and again two nodes."""
    two = changed(example("two_node"), {"fencing.devices": BOARDS})
    three = changed(two, {"nodes[2]": THIRD})
    return [load(two), load(three), load(two)]


def test_the_cib_follows_the_number_of_nodes(counts):
    text, texts = cib.EMPTY, []
    for spec in counts:
        text, changes, _ = cib_merge.edit(text, desired.build(spec, "external/sbd", "fencing"))
        texts.append([change.text() for change in changes])
    gone = [
        "- cib:property/priority-fencing-delay (was 60s)",
        "- cib:rsc_defaults/priority (was 1)",
        "- cib:primitive/fencing-sbd/param/pcmk_delay_max (was 30s)",
        "- cib:primitive/fencing-ipmi-a/param/pcmk_delay_base (was 15s)",
    ]
    assert texts[1] == gone
    assert sorted(texts[2]) == sorted(
        line.replace("- ", "+ ", 1).replace("(was ", "= ").replace(")", "") for line in gone
    )


def test_sbds_start_follows_the_number_of_nodes(counts):
    observed = sbd.ObservedNode(None, None, None, has_module=True, has_watchdog=True, running=False)
    delays = []
    for spec in counts:
        plan = sbd.plan_node(spec, observed, CONFIG)
        changes = plan.salt_changes()
        delays.append(changes[f"sysconfig:{CONFIG}:SBD_DELAY_START"]["new"])
        assert any(f"SBD_DELAY_START {delays[-1]}s = " in note for note in plan.notes)
    assert delays == ["101", "71", "101"]  # token + consensus 11, twice the watchdog's 30, 30


def test_another_start_time_disturbs_no_running_cluster(counts):
    two, three, _ = counts
    text = "".join(f"{key}={value}\n" for key, value in sbd.settings(two).items())
    assert parse(text).get("SBD_DELAY_START") == "101"
    observed = sbd.ObservedNode(
        text, sbd.dropin(two), sbd.modules_file(two),
        has_module=True, has_watchdog=True, running=True,
    )  # fmt: skip
    plan = sbd.plan_node(three, observed, CONFIG)
    setting, file = plan.changes
    assert setting.address.endswith(":SBD_DELAY_START")
    assert file.address == f"file:{sbd.DROPIN}"
    assert plan.disruption is Disruption.NONE
    assert "takes effect when the cluster services on this node restart" in plan.notes

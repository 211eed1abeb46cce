"""The default order of fence devices, and what replaces it."""

from __future__ import annotations

from dataclasses import replace

import pytest
from lxml import etree

from kvmha.stack.pacemaker.cib import document, merge
from kvmha.stack.pillar import load
from kvmha.stack.resources import desired
from kvmha.stack.resources.fencing_order import levels, levels_of

STRIP = {"name": "strip", "agent": "fence_apc_snmp", "params": {"ip": "10.0.0.9"}}
STRIP |= {"ports": {"kvm-a": 1}}


@pytest.fixture
def pillar(example):
    pillar = example("ipmi")
    del pillar["fencing"]["levels"]
    return pillar


def deployed(text, pillar, **changes):
    secrets = dict.fromkeys(["ipmi.a", "ipmi.b", "ipmi.c"], "secret")
    wanted = desired.build(load(pillar), "fence_sbd", secrets=secrets)
    return merge.edit(text, replace(wanted, **changes))[0]


def test_sbd_comes_first_and_the_board_last(pillar):
    pillar["fencing"]["devices"].append(STRIP)
    assert levels_of(load(pillar), "kvm-a") == [("sbd",), ("strip",), ("ipmi-a",)]


def test_own_levels_win_for_their_node_alone(pillar):
    pillar["fencing"]["levels"] = [{"nodes": ["kvm-a"], "level": 3, "devices": ["ipmi-a"]}]
    assert levels_of(load(pillar), "kvm-a") == [("ipmi-a",)]
    assert levels_of(load(pillar), "kvm-b") == [("sbd",), ("ipmi-b",)]


@pytest.mark.parametrize(
    "cib",
    [
        {"fencing_levels": [{"target": "kvm-a", "index": 1, "devices": ["fencing-ipmi-a"]}]},
        {"resources": [{"id": "dump", "agent": "stonith:fence_kdump"}]},
    ],
    ids=["a level", "a device"],
)
def test_fencing_in_the_cib_section_is_left_alone(pillar, cib):
    assert levels(load(pillar | {"cib": cib})) == []


@pytest.mark.parametrize("change", [{"devices": [STRIP]}, {"sbd": {"devices": []}}])
def test_there_are_no_levels_without_a_board_or_without_disks(pillar, change):
    pillar["fencing"] |= change
    assert levels(load(pillar)) == []


def test_the_default_and_boards_first_replace_each_other_in_the_cib(pillar, example):
    boards_first = deployed(document.EMPTY, example("ipmi"))
    sbd_first = deployed(boards_first, pillar)
    path = "//fencing-level[@target='kvm-a']/@devices"
    assert etree.fromstring(sbd_first).xpath(path) == ["fencing-sbd", "fencing-ipmi-a"]
    assert deployed(sbd_first, example("ipmi")) == boards_first


def test_the_default_levels_go_with_the_sbd_disks(pillar):
    """A level that stayed would keep Pacemaker from falling back to the watchdog."""
    with_disks = deployed(document.EMPTY, pillar)
    pillar["fencing"]["sbd"]["devices"] = []
    pillar["fencing"]["levels"] = [{"nodes": ["kvm-b"], "level": 2, "devices": ["ipmi-b"]}]
    diskless = deployed(with_disks, pillar, gone=("fencing-sbd",))
    assert etree.fromstring(diskless).xpath("//fencing-level/@id") == ["fl-kvm-b-2"]


def test_the_delay_of_the_first_node_spares_one_whose_name_begins_alike(example):
    pillar = example("minimal")
    pillar["fencing"]["fast_failover"] = True
    pillar["nodes"][1]["name"] = "ha-host10"
    assert 'value="ha-host10:0s;ha-host1:30s"' in deployed(document.EMPTY, pillar)

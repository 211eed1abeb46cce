"""The parts of addresses, and changes read back from their lines."""

from __future__ import annotations

import pytest

from kvmha.core.address import Address
from kvmha.core.plan import Action, Change, Disruption
from tests.conftest import ROOT

BY_PATH = "/dev/disk/by-path/ip-10.0.0.1:3260-iscsi-iqn.2026-11.lab:san-lun-0"


@pytest.mark.parametrize(
    ("text", "parts"),
    [
        (
            "cib:primitive/db/op/monitor[9s]@on-fail",
            ("cib:primitive", "db", "op/monitor[9s]@on-fail"),
        ),
        ("cib:primitive/db@type", ("cib:primitive", "db", "@type")),
        ("cib:switch", ("cib:switch", "", "")),
        ("corosync.conf:totem.token", ("corosync.conf", "", "totem.token")),
        ("corosync.conf:nodelist.node[a.b].name", ("corosync.conf:nodelist.node", "a.b", "name")),
        ("domain:web1@mode", ("domain", "web1", "@mode")),
        ("domain:live:interface[52:54:00]", ("domain", "live", "interface[52:54:00]")),
        ("domain:web1:live:disk[vdb]", ("domain:live", "web1", "disk[vdb]")),
        (f"sbd:{BY_PATH}:header", ("sbd", BY_PATH, "header")),
        (f"ocfs2:{BY_PATH}", ("ocfs2", BY_PATH, "")),
        ("cluster:a.example.com.restart", ("cluster", "a.example.com", "restart")),
        ("master:ssh[ha-host1]", ("master:ssh", "ha-host1", "")),
        ("master:/etc/salt/authkey", ("master", "/etc/salt/authkey", "")),
        ("sysconfig:/etc/default/sbd:OPTS", ("sysconfig", "/etc/default/sbd", "OPTS")),
        ("lv:vg/data", ("lv", "vg/data", "")),
    ],
)
def test_an_address_has_a_kind_a_name_and_a_key(text, parts):
    assert Address.parse(text) == parts


@pytest.mark.parametrize(
    "change",
    [
        Change(Action.CREATE, "domain:a:disk[vdb]", None, "/dev/vg/a, optional"),
        Change(
            Action.DELETE, "domain:a:live:disk[vdb]", BY_PATH, None, Disruption.RESOURCE_RESTART
        ),
        Change(Action.UPDATE, "domain:a:disk[vdb].source@dev", BY_PATH, "/dev/a (b)"),
        Change(Action.RUN, "failover:a", None, "fence: a = b"),
    ],
)
def test_a_change_is_read_back_from_its_line(change):
    assert Change.from_text(change.text()) == change


def test_so_is_each_line_of_the_cases_of_domains():
    texts = (path.read_text() for path in ROOT.glob("tests/cases/domain/*/plan.txt"))
    lines = [line for text in texts for line in text.splitlines() if line[2:9] == "domain:"]
    assert len(lines) > 20
    assert [Change.from_text(line).text() for line in lines] == lines

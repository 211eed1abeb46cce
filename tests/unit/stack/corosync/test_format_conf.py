"""corosync.conf: parse and render."""

from __future__ import annotations

import pytest

from kvmha.core.errors import InvalidInput
from kvmha.stack.corosync import format_conf as corosync_conf
from tests.conftest import ROOT


def test_repeated_sections_and_comments_survive_a_round_trip():
    text = (
        "# mine\n"
        "totem {\n    interface {\n        linknumber: 0\n    }\n"
        "    interface {\n        linknumber: 1\n    }\n}\n"
        "future {\n    shape: of\n    things {\n        to: come\n    }\n}\n"
    )
    assert corosync_conf.render(corosync_conf.parse(text)) == text


def test_every_value_has_an_address():
    text = (ROOT / "tests/cases/corosync/foreign_keys_stay/observed.conf").read_text()
    flat = corosync_conf.flatten(corosync_conf.parse(text))
    assert flat["nodelist.node[ha-host2].ring0_addr"] == "192.168.56.102"
    assert flat["totem.interface[1].knet_link_priority"] == "1"
    assert flat["logging.logger_subsys[TOTEM].debug"] == "on"
    assert len(flat) == sum(":" in line for line in text.splitlines())


def test_the_last_of_repeated_keys_counts_as_in_corosync():
    section = corosync_conf.parse("totem {\ntoken: 1000\ntoken: 2000\n}\n").section("totem")
    assert section.get("token") == "2000"
    section.set("token", "3000")
    assert corosync_conf.render(section) == "token: 3000\n"


def test_all_mistakes_are_told_with_their_lines():
    with pytest.raises(InvalidInput) as caught:
        corosync_conf.parse("totem {\n  nonsense\n}\n}\nquorum {\n")
    places = [problem.place for problem in caught.value.problems]
    assert places == ["corosync.conf:2", "corosync.conf:4", "corosync.conf"]

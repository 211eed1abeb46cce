"""The anonymous page has no name of the site, whoever has listed it."""

from __future__ import annotations

import pytest

from kvmha.operations.acceptance import page
from kvmha.operations.acceptance.anonymous import Disguise
from kvmha.operations.acceptance.record import AcceptanceRecord, Audit, Denial, Result
from kvmha.stack.pillar import load


@pytest.fixture(name="disguise")
def disguise_of_the_lab(example):
    return Disguise.of(load(example("lab")), example("lab"), ["payroll"], ["gandalf", "vip-shop"])


@pytest.mark.parametrize(
    "name",
    [
        *("ha-host2", "HA-HOST2", "ha-host2.corp.example", "alpha", "Alpha", "vm-web1_start_0"),
        *("payroll", "gandalf", "shop", "vmstore", "/srv/vmstore/x", "mpatha1", "nas:/export"),
        *("10.9.8.7", "10.9.8.7:623", "fe80::1%eth0", "52:54:00:aa:bb:cc", "root@bmc"),
        *("3600140512345678", "0x5000c500a1b2c3d4", "iqn.2020-01.org.example:x", "münchen"),
    ],
)
def test_an_error_keeps_only_its_plain_words(disguise, name):
    text = disguise.error(f"Cannot reach {name}: no route (for '{name}', 3 times)")
    assert name not in text
    assert text.startswith("Cannot reach ")
    assert text.endswith(" 3 times)")
    assert not any(part in text for part in ("corp", "example", "export", "eth0", "623", "bmc"))


def test_each_field_of_the_page_is_disguised(disguise):
    text = "ha-host1 web1 payroll alpha 192.168.56.101"
    record = AcceptanceRecord(
        "alpha",
        "",
        "1.2.0",
        0.0,
        (Result("x", text, "failed", text, text, downtimes={text: 1.0}),),
        versions={"kernel": text},
        audits={"ha-host1": Audit("enforcing", (Denial("web1_t", "alpha_t", "file", "read"),))},
    )
    assert page.html(record).count(text) == 6
    anonymous = page.html(disguise.record(record))
    assert [name for name in text.split() if name in anonymous] == []

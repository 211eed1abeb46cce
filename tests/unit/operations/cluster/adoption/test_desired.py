"""The pillar of an adopted cluster leaves its corosync.conf as it is, whoever wrote that."""

from __future__ import annotations

import re
from dataclasses import replace

import pytest

from kvmha.core.errors import Refused
from kvmha.core.serialize import from_dict
from kvmha.operations.cluster.adoption import desired as adoption
from kvmha.stack.corosync import desired, diff, export, format_conf, validate_version
from kvmha.stack.pillar import load
from tests.conftest import ROOT


def found(case: str, version: int):
    text = (ROOT / "tests/cases/corosync_export" / case / "corosync.conf").read_text()
    conf = export.export(format_conf.parse(text))["corosync"]
    names = {str(n["nodeid"]): n.get("name", f"host{n['nodeid']}") for n in conf["nodelist"]}
    rings = enumerate(re.findall(r"ring\d_addr:\s*(\S+)", text), 1)
    defaults = desired.implied(format_conf.parse(text), is_old=version == 2)
    common = {
        "names": names,
        "addresses": {
            ring: ring if re.match(r"\d|.*:", ring) else f"10.9.9.{n}" for n, ring in rings
        },
        "corosync": conf,
        "defaults": defaults | {"token": f"{defaults['token']}ms"},
        "key": "",
        "sbd": {"devices": ["/dev/disk/by-id/scsi-sbd"]},
        "cib": {},
    }
    return format_conf.parse(text), {
        name: from_dict(adoption.Found, common | {"name": name}) for name in names.values()
    }


@pytest.mark.parametrize(
    ("case", "version"),
    [
        ("pcs_knet", 3),
        ("proxmox", 3),
        ("sle16_crm_knet", 3),
        ("rhel7_pcs", 2),
        ("sle12_crm_udpu", 2),
    ],
)
def test_nothing_changes_until_the_pillar_is_edited(case, version):
    written, nodes = found(case, version)
    pillar = adoption.document(nodes)

    def changes() -> list[str]:
        wanted = desired.build(validate_version.fitted(load(pillar), version), written)
        return [change.address for change in diff.diff(written, wanted, running=True)]

    assert changes() == []
    pillar["corosync"]["token"] = "2s"
    assert changes() == ["corosync.conf:totem.token"]


def test_all_nodes_have_to_be_named_and_to_agree():
    _, nodes = found("sle16_crm_knet", 3)
    with pytest.raises(Refused, match="list the minions of all nodes"):
        adoption.document({"ha-host1": nodes["ha-host1"]})
    nodes["ha-host2"] = replace(nodes["ha-host2"], key="0badcafe")
    with pytest.raises(Refused, match="differ in authkey"):
        adoption.document(nodes)


@pytest.mark.parametrize("damage", [{"nodelist": 7}, {"nodelist": ["a"]}, {"totem": 7}])
def test_a_report_of_another_form_is_refused(damage):
    _, nodes = found("sle16_crm_knet", 3)
    damaged = {name: replace(it, corosync=it.corosync | damage) for name, it in nodes.items()}
    with pytest.raises(Refused, match="ha-host1: invalid response"):
        adoption.document(damaged)

"""The text of the report for support."""

from __future__ import annotations

from kvmha.observing.views import support
from kvmha.stack.pillar import load

MASTER = {"kvmha": "0.1.0", "Salt": "3008.3"}


def test_versions_are_told_once_and_with_the_nodes_where_they_differ():
    same = {"system": "SLES 15.7", "corosync": "2.4.6-150300.12.13.1"}
    answers = {
        "ha-host1": same | {"sbd": "1.5.2-1"},
        "ha-host2": same | {"system": "SLES 15.6"},
        "ha-host3": None,
        "ha-host4": {"error": "kvmha needs Python 3.10 or newer"},
    }
    text = support.text(0, MASTER, {"nodes": answers}, anonymous=False)
    assert text.partition("== Nodes\n")[2].splitlines() == [
        "ha-host3: no response",
        "ha-host4: kvmha needs Python 3.10 or newer",
        "system    SLES 15.7 (ha-host1); SLES 15.6 (ha-host2)",
        "corosync  2.4.6-150300.12.13.1",
        "sbd       1.5.2-1 (ha-host1); not installed (ha-host2)",
    ]


def test_a_pillar_with_mistakes_is_all_that_is_told():
    text = support.text(0, MASTER, {"problems": ["nodes: is missing"]}, anonymous=False)
    assert text.endswith("== Master\nkvmha 0.1.0, Salt 3008.3\n\n== Problems\nnodes: is missing\n")


def test_names_and_addresses_are_replaced_and_versions_and_times_stay(example, changed):
    document = changed(example("lab"), {"nodes[0].minion": "kvm1.example.com"})
    facts = support.facts(load(document), document, {})
    facts["status"] = (
        "ha-host1 (kvm1.example.com) runs vm-web1 on 192.168.56.101:5405, 10.1.2.3/24, fe80::1 and"
        " 52:54:00:aa:bb:cc since 18:00:00, kernel 6.4.0-150600.23.87.1, corosync 2.4.6,"
        " salt://a/b, scsi-lab-sbd"
    )
    text = support.text(0, MASTER, facts, anonymous=True)
    assert text.partition("== Status\n")[2] == (
        "NODE1 (NODE1) runs vm-VM1 on ADDRESS1:5405, ADDRESS/24, ADDRESS and"
        " MAC since 18:00:00, kernel 6.4.0-150600.23.87.1, corosync 2.4.6,"
        " URL, DISK1\n"
    )
    assert "name: CLUSTER" in text


def test_mail_settings_and_users_are_replaced(example, changed):
    mail = {"server": "smtp.acme.org", "sender": "alpha@acme.org", "to": ["ops@acme.org"]}
    mail |= {"user": "acme-relay", "password": "secret:smtp"}
    board = {"name": "board1", "agent": "fence_ipmilan", "nodes": ["ha-host1"]}
    board["params"] = {"ip": "bmc1.acme.org", "username": "acme-admin"}
    keys = {"notifications": {"mail": mail}, "fencing.devices": [board]}
    document = changed(example("lab"), keys)
    facts = support.facts(load(document), document, {})
    facts["status"] = "no mail to ops@acme.org: smtp.acme.org:25 is down; disk/driver@cache"
    text = support.text(0, MASTER, facts, anonymous=True)
    assert "acme" not in text
    assert text.endswith("no mail to MAIL2: SERVER1:25 is down; disk/driver@cache\n")


def test_the_pillar_has_no_passwords(example, changed):
    device = {
        "name": "board1",
        "agent": "fence_ipmilan",
        "params": {"ip": "10.0.0.1", "password": "hunter2", "options": "user=a,password=hunter2"},
        "nodes": ["ha-host1"],
    }
    document = changed(example("lab"), {"fencing.devices": [device]})
    text = support.text(0, MASTER, support.facts(load(document), document, {}), anonymous=False)
    assert "10.0.0.1" in text and "hunter2" not in text

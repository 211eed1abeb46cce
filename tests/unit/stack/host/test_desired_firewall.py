"""Which ports the nodes need of each other: tools listen there, whatever a firewall thinks."""

from __future__ import annotations

import pytest

from kvmha.stack.host import desired_firewall
from kvmha.stack.pillar import load

TWO_LINKS = {f"nodes[{n}].links": [f"10.0.0.{n}", f"fd00::{n}"] for n in (0, 1, 2)}
UDPU = {"corosync.transport": "udpu"}


@pytest.mark.parametrize(
    ("changes", "ports"),
    [
        ({}, ["5405/udp", "21064/tcp"]),
        (TWO_LINKS, ["5405/udp", "5406/udp", "21064/tcp", "21064/sctp"]),
        ({"storage.ocfs2": {"stack": "o2cb", "port": 7778}}, ["5405/udp", "7778/tcp"]),
        ({"vms[0].migrate": True}, ["5405/udp", "21064/tcp", "22/tcp", "49152-49215/tcp"]),
        (
            {
                "vms[0].migrate": True,
                "libvirt": {"migration": {"transport": "tcp", "port_min": 49200}},
            },
            ["5405/udp", "21064/tcp", "16509/tcp", "49200-49215/tcp"],
        ),
        (UDPU, ["5405/udp", "21064/tcp"]),
        (UDPU | TWO_LINKS, ["5405/udp", "21064/tcp", "21064/sctp"]),
        ({"corosync.transport": "udp"}, ["5404-5405/udp", "21064/tcp"]),
        (
            {"corosync.interfaces": [{"linknumber": 0, "knet_transport": "sctp"}]},
            ["5405/sctp", "21064/tcp"],
        ),
    ],
    ids=[
        "usual",
        "two-links",
        "o2cb",
        "moves-by-ssh",
        "moves-by-tcp",
        "udpu",
        "two-rings",
        "udp",
        "sctp",
    ],
)
def test_ports_follow_the_pillar(changes, ports, example, changed):
    assert desired_firewall.ports(load(changed(example("lab"), changes))) == ports


def test_a_plan_is_empty_for_what_firewalld_lists(example):
    spec = load(example("lab"))
    rule = 'rule family="ipv4" source address="{}" port port="{}" protocol="{}" accept'
    listed = [
        rule.format(address, number, kind)
        for port, addresses in desired_firewall.desired_services(spec).items()
        for number, _, kind in [port.partition("/")]
        for address in addresses
    ]
    assert not desired_firewall.plan(spec, desired_firewall.policy(spec), listed)
    assert desired_firewall.plan(spec, None, listed).changes[0].old is None
    lost = desired_firewall.plan(spec, desired_firewall.policy(spec), listed[1:])
    assert [change.text() for change in lost.changes] == [
        "~ firewalld:5405/udp: open for 192.168.56.102, 192.168.56.103 -> "
        "open for 192.168.56.101, 192.168.56.102, 192.168.56.103"
    ]

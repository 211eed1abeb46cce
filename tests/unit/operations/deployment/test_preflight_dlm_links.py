"""DLM over TCP with several links is refused on the nodes whose kernel cannot start it."""

from __future__ import annotations

import pytest

from kvmha.observing.readers.host import facts as host_facts
from kvmha.operations.deployment import preflight
from kvmha.stack.pillar import load
from tests.support.seen import hosts


@pytest.mark.parametrize(
    ("protocol", "running", "sctp", "is_refused"),
    [
        ("tcp", "", True, True),
        ("tcp", "sctp", True, True),
        ("auto", "tcp", True, True),  # a second link, or a new node, for a cluster that uses TCP
        ("auto", "", False, True),
        ("auto", "", True, False),
        ("auto", "sctp", True, False),
        ("sctp", "tcp", True, False),  # the cure
    ],
)
def test_tcp_needs_a_kernel_that_can(protocol, running, sctp, is_refused, example):
    pillar = example("three_node")
    spec = load(pillar | {"storage": pillar["storage"] | {"dlm_protocol": protocol}})
    common = host_facts(spec) | {"version": "", "corosync": 3, "sctp": sctp}
    facts = {
        "ha-host1": common | {"locks_over": running, "tcp_over_links": True},
        "ha-host2": common | {"locks_over": "", "tcp_over_links": False},
    }
    lines = [str(problem) for problem in preflight.check(spec, hosts(facts), window=0)]
    refused = [line.partition(":")[0] for line in lines if "DLM over TCP" in line]
    assert refused == (["ha-host2"] if is_refused else [])

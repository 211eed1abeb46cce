"""With several links, DLM uses SCTP unless the pillar chooses TCP; every kernel must have it."""

from __future__ import annotations

import pytest

from kvmha.observing.readers.host import facts as host_facts
from kvmha.operations.steps import preflight
from kvmha.stack.pillar import load
from tests.support.seen import hosts

ONE_LINK = "storage.dlm_protocol: DLM uses TCP"


@pytest.mark.parametrize(
    ("protocol", "running", "lacks", "refusal"),
    [
        ("auto", "tcp", "", ONE_LINK),  # a second link for a cluster that began with one
        ("sctp", "tcp", "tcp_over_links", ""),  # the cure
        ("tcp", "tcp", "sctp", ""),  # the user's choice
        ("tcp", "", "sctp", ""),
        ("tcp", "", "tcp_over_links", "ha-host1: DLM over TCP"),
        ("tcp", "sctp", "tcp_over_links", "ha-host1: DLM over TCP"),
        ("auto", "", "sctp", "ha-host1: the kernel has no SCTP"),
        ("auto", "sctp", "sctp", "ha-host1: the kernel has no SCTP"),
        ("sctp", "tcp", "sctp", "ha-host1: the kernel has no SCTP"),
        ("auto", "", "tcp_over_links", ""),
        ("auto", "sctp", "tcp_over_links", ""),
    ],
)
def test_several_links_need_sctp_or_a_choice(protocol, running, lacks, refusal, example):
    pillar = example("three_node")
    spec = load(pillar | {"storage": pillar["storage"] | {"dlm_protocol": protocol}})
    common = host_facts(spec) | {"version": "", "corosync": 3, "sctp": True}
    facts = {
        "ha-host1": common | {"locks_over": ""} | ({lacks: False} if lacks else {}),
        "ha-host2": common | {"locks_over": running},
    }
    lines = [str(problem) for problem in preflight.check(spec, hosts(facts), window=0)]
    found = [line[: len(refusal) or None] for line in lines if "DLM" in line]
    assert found == ([refusal] if refusal else [])

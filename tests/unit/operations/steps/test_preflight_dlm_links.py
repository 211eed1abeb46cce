"""With several links, DLM uses SCTP unless the pillar chooses TCP; every kernel must have it."""

from __future__ import annotations

from contextlib import nullcontext

import pytest

from kvmha.core.errors import Refused
from kvmha.core.plan import Change, Plan
from kvmha.observing.readers.host import facts as host_facts
from kvmha.operations.steps import preflight
from kvmha.stack.corosync import corosync
from kvmha.stack.handlers import StepContext
from kvmha.stack.handlers.corosync import Conf
from kvmha.stack.host import kernel
from kvmha.stack.node_calls import Minion
from kvmha.stack.pillar import load
from kvmha.stack.storage import lockspaces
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


@pytest.mark.parametrize(
    ("protocol", "running", "has_sctp", "refusal"),
    [
        ("auto", "tcp", True, ONE_LINK),
        ("auto", "", False, "the kernel has no SCTP"),
        ("auto", "", True, ""),
        ("tcp", "tcp", False, ""),
    ],
)
def test_a_highstate_refuses_the_same(
    protocol, running, has_sctp, refusal, *, example, monkeypatch
):
    pillar = example("three_node")
    pillar["storage"]["dlm_protocol"] = protocol
    link = Plan((Change.between("corosync.conf:nodelist.node[ha-host1].ring1_addr", None, "a"),))
    monkeypatch.setattr(corosync, "plan_conf", lambda *_, **__: link)
    monkeypatch.setattr(corosync, "fitted", lambda _, spec, __: spec)
    monkeypatch.setattr(lockspaces, "locks_over", lambda: running)
    monkeypatch.setattr(kernel, "supports_sctp", lambda: has_sctp)
    conf = Conf(StepContext(Minion(opts={"id": load(pillar).nodes[0].minion_id}), pillar))
    with pytest.raises(Refused, match=refusal) if refusal else nullcontext():
        assert conf.plan() == link

"""Timing a failover, and what its proof is good for."""

from __future__ import annotations

import itertools
import threading
from dataclasses import replace

import pytest

from kvmha.core.converge import converge
from kvmha.core.errors import CommandFailed, TimedOut
from kvmha.core.plan import Action, Change, Disruption, Plan
from kvmha.core.serialize import from_dict, to_dict
from kvmha.operations.deployment.failover import measure
from kvmha.operations.plans.report import of_run, text
from kvmha.stack.history.failover_result import (
    FailoverResult,
    doubts,
    fingerprint,
    impact,
    parts,
    without_defaults,
)
from kvmha.stack.pillar import load


def test_parts_are_timed_while_fencing_is_under_way():
    lost = threading.Event()
    hosts = iter([["ha-host2"], [], ["ha-host3"]])
    times = measure(
        fence=lost.set,
        is_lost=lost.is_set,
        hosts_now=lambda: next(hosts),
        node="ha-host2",
        timeout=120,
        interval=0.01,
    )
    assert times.host == "ha-host3"


def test_the_parts_add_up_to_the_whole_as_they_are_shown():
    clock = iter([100.0, 124.6, 133.4, 146.8])
    times = measure(
        fence=lambda: None,
        is_lost=lambda: True,
        hosts_now=lambda: ["ha-host3"],
        node="ha-host2",
        timeout=120,
        clock=lambda: next(clock),
    )
    sentence = FailoverResult(fenced="ha-host2", **vars(times)).text()
    assert "after 47 s (detection 25, fencing 8, start 14)" in sentence


def test_fencing_that_fails_is_told_in_its_own_words():
    def fence():
        raise CommandFailed(["stonith_admin"], 1, "No such device")

    with pytest.raises(CommandFailed, match="No such device"):
        measure(
            fence=fence,
            is_lost=lambda: False,
            hosts_now=lambda: ["ha-host2"],
            node="ha-host2",
            timeout=120,
            interval=0.01,
        )


def test_vm_that_stays_away_reaches_the_deadline():
    with pytest.raises(TimedOut, match="started on ha-host2"):
        measure(
            fence=lambda: 1.0,
            is_lost=lambda: True,
            hosts_now=lambda: ["ha-host2"],
            node="ha-host2",
            timeout=0.05,
            interval=0.01,
        )


def test_proof_survives_its_file():
    proof = FailoverResult("ha-host1", "ha-host2", 62.0, 10.0, 21.0, 31.0, "abc")
    assert from_dict(FailoverResult, to_dict(proof)) == proof


def test_proof_holds_until_what_a_failover_depends_on_changes(example, changed):
    before = load(example("lab"))
    other = load(changed(example("lab"), {"validate.failover": False}))
    grown = load(changed(example("lab"), {"vms[0].memory": "64MiB"}))
    assert fingerprint(before) == fingerprint(other)
    assert fingerprint(before) == fingerprint(grown), "an edit of a VM must not fence a host"
    slower = load(changed(example("lab"), {"corosync.token": "12s"}))
    assert fingerprint(before) != fingerprint(slower)


def proven(document) -> dict:
    """Return the proof that a failover of the cluster in ``document`` leaves."""
    spec = load(document)
    proof = FailoverResult(
        "ha-host1", "ha-host2", 62.0, 10.0, 21.0, 31.0, fingerprint(spec), "2026-12-01"
    )
    return {"web1": to_dict(replace(proof, parts=parts(spec)))}


def test_changed_pillar_makes_a_proof_old_and_says_by_what(example, changed):
    proofs = proven(example("lab"))
    assert doubts(load(example("lab")), proofs) == ()
    (line,) = doubts(load(changed(example("lab"), {"corosync.token": "12s"})), proofs)
    assert "of 2026-12-01 is out of date: corosync in the pillar changed since" in line.message
    assert "salt-run kvmha.prove_failover confirm=alpha" in line.hint


def test_keys_of_a_later_release_make_no_proof_old(example):
    node = load(example("lab")).nodes[0]
    assert set(without_defaults(node)) == {"name", "id", "links"}


def test_missing_proof_is_told_where_the_pillar_asks_for_one(example, changed):
    (line,) = doubts(load(example("lab")), {})
    assert line.message == "failover has never been tested"
    assert doubts(load(changed(example("lab"), {"validate.failover": False})), {}) == ()


def test_impact_of_a_proof_names_the_host_and_all_its_vms(example):
    spec = load(example("lab"))
    lines = impact(spec, "web1", {"web1": ["ha-host1"], "db1": ["ha-host1"], "x": ["ha-host2"]})
    assert lines[0] == "ha-host1 is fenced: it loses power and reboots"
    assert [line.partition(" is down for about ")[0] for line in lines[1:]] == ["web1", "db1"]


# --- report ------------------------------------------------------------------------------------


def run():
    """Return results as an orchestration returns them."""
    number = itertools.count()

    def result(ident, state="kvmha.x", name=None, changes=None, comment="", **more):
        module, function = state.split(".")
        tag = f"{module}_|-{ident}_|-{name or ident}_|-{function}"
        return tag, {
            "__id__": ident,
            "__run_num__": next(number),
            "name": name or ident,
            "result": True,
            "changes": changes or {},
            "comment": comment,
            "duration": 1500.0,
        } | more

    hosts = {"old": None, "new": "3 nodes"}
    node = {"x_|-a_|-a_|-y": {"__id__": "a", "result": True, "changes": {"hosts:cluster": hosts}}}
    proof = to_dict(FailoverResult("ha-host1", "ha-host2", 62.0, 10.0, 21.0, 31.0))
    return dict(
        [
            result("The pillar describes a cluster"),
            result("Stage: packages", "kvmha.stage", name="packages"),
            result("Packages", "salt.x", changes={"out": "highstate", "ret": {"ha-host1": node}}),
            result("Stage: validation", "kvmha.stage", name="validation"),
            result("It is validated", "kvmha.validated", comment="web1 runs on ha-host2"),
            result("Failover", changes={"failover:web1": {"old": "ha-host1", "new": proof}}),
        ]
    )


def test_report_tells_stages_changes_and_failover():
    record = of_run(run(), seconds=9.04)
    assert record["stages"] == [
        {"name": "packages", "seconds": 1.5},
        {"name": "validation", "seconds": 3.0},
    ]
    assert record["changed"][0] == "ha-host1: + hosts:cluster = 3 nodes"
    assert record["changed"][1].startswith("cluster: ~ failover:web1: ha-host1 -> ")
    assert record["failover"]["fencing"] == 21.0
    assert record["vms"].endswith("on ha-host2")
    assert record["result"] is True
    assert "restarted on ha-host2 after 62 s" in text(record)


def summary(*plans: Plan) -> str:
    """Return the summary of a run whose nodes have states with ``plans``."""

    def applied(plan: Plan) -> dict:
        answers = iter([plan.to_dict(), Plan().to_dict()])
        return converge(
            "a",
            plan=lambda: next(answers),
            apply=lambda _: plan.to_dict(),
            test=False,
            allow="cluster_stop",
        )

    results = run()
    nodes = results["salt_|-Packages_|-Packages_|-x"]["changes"]["ret"]
    for name in ("ha-host1", "ha-host2"):
        nodes[name] = {f"x_|-{plan.digest}": {"__id__": "a"} | applied(plan) for plan in plans}
    results.popitem()
    return text(of_run(results, seconds=1))


RESTART = Disruption.RESOURCE_RESTART
MEMORY = Change(Action.UPDATE, "domain:web1:memory", "8GiB", "16GiB", RESTART)
LATER = (
    "restart pending: the changes to web1 take effect at its next start;"
    " to restart it: salt-run kvmha.restart_vm web1 confirm=web1"
)


def test_summary_tells_what_waits_for_the_next_start_of_a_vm():
    assert summary(Plan((MEMORY,), pending=("web1",))).count(LATER) == 1


def test_a_vm_that_the_cluster_restarted_waits_for_nothing():
    resource = Change(Action.UPDATE, "cib:primitive/vm-web1", 1, 2, RESTART, ("web1",))
    plans = Plan((MEMORY,), pending=("web1",)), Plan((resource,))
    assert "next starts" not in summary(*plans)


def test_report_of_a_failure_names_the_node_and_its_words():
    results = run()
    tag = next(tag for tag in results if "Packages" in tag)
    results[tag]["result"] = False
    node = results[tag]["changes"]["ret"]["ha-host1"]
    node["x_|-a_|-a_|-y"] |= {"result": False, "comment": "no such package"}
    record = of_run(results, seconds=1)
    assert record["result"] is False
    assert record["failures"] == ["ha-host1: a: no such package"]
    assert "FAILED  ha-host1: a: no such package" in text(record)


def test_report_of_what_could_not_be_compiled_holds_salts_words():
    record = of_run(["Rendering SLS failed"], seconds=1)
    assert record["result"] is False
    assert record["failures"] == ["Rendering SLS failed"]

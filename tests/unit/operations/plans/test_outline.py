"""One line for each thing, in the plan and in the summary. Cases: tests/cases/outline

``changes.txt`` is what ``kvmha.plan details=True`` lists, ``outline.txt`` what it lists by default.
"""

from __future__ import annotations

import re
from dataclasses import replace

import pytest

from kvmha.core.allowance import Allowance
from kvmha.core.plan import Action, Change, Disruption, Plan
from kvmha.jobs.salt_adapter import node_states
from kvmha.operations.plans import cluster_plan, outline, preview, report
from kvmha.operations.plans.cluster_plan import CLUSTER, Line, Part
from kvmha.stack.corosync import desired as corosync
from kvmha.stack.corosync.diff import diff
from kvmha.stack.pillar import load
from tests.conftest import ROOT

FOLDER = ROOT / "tests/cases/outline"
CASES = sorted(path.name for path in FOLDER.iterdir())
NAMES = ["ha-host1", "ha-host2", "ha-host3"]
FORMS = {
    Action.CREATE: r"\+ (?P<address>\S+) = (?P<new>.*)",
    Action.DELETE: r"- (?P<address>\S+) \(was (?P<old>.*)\)",
    Action.UPDATE: r"~ (?P<address>\S+): (?P<old>.*) -> (?P<new>.*)",
    Action.RUN: r"! (?P<address>\S+): (?P<new>.*)",
}


def read(case: str) -> list[Line]:
    lines = []
    for row in (FOLDER / case / "changes.txt").read_text().splitlines():
        who, text, impact = re.fullmatch(r"(.*?): (.*?)(?:  \[(\w+)\])?", row).groups("none")
        for action, form in FORMS.items():
            if found := re.fullmatch(form, text):
                change = Change(action, **found.groupdict(), disruption=Disruption[impact.upper()])
                lines.append(Line(tuple(NAMES) if who == "all nodes" else (who,), change))
        assert lines[-1].text(NAMES) == row
    return lines


def planned(*parts: Part, nodes=NAMES, **more) -> dict:
    return preview.of_plan(cluster_plan.joined(parts, Allowance()), nodes, **more)


def parts_of(case: str) -> list[Part]:
    return [Part(dict.fromkeys(line.who, Plan((line.change,)))) for line in read(case)]


@pytest.mark.parametrize("case", CASES)
def test_outline_of_case(case):
    lines = outline.lines(read(case), NAMES, {"uefi1": "ha-host3"})
    assert lines == (FOLDER / case / "outline.txt").read_text().splitlines()


@pytest.mark.parametrize("impact", list(Disruption)[2:])
def test_whatever_interrupts_or_destroys_has_a_line_of_its_own(impact):
    lines = read("new_cluster")[:-1]  # the last is the failover test
    for place, line in enumerate(lines):
        harmful = replace(line, change=replace(line.change, disruption=impact))
        shown = outline.lines([*lines[:place], harmful, *lines[place + 1 :]], NAMES, {})
        (own,) = (text for text in shown if text.endswith(f"[{impact.pillar_name}]"))
        assert str(line.change.new) in own


def test_details_list_every_change_and_the_data_has_both():
    data = planned(*parts_of("new_cluster"))
    assert len(data["changed"]) == data["changes"] == 66
    assert all(line in preview.text(data, details=True) for line in data["changed"])
    assert "cib:" not in preview.text(data) and "66 changes would be made" in preview.text(data)


def test_fencing_levels_are_a_part_of_a_new_cluster_only():
    new = "target=ha-host1 index=1 devices=fencing-sbd"
    level = Line((CLUSTER,), Change(Action.CREATE, "cib:fencing-level/fl-ha-host1-1", None, new))
    others = read("new_cluster")
    assert outline.lines([*others, level], NAMES, {}) == outline.lines(others, NAMES, {})
    assert outline.lines([level], NAMES, {}) == [level.text(NAMES)]


def test_a_new_vm_is_told_once_with_its_host():
    start = Part({CLUSTER: Plan(placement={"vm-uefi1": ((), ("ha-host3",))})})
    data = planned(*parts_of("new_vm_and_more_devices"), start)
    for details in (False, True):
        assert preview.text(data, details=details).count("starts on ha-host3") == 1


@pytest.fixture
def confs(example, changed):
    """Return corosync.conf for three nodes, and for four."""
    fourth = {"name": "ha-host4", "id": 4, "links": ["192.168.56.104"]}
    three = corosync.build(load(example("lab")))
    return three, corosync.build(load(changed(example("lab"), {"nodes[3]": fourth})), three)


def test_a_host_that_joins_is_one_line(confs):
    three, four = confs
    trust = Change(Action.UPDATE, "tls:trusted", "ha-host2 d4", "ha-host2 d4, ha-host4 9c")
    members = dict.fromkeys(NAMES, Plan((*diff(three, four, running=True), trust)))
    part = Part(members | {"ha-host4": Plan(diff(None, four, running=False))})
    lines = planned(part, nodes=[*NAMES, "ha-host4"])["outline"]["changed"]
    assert lines == ["host ha-host4: set up, and added to the cluster  [reload]"]


def test_a_host_that_leaves_is_one_line_with_its_impact(confs):
    three, four = confs
    stop = Disruption.CLUSTER_STOP
    leave = Change(Action.RUN, "cluster:ha-host4.leave", None, "stop", stop, ("ha-host4",))
    forget = Change(Action.DELETE, "cib:node/ha-host4", "4")
    trust = Change(Action.UPDATE, "tls:trusted", "ha-host2 d4, ha-host4 9c", "ha-host2 d4")
    members = dict.fromkeys(NAMES, Plan((*diff(four, three, running=True), trust)))
    data = planned(Part({CLUSTER: Plan((leave, forget))}), Part(members))
    line = "host ha-host4: removed from the cluster  [cluster_stop]"
    assert data["outline"]["changed"] == data["outline"]["refused"] == [line]


def state(number: int, name: str, function: str = "kvmha.x", **more) -> dict:
    module, _, verb = function.partition(".")
    result = {"__id__": name, "name": name, "__run_num__": number, "result": True, "changes": {}}
    return {f"{module}_|-{name}_|-{name}_|-{verb}": result | {"comment": ""} | more}


@pytest.mark.parametrize("case", CASES)
def test_the_summary_has_the_lines_of_the_plan(case, example, changed):
    minions = {name: f"{name}.example.org" for name in NAMES}
    ids = {f"nodes[{place}].minion": minion for place, minion in enumerate(minions.values())}
    data = planned(*parts_of(case))
    facts = preview.for_report(data, load(changed(example("lab"), ids)))
    results = state(0, "planned", for_report=facts)
    for number, line in enumerate(read(case), 1):
        plan = Plan((line.change,))
        done = {"result": True, "changes": plan.salt_changes(), "plan": plan.to_dict()}
        if line.who != ("master",):
            targets = [minions.get(who, minions["ha-host2"]) for who in line.who]
            done = node_states.joined(
                targets, "x", {name: {"ret": {"a": done}} for name in targets}
            )
        results |= state(number, f"step {number}", **done)
    summary = report.of_run(results, seconds=1)
    assert summary["changes"] == data["changes"]
    assert summary["outline"]["changed"] == data["outline"]["changed"]
    everybody = ", ".join(NAMES)
    assert summary["changed"] == [line.replace("all nodes", everybody) for line in data["changed"]]


def test_the_summary_leaves_out_idle_stages_and_the_old_failover_test():
    proven = Plan(notes=("web1: proven: fenced ha-host2",)).to_dict()
    results = state(0, "plan", "kvmha.stage") | state(1, "planned", plan=proven)
    results |= state(2, "packages", "kvmha.stage", is_idle=True)
    summary = report.of_run(results, seconds=1)
    assert report.text(summary) == "0 changes made\nThe cluster is up."
    assert "proven" in report.text(summary, details=True)
    summary = report.of_run(results | state(3, "vms", "kvmha.stage"), seconds=1)
    assert [stage["name"] for stage in summary["stages"]] == ["plan", "packages", "vms"]
    assert [line.split()[0] for line in report.text(summary).splitlines()[:3]] == [
        *("plan", "vms", "total")
    ]


def test_a_refusal_begins_with_that_word():
    refusal = preview.refusal(planned(*parts_of("unplugged_devices")))
    name = "Everything is planned and permitted"
    results = state(0, name, "kvmha.planned", result=False, comment=refusal, for_report={})
    assert report.text(report.of_run(results, seconds=1)) == refusal
    results = state(0, name, "kvmha.planned", result=False, comment="alpha is busy")
    assert report.text(report.of_run(results, seconds=1)) == "FAILED  alpha is busy"

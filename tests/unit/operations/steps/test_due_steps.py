"""A deployment runs the steps that its plan found due, and ends with a plan that is empty."""

from __future__ import annotations

import inspect

import pytest

from kvmha.core.plan import Action, Change, Plan
from kvmha.operations.steps import sls
from kvmha.operations.steps.stages import steps
from kvmha.stack.pillar import load
from kvmha.stack.pillar.document import PLANNED
from tests.unit.jobs.salt_adapter.test_states import deployed, nodes, states  # noqa: F401 - fixtures

ALL = ["ha-host1", "ha-host2", "ha-host3"]
TOKEN = Change(Action.UPDATE, "corosync.conf:totem.token", 1000, 2000)
XML = Change(Action.UPDATE, "domain:web1:memory", "32MiB", "48MiB")
PLAN, LOOK = "survey", "observe"


class Run:
    """Runs the orchestration's states of the module ``kvmha`` in order, on a healthy cluster."""

    def __init__(self, module, minions, spec) -> None:
        self.module, self.nodes, self.spec = module, minions, spec
        self.applied: dict[str, dict[str, list[str] | None]] = {}
        self.is_effective = True
        minions.sls = self.apply
        for name, facts in minions.facts.items():
            facts["node"] = minions.healthy[name]

    def apply(self, name, asked):
        due = asked["pillar"][PLANNED]["due"]
        own = None if due is None else [step for step, names in due.items() if name in names]
        self.applied.setdefault(asked["mods"].removeprefix("kvmha.node."), {})[name] = own
        return {"a_|-b_|-c_|-d": {"result": True, "changes": {}}}

    def __call__(self, plans):
        """Return the results of the states that were not idle, up to the first failure."""
        self.nodes.plans = {state: Plan((change,)).to_dict() for state, change in plans}
        assert self.module.planned("planned")["changes"]
        self.nodes.asked.clear()
        self.nodes.plans = {} if self.is_effective else self.nodes.plans
        results = {}
        for name, state in sls.orchestration(self.spec, "").items():
            ((function, arguments),) = state.items()
            module, _, function = function.partition(".")
            if module != "kvmha":
                continue
            call = getattr(self.module, function)
            given = {"name": name} | {key: item[key] for item in arguments for key in item}
            known = inspect.signature(call).parameters
            result = call(**{key: value for key, value in given.items() if key in known})
            results |= {} if result.get("is_idle") else {name: result}
            if not result["result"]:
                break
        return results


@pytest.fixture
def run(deployed, nodes, spec):  # noqa: F811
    return Run(deployed, nodes, spec)


def stages_of(results):
    return [name.removeprefix("Stage: ") for name in results if name.startswith("Stage: ")]


def test_a_token_takes_two_state_runs_and_one_plan(run):
    timeout = Change(Action.UPDATE, "cib:property/stonith-timeout", "71s", "82s")
    results = run([("corosync.managed", TOKEN), ("pacemaker.configured", timeout)])
    assert run.applied == {
        "configured": {name: ["corosync is configured"] for name in ALL},
        "fencing": {"ha-host1": ["Pacemaker fences nodes that fail"]},
    }
    assert run.nodes.asked == ["sls", "sls", PLAN]
    assert stages_of(results) == ["configuration", "fencing", "validation"]
    assert all(result["result"] for result in results.values())


def test_a_changed_fence_device_is_checked(run):
    device = Change(Action.UPDATE, "cib:primitive/fencing-sbd/param/devices", "a", "b")
    assert {"Fencing is ready", "The cluster is validated"} <= set(
        run([("pacemaker.configured", device)])
    )


def test_a_step_runs_only_on_the_node_that_has_changes(run):
    for name in ALL[:2]:
        run.nodes.facts[name]["plans"] = {}
    run([("corosync.managed", TOKEN)])
    assert list(run.applied["configured"]) == ["ha-host3"]


def test_a_running_vm_is_changed_by_the_leader_and_then_wherever_it_is(run):
    run.nodes.able = "ha-host2"
    results = run([("libvirt_domain.defined", XML)])
    assert {name: list(on) for name, on in run.applied.items()} == {
        "vms": ["ha-host2"],
        "disks": ALL,
        "live": ALL,
    }
    assert stages_of(results) == ["vms", "validation"]
    assert {"Each virtual machine runs on one node", "The guests respond"} <= set(results)
    assert not {"Fencing is ready", "The cluster is validated"} & set(results)


def test_a_vm_that_does_not_run_needs_the_hardware_of_all_hosts(run):
    run.nodes.facts["ha-host1"]["node"] = run.nodes.healthy["ha-host1"] | {"domains": {}}
    run([("libvirt_domain.defined", XML)])
    assert list(run.applied) == ["hardware", "vms"]


def test_everything_runs_after_a_change_whose_effects_no_plan_knows(run):
    run([("kvmha.packages_installed", Change(Action.CREATE, "package:ovmf", None, "installed"))])
    assert len(run.applied) == 10
    assert all(own is None for on in run.applied.values() for own in on.values())


def test_a_gate_runs_while_the_cluster_has_its_problem_and_no_cure_waits_for_it(run):
    twice = {"domains": {"web1": "running"}}
    run.nodes.facts["ha-host2"]["node"] = run.nodes.healthy["ha-host2"] | twice
    results = list(run([("corosync.managed", TOKEN)]))
    gate = results.index("Each virtual machine runs on one node")
    assert results.index("All nodes are configured") < gate
    assert "Shared filesystems are mounted everywhere" not in results


def test_a_planned_change_that_was_not_made_fails_the_run(run):
    run.is_effective = False
    *_, (name, result) = run([("corosync.managed", TOKEN)]).items()
    assert (name, result["result"]) == ("Nothing is left to do", False)
    assert f"all nodes: {TOKEN.text()}" in result["comment"]


def test_a_timer_that_fails_again_does_not(run):
    run.is_effective = False
    reset = Change(Action.RUN, "service:kvmha-metrics.service.reset", None, "clear its failed run")
    assert run([("kvmha_metrics.managed", reset)])["Nothing is left to do"]["result"]


def test_a_problem_that_a_change_has_caused_makes_the_validation_due(run):
    apply = run.apply

    def harm(name, asked):
        run.nodes.healthy["ha-host1"]["domains"] = {"web1": "paused"}
        return apply(name, asked)

    run.nodes.sls = harm
    result = run([("corosync.managed", TOKEN)])["The cluster is validated"]
    assert result["result"] is False and "web1 is paused" in result["comment"]
    assert LOOK in run.nodes.asked


def test_a_planned_change_that_no_step_reported_is_named(run):
    def notes():
        return run([("corosync.managed", TOKEN)])["Nothing is left to do"]["plan"]["notes"]

    assert notes() == [f"planned, and in effect through other changes: {TOKEN.address}"]
    done = {"result": True, "changes": {"x": "y"}, "plan": Plan((TOKEN,)).to_dict()}
    run.nodes.sls = lambda _name, _asked: {"a_|-b_|-c_|-d": done}
    assert notes() == []


BROKEN = {"error": "unreadable", "is_refused": False}


def end_of(run, harm, plans=(("corosync.managed", TOKEN),), reported=()):
    """Return the result of the last plan, after steps that report ``reported`` and do ``harm``."""

    def apply(_name, _asked):
        harm()
        done = {"result": True, "changes": {"x": "y"}, "plan": Plan(reported).to_dict()}
        return {"a_|-b_|-c_|-d": done}

    run.nodes.sls = apply
    return run(plans)["Nothing is left to do"]


@pytest.mark.parametrize(
    ("state", "change", "now", "line"),
    [
        ("corosync.managed", TOKEN, BROKEN, f"{', '.join(ALL)}: {TOKEN.address}: unreadable"),
        (
            "libvirt_domain.defined",
            XML,
            {"later": "/a"},
            f"ha-host1: {XML.address}: cannot read /a",
        ),
    ],
)
def test_an_unreported_change_whose_step_cannot_be_planned_again_fails(
    run, state, change, now, line
):
    def harm():
        run.nodes.plans[state] = now

    result = end_of(run, harm, [(state, change)])
    assert result["result"] is False and line in result["comment"]
    assert end_of(run, harm, [(state, change)], (change,))["result"] is True


def test_so_does_one_of_a_node_that_answers_with_an_error(run):
    result = end_of(run, lambda: run.nodes.facts["ha-host2"].update(error="disk full"))
    assert result["result"] is False
    assert f"ha-host2: {TOKEN.address}: disk full" in result["comment"]


def test_a_silent_node_leaves_a_change_unconfirmed(run):
    (note,) = end_of(run, lambda: run.nodes.away.add("ha-host2"))["plan"]["notes"]
    assert note == f"planned, but not confirmed: {TOKEN.address} (hint: salt-run kvmha.plan)"


@pytest.mark.parametrize(("beat", "last"), [(10**9, PLAN), (0, LOOK)])
def test_guests_are_asked_again_only_if_the_last_plan_heard_nothing_new(run, beat, last):
    run.nodes.healthy["ha-host1"]["heartbeats"] = {"web1": beat}
    result = run([("libvirt_domain.defined", XML)])["The guests respond"]
    assert result["comment"] == "web1 runs on ha-host1, guest answers"
    assert run.nodes.asked[-1] == last
    assert "write_test_files" not in run.nodes.asked


def test_a_vm_that_was_broken_before_does_not_fail_the_last_plan(run):
    run.nodes.plans = {"libvirt_domain.defined": Plan((XML,)).to_dict() | BROKEN}
    run.module.planned("planned")
    run.nodes.plans = {"libvirt_domain.defined": BROKEN}
    assert run.module.completed("completed")["result"] is True


@pytest.mark.parametrize("outdated", [[], ["ha-host2"]])
def test_hardware_is_recorded_only_where_the_record_is_outdated(run, outdated):
    run.nodes.facts["ha-host1"]["node"] = run.nodes.healthy["ha-host1"] | {"domains": {}}
    for name, facts in run.nodes.facts.items():
        facts["is_recorded"] = name not in outdated
    run([("libvirt_domain.defined", XML)])
    assert list(run.applied.get("hardware", ())) == outdated


def test_a_change_of_a_host_ends_with_a_plan_of_the_vms_too(run):
    result = end_of(
        run, lambda: run.nodes.plans.update({"libvirt_domain.defined": Plan((XML,)).to_dict()})
    )
    assert result["result"] is False and XML.address in result["comment"]


def test_a_new_cluster_without_storage_runs_no_sls_in_vain(run):
    document = run.module.__pillar__["kvmha"]
    for key in ("storage", "vms", "validate"):
        document.pop(key, None)
    run.spec = load(document)
    run.nodes.steps = steps(run.spec)
    for name, facts in run.nodes.facts.items():
        run.nodes.healthy[name] |= {"domains": {}, "resources": {"fencing-sbd": ["ha-host2"]}}
        del facts["node"]
    assert all(result["result"] for result in run([("corosync.managed", TOKEN)]).values())
    assert list(run.applied) == ["configured", "running", "memory", "fencing", "vms"]
    assert "write_test_files" not in run.nodes.asked


@pytest.mark.parametrize(("command", "times"), [("state.orchestrate", 1), ("kvmha.deploy", 0)])
def test_the_progress_lists_the_changes_unless_a_summary_follows(run, capsys, command, times):
    run.module.__opts__.update(fun=command, quiet=False)
    run([("corosync.managed", TOKEN)])
    assert capsys.readouterr().err.count(TOKEN.text()) == times

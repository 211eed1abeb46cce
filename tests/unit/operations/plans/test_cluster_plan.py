"""The plans of all nodes as one: its lines, what is refused, and what is known later."""

from __future__ import annotations

import shlex
from dataclasses import replace
from types import SimpleNamespace

import pytest
import yaml

from kvmha.core.allowance import Allowance
from kvmha.core.errors import Problem, Refused
from kvmha.core.plan import Action, Change, Disruption, Plan
from kvmha.observing.facts.leader import seen_by
from kvmha.operations.plans import cluster_plan, preview
from kvmha.operations.plans.cluster_plan import CLUSTER, Part
from kvmha.operations.plans.survey import StepPlan
from kvmha.operations.steps.stages import steps
from kvmha.stack.pillar import load
from kvmha.stack.stages.steps import NodeStep
from tests.support.observed import observed

NAMES = ["ha-host1", "ha-host2", "ha-host3"]
TOKEN = Change(Action.UPDATE, "corosync.conf:totem.token", "5000", "12000", Disruption.RELOAD)
HOSTS = Change(Action.CREATE, "hosts:cluster", None, "192.168.56.101 ha-host1")
VM = Change(Action.CREATE, "cib:primitive/vm-db1", None, "VirtualDomain")
NODE = Change(
    Action.DELETE, "corosync.conf:nodelist.node[ha-host4]", "id 4", None, Disruption.CLUSTER_STOP
)


def shown(*parts: Part, allow: str = "none", **more) -> str:
    plan = cluster_plan.joined(parts, Allowance.from_pillar(allow))
    return preview.text(preview.of_plan(plan, NAMES, **more))


def test_a_loss_of_data_is_offered_for_one_run_only():
    loss = replace(VM, disruption=Disruption.DATA_LOSS)
    assert "permanently" in shown(Part({CLUSTER: Plan((NODE,))}))
    text = shown(Part({CLUSTER: Plan((NODE, loss))}))
    assert "for one run" in text and "permanently" not in text


def test_no_command_is_offered_that_a_problem_would_refuse():
    text = shown(Part({CLUSTER: Plan((NODE,))}), problems=[Problem("db1", "is in /srv/old")])
    assert "needs permission" in text and "allow=" not in text


def test_what_all_nodes_have_is_one_line_and_the_order_stays():
    everywhere = dict.fromkeys(NAMES, Plan((TOKEN,)))
    lines = shown(
        Part({"ha-host2": Plan((HOSTS,))}), Part(everywhere), Part({CLUSTER: Plan((VM,))})
    )
    assert lines.splitlines() == [
        "3 changes would be made:",
        "  ha-host2: + hosts:cluster = 192.168.56.101 ha-host1",
        "  all nodes: ~ corosync.conf:totem.token: 5000 -> 12000  [reload]",
        "  VM db1: added to the cluster",
        "No host would be fenced, no virtual machine interrupted.",
    ]


def test_a_plan_that_needs_permission_is_shown_whole_and_its_command_permits_it():
    parts = [Part({"ha-host1": Plan((TOKEN,))}), Part(dict.fromkeys(NAMES, Plan((NODE,))))]
    text = shown(*parts)
    whole, _, refused = text.partition("This needs permission:")
    assert "totem.token" in whole and "totem.token" not in refused
    assert "host ha-host4: removed from the cluster  [cluster_stop]" in refused
    assert "salt-run kvmha.deploy allow='{cluster_stop: [ha-host4]}'" in text
    assert "permission" not in shown(*parts, allow={"ha-host4": "cluster_stop"})


def test_what_a_step_may_do_by_itself_is_not_refused():
    disk = Plan((Change(Action.RUN, "ocfs2:/dev/x", None, "format", Disruption.DATA_LOSS),))
    assert "1 change would be made" in shown(Part({CLUSTER: disk}, "data_loss"))
    assert "needs permission" in shown(Part({CLUSTER: disk}))


def test_nothing_to_do_is_one_line():
    assert shown(Part(dict.fromkeys(NAMES, Plan()))) == "Nothing to change."


@pytest.mark.parametrize(
    ("online", "flags", "able"),
    [
        ((), {}, "ha-host1"),
        (NAMES, {}, "ha-host1"),
        (NAMES, {"ha-host1": ("standby",)}, "ha-host2"),
        (NAMES[1:], {"ha-host2": ("unclean",)}, "ha-host3"),
        (NAMES, dict.fromkeys(NAMES, ("maintenance",)), "ha-host1"),
    ],
)
def test_one_node_that_may_run_resources_does_what_is_done_once(online, flags, able, example):
    node = observed("ha-host3", online=tuple(online), flags=flags)
    assert seen_by(load(example("lab")), node) == able


def answer(*plans: StepPlan, is_able: bool = False, quorate: bool = True) -> SimpleNamespace:
    by_id, node = dict(zip("ab", plans, strict=False)), SimpleNamespace(is_quorate=quorate)
    return SimpleNamespace(of=lambda step: by_id[step.id], is_able=is_able, node=node)


def test_an_error_stops_a_deployment_unless_something_comes_before_it():
    steps = [
        NodeStep("a", "state"),
        NodeStep("b", "state"),
    ]
    error = StepPlan(Plan(), error="libvirt does not run")
    new = answer(StepPlan(Plan((HOSTS,))), error)
    old = answer(StepPlan(Plan()), error)
    refusing = answer(StepPlan(Plan((HOSTS,))), replace(error, is_refused=True))
    answers = {"ha-host1": new, "ha-host2": old, "ha-host3": refusing}
    finality = {
        problem.place: problem.code == cluster_plan.REFUSED
        for problem in cluster_plan.unplanned(steps, answers)
    }
    assert finality == {"ha-host1": False, "ha-host2": True, "ha-host3": True}


def test_of_two_nodes_that_plan_for_the_cluster_the_quorate_one_counts():
    steps = [NodeStep("a", "state", is_once=True)]
    alone = answer(StepPlan(Plan((VM, TOKEN))), is_able=True, quorate=False)
    answers = {"ha-host1": alone, "ha-host2": answer(StepPlan(Plan((VM,))), is_able=True)}
    (part,) = cluster_plan.parts(steps, answers).values()
    assert part.plans == {CLUSTER: Plan((VM,))}


def test_each_change_of_pacemaker_stands_where_it_is_made(example):
    """Without volume groups no step has locking alone: the filesystems bring it."""
    spec = load(example("lab"))
    listed = steps(spec)
    addresses = ["vm-web1", "fencing-sbd", "fs-vmstore", "dlm"]
    changes = [Change(Action.CREATE, f"cib:primitive/{name}", None, "x") for name in addresses]
    gone = Change(Action.DELETE, "cib:primitive/other", "x")
    whole = Plan((*changes, gone), notes=("it starts",))
    parts = {
        step.id: Part({CLUSTER: whole} if step.arguments == {"part": "vms"} else {})
        for step in listed
    }
    ordered = cluster_plan.in_order(spec, listed, parts)
    plan = cluster_plan.joined(ordered.values(), Allowance())
    names = [line.change.address.removeprefix("cib:primitive/") for line in plan.lines]
    assert names == ["fencing-sbd", "fs-vmstore", "dlm", "vm-web1", "other"]
    assert plan.whole.notes == ("it starts",)


@pytest.mark.parametrize("name", ["x]}' && reboot '", "db1], data_loss: [all", "no", "010"])
def test_a_node_cannot_put_words_of_its_own_into_a_command(name):
    plan = Plan((VM.hitting(name, Disruption.RESOURCE_RESTART),), pending=(name,))
    commands = shown(Part({CLUSTER: plan})).split("salt-run ")[1:]
    restart, deploy = (shlex.split(text.splitlines()[0].partition(";")[0]) for text in commands)
    assert restart == ["kvmha.restart_vm", name, f"confirm={name}"]
    _, allow = deploy
    assert yaml.safe_load(allow.removeprefix("allow=")) == {"resource_restart": [name]}


def test_a_restart_is_for_after_the_deployment_that_writes_the_change():
    assert "after the deployment: salt-run" in shown(Part({CLUSTER: Plan((VM,))}), pending=["db1"])
    assert "to restart it: salt-run" in shown(pending=["db1"])


def test_a_value_that_somebody_changed_after_the_plan_is_noticed():
    plan = cluster_plan.joined([Part({"ha-host1": Plan((TOKEN,))})], Allowance())
    assert plan.unplanned("ha-host1", Plan((TOKEN,))) == []
    other = Change(Action.UPDATE, TOKEN.address, "7000", TOKEN.new)
    assert plan.unplanned("ha-host1", Plan((other,))) == [f"ha-host1: {other.text()}"]


def test_of_long_values_only_what_differs_is_shown():
    change = Change(Action.UPDATE, "file:x", *(f"{'same ' * 30}wait={n} end" for n in (90, 111)))
    assert cluster_plan.brief(change) == "~ file:x: ... wait=90 ... -> ... wait=111 ..."


@pytest.mark.parametrize(
    ("quorate", "flag", "is_frozen"),
    [(True, "standby", False), (False, "standby", True), (True, "unclean", True)],
)
def test_shared_storage_is_not_read_while_dlm_waits(example, quorate, flag, is_frozen):
    node = observed(
        "ha-host1", quorate=quorate, flags={"ha-host2": (flag,)}, mounts=("/", "/srv/vmstore")
    )
    assert list(cluster_plan.frozen(load(example("lab")), node)) == ["/srv/vmstore"] * is_frozen


def test_dead_services_keep_no_host_from_coming_back():
    start = Change(Action.RUN, "service:kvmha-notifications.service.start", "failed", "start")
    part = Part({"ha-host1": Plan((start,)), "ha-host3": Plan((start, TOKEN))})
    whole = cluster_plan.joined([part], Allowance())
    assert whole.missed_by("ha-host3", ["ha-host3"]).changes == (TOKEN,)


def test_a_host_comes_back_with_the_old_key_while_a_new_one_waits_for_a_stop():
    key = Change(Action.UPDATE, "corosync:authkey", "0badf00d", "c0ffee00")
    running = Plan((replace(key, disruption=Disruption.CLUSTER_STOP),))
    pending = Part({"ha-host1": running, "ha-host2": running, "ha-host3": Plan((key,))})
    missed = Part({"ha-host3": Plan((TOKEN,))})

    def catch_up(*parts: Part) -> Plan:
        return cluster_plan.joined(parts, Allowance()).missed_by("ha-host3", ["ha-host3"])

    assert not catch_up(pending)
    assert catch_up(missed).changes == (TOKEN,)
    assert catch_up(pending, missed).changes == (TOKEN,)
    undeployed = Part(dict.fromkeys(("ha-host1", "ha-host3"), Plan((TOKEN,))))
    mode = Part({"ha-host3": Plan((Change(Action.UPDATE, "file:mode", "0644", "0400"),))})
    with pytest.raises(Refused, match=r"not deployed:\n.*token"):
        catch_up(undeployed, mode)

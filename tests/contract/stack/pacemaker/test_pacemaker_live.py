"""A running Pacemaker: the race for the CIB, a busy cluster, status, fencing."""

from __future__ import annotations

import dataclasses

import pytest

from kvmha.core.converge import committed
from kvmha.core.cost import meter
from kvmha.core.errors import CommandFailed
from kvmha.core.plan import Disruption
from kvmha.core.wait import eventually
from kvmha.model.cib import Cib
from kvmha.model.cib.parts import NvSet
from kvmha.model.cib.resources import Resource
from kvmha.stack.corosync import corosync
from kvmha.stack.fencing import fencer
from kvmha.stack.pacemaker import pacemaker
from kvmha.stack.pillar import load
from kvmha.stack.resources import apply as resources_apply
from kvmha.stack.resources import desired as resources_desired
from tests.support.real.cluster_of_one import Inside, started

pytestmark = [
    pytest.mark.tries("Pacemaker", "Pacemaker 2.1", on=["Debian 12"]),
    pytest.mark.tries("Pacemaker", "Pacemaker 3.0", on=["Debian 13"]),
]

# The `null` plugin of cluster-glue answers that it has fenced whatever is in its list.
DEVICE = Resource(
    id="fencing-null", agent="stonith:null", params=(NvSet(values={"hostlist": "ha-host1 ghost"}),)
)
FENCING = resources_desired.of_words(
    Cib(properties=(NvSet(values={"stonith-enabled": True}),), resources=(DEVICE,)),
    unmanaged="keep",
)


@pytest.fixture(scope="module")
def node():
    with started() as pid:
        yield lambda: Inside(pid)


class Meddling(Inside):
    """Runs ``before`` just before the first patch."""

    def __init__(self, pid: int, before: list[str]) -> None:
        super().__init__(pid)
        self.before = before
        self.queries = 0

    def run(self, argv, **options):
        self.queries += "--query" in argv
        if "--patch" in argv and self.before:
            before, self.before = self.before, []
            super().run(before)
        return super().run(argv, **options)


@pytest.fixture(scope="module")
def properties():
    """Return a function that wants one property, another value at each call."""
    values = iter(range(3, 99))

    def wanted():
        nvset = NvSet(values={"cluster-recheck-interval": f"{next(values)}min"})
        return resources_desired.of_words(Cib(properties=(nvset,)), unmanaged="keep")

    return wanted


def test_the_whole_minimal_cib_is_taken_by_a_running_cluster(node, example):
    desired = resources_desired.build(load(example("minimal")), "external/sbd")
    shown = resources_apply.plan(node(), desired)
    first, nothing = node(), node()
    assert resources_apply.apply(first, desired, shown.digest)[0] == shown
    assert not resources_apply.apply(nothing, desired)[0]
    assert (first.started, nothing.started) == (3, 1)
    assert pacemaker.verify(node()) == []
    # A device that goes while it starts is waited for until that ends.
    pacemaker.settle(node(), 120)
    node().run(["cibadmin", "--delete", "--xml-text", '<primitive id="fencing-sbd"/>'])


def test_a_state_that_has_nothing_to_do_starts_one_program(node, properties):
    desired = properties()

    def state():
        def apply():
            spent = meter()
            done, left = resources_apply.apply(node(), desired, allow="reload")
            cost = dataclasses.asdict(spent())
            return {**done.to_dict(), "left": left.to_dict(), "cost": cost}

        return committed("it", plan=lambda: {}, apply=apply, test=False)

    first, second = state(), state()
    assert first["result"] and first["changes"] and first["cost"]["programs"] <= 4
    assert second["result"] and not second["changes"]
    assert second["cost"]["programs"] == 1
    assert second["comment"].endswith(", 1 program)")


def test_the_cluster_has_settled_when_settle_returns(node):
    quick = Resource(id="quick", agent="ocf:pacemaker:Dummy")
    off = NvSet(values={"stonith-enabled": False})
    desired = resources_desired.of_words(
        Cib(properties=(off,), resources=(quick,)), unmanaged="keep"
    )
    resources_apply.apply(node(), desired)
    messages: list[str] = []
    pacemaker.settle(node(), 60, messages.append)
    (resource,) = pacemaker.status(node())["resources"]
    assert (resource["id"], resource["role"]) == ("quick", "Started")
    plan = resources_apply.plan(
        node(), resources_desired.of_words(Cib(properties=(off,)), unmanaged="remove")
    )
    assert plan.disruption is Disruption.RESOURCE_RESTART
    assert plan.placement == {"quick": (("ha-host1",), ())}
    resources_apply.apply(
        node(), resources_desired.of_words(Cib(properties=(off,)), unmanaged="remove")
    )
    pacemaker.settle(node(), 120)
    assert pacemaker.status(node())["resources"] == []


def test_a_change_of_the_configuration_in_between_is_noticed_and_kept(node, properties):
    meddler = ["crm_attribute", "--type=crm_config", "--name=elsewhere", "--update=1"]
    runner = Meddling(node().pid, meddler)
    assert len(resources_apply.apply(runner, properties())[0].changes) == 1
    assert 'name="elsewhere"' in (pacemaker.query(node()) or "")
    assert runner.queries == 2  # the plan was made twice


def test_a_change_of_the_status_in_between_does_no_harm(node, properties):
    busy = ["crm_attribute", "--node=ha-host1", "--lifetime=reboot", "--name=x", "--update=1"]
    runner = Meddling(node().pid, busy)
    assert len(resources_apply.apply(runner, properties())[0].changes) == 1
    assert runner.queries == 1  # the plan was made once


def test_fencing_answers_and_fences_with_a_device_that_works(node):
    resources_apply.apply(node(), FENCING)

    def missing() -> str:
        return "; ".join(fencer.answers(node(), ["ha-host1", "ghost"])["problems"])

    eventually(missing, timeout=120)
    answer = fencer.answers(node(), ["ha-host1", "elsewhere"])
    assert answer["nodes"]["ha-host1"] == ["fencing-null"]
    assert answer["problems"] == ["no device can fence elsewhere"]
    alone = fencer.answers(node(), ["ha-host1"], insufficient=["fencing-null"])
    assert alone["problems"] == ["no device can fence ha-host1"]
    assert fencer.fence(node(), "ghost", timeout=120) > 0
    events = pacemaker.status(node())["fencing_history"]
    assert [(event["target"], event["status"]) for event in events] == [("ghost", "success")]


def test_fencing_what_no_device_reaches_fails_in_the_fencers_words(node):
    with pytest.raises(CommandFailed, match="elsewhere"):
        fencer.fence(node(), "elsewhere", timeout=5)


def test_status_of_both_daemons(node, tmp_path):
    status = pacemaker.status(node())
    assert (status["dc"], status["quorate"]) == ("ha-host1", True)
    assert status["nodes"]["ha-host1"]["online"] is True
    runner = node()
    of_corosync = corosync.status(runner, tmp_path / "none")
    assert runner.started == 2
    assert (of_corosync["running"], of_corosync["quorate"], of_corosync["votes"]) == (True, True, 1)
    assert (of_corosync["members"], of_corosync["links"]) == (
        ["ha-host1"],
        {"0": {"1": "localhost"}},
    )
    assert corosync.is_running(node())

"""Jobs that must not trust what they are given: an edited pillar, or an incomplete look."""

from __future__ import annotations

from types import SimpleNamespace
from unittest import mock

import pytest

from kvmha.core.errors import Refused
from kvmha.core.plan import Action, Change, Plan
from kvmha.core.serialize import to_dict
from kvmha.jobs.on_node import plan_votes
from kvmha.operations.cluster.shutdown import on_master as shutdown
from kvmha.operations.host.patch import on_master as patch
from kvmha.operations.vm.restart import on_master as vm_restart
from kvmha.stack.corosync import desired
from kvmha.stack.corosync.diff import diff
from kvmha.stack.handlers.corosync import Conf
from kvmha.stack.pillar import load
from tests.support.observed import observed

FOURTH = {"name": "ha-host4", "id": 4, "links": ["192.168.56.104"]}


class Stopped:
    """Nodes with the corosync.conf of the pillar ``deployed``, and the pillar ``edited``."""

    def __init__(self, deployed, edited) -> None:
        conf = desired.build(load(deployed), None)
        self.plan = Plan(tuple(diff(conf, desired.build(load(edited), conf), running=False)))

    def cmd(self, minions, _function, kwarg):
        def answer(name):
            node = observed(name, answered=True, held=True)
            if not kwarg["name"].endswith("plan_votes"):
                return node.to_dict()
            with mock.patch.object(Conf, "plan", lambda _: self.plan):
                return plan_votes(SimpleNamespace(minion=None)).to_dict()

        return {name: {"ret": {"result": answer(name)}} for name in minions}


@pytest.mark.parametrize("count", [2, 4])
def test_a_cluster_does_not_start_with_other_nodes_than_it_has(make_master, example, count):
    """A node that only the pillar has lost would stay masked, and be fenced."""
    deployed = example("lab")
    edited = deployed | {"nodes": [*deployed["nodes"], FOURTH][:count]}
    with pytest.raises(Refused, match=r"ahead of the cluster: .*corosync.conf:nodelist.node"):
        shutdown.start(make_master(Stopped(deployed, edited), {"kvmha": edited}), test=True)


def test_other_edits_do_not_keep_it_from_starting(make_master, example):
    edited = example("lab") | {"corosync": {"token": "12s"}}
    master = make_master(Stopped(example("lab"), edited), {"kvmha": edited})
    assert Plan.from_dict(shutdown.start(master, test=True))


class Busy:
    """Members on which crm_mon times out; the first one runs a VM."""

    def cmd(self, minions, _function, **_options):
        def answer(name):
            domains = {"web1": "running"} if name == minions[0] else {}
            node = observed(
                name, corosync=True, members=tuple(minions), quorate=True, domains=domains
            )
            return to_dict(node) | {"errors": {"pacemaker": "stopped after 5 s"}}

        return {name: {"ret": {"result": answer(name)}} for name in minions}


def test_no_vm_is_called_foreign_because_pacemaker_was_late(make_master, example):
    """The advice for a foreign VM is to shut it down."""
    with pytest.raises(Refused, match="cannot check pacemaker: stopped after 5 s") as refusal:
        patch.apply(make_master(Busy(), {"kvmha": example("lab")}), test=True)
    assert "web1" not in str(refusal.value)


class Restarting:
    """Nodes of a healthy cluster; after the restart, the host of web1 has the power ``cuts``."""

    def __init__(self, healthy, cuts) -> None:
        self.healthy, self.cuts = healthy, cuts

    def cmd(self, minions, _function, kwarg):
        plan = Plan((Change(Action.RUN, "vm:web1", None, "restart"),)).to_dict()
        if kwarg["name"].endswith("first_look"):
            return {
                it: {"ret": {"result": {"node": self.healthy[it] | {"name": it}}}} for it in minions
            }
        cuts = {"power_cuts": self.cuts} if "confirm" in kwarg else {}
        return {name: {"ret": {"result": plan} | cuts} for name in minions}


@pytest.mark.parametrize(("cuts", "count"), [({}, 0), ({"web1": 5}, 0), ({"web1": 60}, 1)])
def test_a_restart_tells_its_own_power_cut_only(make_master, example, healthy, cuts, count):
    healthy["ha-host1"]["power_cuts"] = {"web1": 5}
    master = make_master(Restarting(healthy, cuts), {"kvmha": example("lab")})
    notes = vm_restart.apply(master, ["web1"], confirm="web1")["notes"]
    assert sum("web1 did not shut down: its power was cut" in note for note in notes) == count

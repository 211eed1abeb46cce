"""A host that returns restarts no VM, by the schedulers of Pacemaker 2 and 3."""
# ruff: noqa: F811 - the fixture is imported

from __future__ import annotations

import random

import pytest

from kvmha.core.errors import InvalidInput
from kvmha.core.plan import Disruption
from kvmha.stack.resources import placement
from tests.contract.stack.resources.test_room import site, vm  # noqa: F401
from tests.support.real.cluster_of_three import HOSTS

A, B, C = HOSTS


def cold(name, host, **keys):
    return vm(name, 1, host, migrate=False, **keys)


def after_return(cluster, *lost):
    """Lose hosts and bring them back; return the VMs that are restarted, and those that migrate."""
    cluster.happens(*(f"--node-fail={host}" for host in lost))
    steps = [
        step.split() for host in lost for it in cluster.happens(f"--node-up={host}") for step in it
    ]
    done = {verb: {name[3:] for it, name, _ in steps if it == verb and name[:3] == "vm-"}
            for verb in ("stop", "migrate_to")}  # fmt: skip
    return done["stop"] - done["migrate_to"], done["migrate_to"]


@pytest.mark.parametrize(
    "strategy", ["utilization", pytest.param("balanced", marks=pytest.mark.slow)]
)
def test_members_of_a_tier_stay_and_nothing_returns_to_its_preferred_host(site, strategy):
    members = [cold(name, host, tier="db") for name, host in zip("abcd", (1, 2, 3, 1), strict=True)]
    cluster = site(*members, cold("e", 1), tiers=[{"name": "db"}], placement={"strategy": strategy})
    assert {cluster.where[f"vm-{name}"] for name in "abc"} == set(HOSTS)
    assert after_return(cluster, A, B) == (set(), set())
    assert set(cluster.where.values()) == {C} and not cluster.plan()


def test_of_a_mixed_pair_the_vm_that_can_migrate_moves(site):
    cluster = site(vm("a", 1, 1), cold("b", 2), placement={"apart": [{"vms": ["a", "b"]}]})
    assert after_return(cluster, A, C) == (set(), {"a"})


def test_vms_that_belong_together_stay_where_a_failure_has_put_them(site):
    vms = cold("a", 1, avoid=[C]), cold("b", 1, avoid=[B]), vm("c", 1, 1, avoid=[B])
    cluster = site(*vms, placement={"together": [{"vms": ["c", "a", "b"]}]})
    assert set(cluster.where.values()) == {A}
    assert after_return(cluster, A) == (set(), set())
    cluster.pillar["vms"] = [{**it, "avoid": []} for it in vms]
    assert cluster.deploy() == [f"migrate_to vm-c {C}", f"stop vm-c {C}"]


def test_a_vm_that_can_migrate_takes_no_other_along(site):
    rules = {"apart": [{"vms": ["a", "b"]}], "together": [{"vms": ["b", "c"], "strict": True}]}
    cluster = site(cold("a", 1), vm("b", 1, 2), cold("c", 2), placement=rules)
    assert after_return(cluster, B, C) == (set(), set())


def test_a_cluster_gets_these_scores_without_a_restart(site, monkeypatch):
    with monkeypatch.context() as earlier:
        earlier.setattr(placement, "_restarted_by_a_move", lambda _: set())
        members = vm("a", 1, 1, tier="t"), cold("b", 2, tier="t"), cold("c", 3, tier="t")
        cluster = site(*members, tiers=[{"name": "t"}])
        cluster.happens(f"--node-fail={C}")
    assert max(it.disruption for it in cluster.plan().changes) <= Disruption.RELOAD
    assert not [it for it in cluster.deploy() if "vm-a" not in it]
    assert not cluster.plan()


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(12))
def test_random_rules_restart_nothing(site, seed):
    draw, names = random.Random(seed), "abcdef"
    while True:
        vms = [
            vm(name, draw.choice((1, 12, 24)), draw.randint(1, 3), migrate=draw.random() < 0.4)
            | ({"tier": "t"} if draw.random() < 0.4 else {})
            | ({"priority": 5} if draw.random() < 0.2 else {})
            for name in names
        ]
        rules = {
            kind: [{"vms": draw.sample(names, draw.randint(2, 3)), "strict": draw.random() < 0.3}]
            for kind in ("together", "apart")
        }
        rules["strategy"] = draw.choice(("utilization", "balanced", "minimal"))
        try:
            cluster = site(*vms, tiers=[{"name": "t"}], placement=rules)
            break
        except InvalidInput:
            continue
    cluster.happens()
    lost = draw.sample(sorted(HOSTS), draw.randint(1, 2))
    assert after_return(cluster, *lost)[0] == set(), (vms, rules, lost)

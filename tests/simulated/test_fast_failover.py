"""A deployment that turns the fast failover on or off, and the status afterwards."""

from __future__ import annotations

import pytest

from kvmha.core.errors import Refused
from kvmha.operations.config_backup.restore import refuse_reservation
from kvmha.stack.corosync.network_marks import PREPARING, READY, UNAVAILABLE
from kvmha.stack.pacemaker.cib import document
from kvmha.stack.pillar import load
from tests.simulated import simulated_world
from tests.simulated.scenario_player import run
from tests.simulated.simulated_world import Minion

PROVEN = "the fast failover is proven"
SLOW = "ha-host2: is not ready for a fast failover, so a failover takes SBD's time: one path"


class Uncached(dict):
    """A cache that never has an answer: the hosts' states change with time alone."""

    def __contains__(self, _key):
        return False


@pytest.fixture
def turned_on(site_with, changed, monkeypatch):
    """Return a function that sets the key. ha-host2 is in ``state`` for the next ``seconds``."""
    observe = Minion.kvmha_observe__node

    def make(state=READY, seconds=0, changes=None):
        site = site_with(changes)
        site.document = changed(site.document, {"fencing.fast_failover": True})
        until = site.cluster.time + seconds

        def with_state(node, **options):
            is_late = node.host.name == "ha-host2" and node.cluster.time < until
            now, reason = (state, "one path") if is_late else (READY, "")
            return observe(node, **options) | {
                "fast_failover_ready": now == READY,
                "fast_failover_preparing": now == PREPARING,
                "fast_failover_reason": reason,
            }

        monkeypatch.setattr(Minion, "kvmha_observe__node", with_state)
        simulated_world._ANSWERS = Uncached()  # monkeypatch restores it
        return site

    return make


def deployed(site):
    """Deploy, and return the output with the seconds that it took."""
    began = site.cluster.time
    outcome = site.type("deploy")
    assert outcome.status == 0, outcome.problems
    return str(outcome.answer), site.cluster.time - began


@pytest.mark.parametrize("nodes", [{}, {"nodes[2]": None}], ids=["three", "two"])
def test_the_key_comes_and_goes_without_a_restart(turned_on, changed, nodes):
    site = turned_on(changes=nodes)
    for is_on in (True, False):
        site.document = changed(site.document, {"fencing.fast_failover": is_on})
        done = run(site, "deploy")
        assert done.status == 0, site.cluster.log
        assert not any("restart" in step for step in done.steps)
        assert ("fencing-reservation" in site.cluster.cib.partition("<status")[0]) == is_on
    assert not site.cluster.stopped


def test_a_deployment_waits_for_the_proof(turned_on):
    output, usual = deployed(turned_on())
    assert PROVEN in output
    output, seconds = deployed(turned_on(PREPARING, 30))
    assert PROVEN in output and usual < seconds < usual + 40


@pytest.mark.parametrize(("state", "wait"), [(UNAVAILABLE, 0), (PREPARING, 60)])
def test_a_host_that_is_not_ready_fails_nothing(turned_on, state, wait):
    usual = deployed(turned_on())[1]
    site = turned_on(state, 10_000)
    output, seconds = deployed(site)
    assert SLOW in output and PROVEN not in output
    assert wait <= seconds - usual < wait + 10
    assert deployed(site)[1] <= usual
    status = site.type("status")
    assert status.status == 0 and "FAST_FAILOVER_UNREADY" in str(status.answer)


def test_an_obstacle_in_the_pillar_is_not_blamed_on_a_host(turned_on, changed):
    site = turned_on(UNAVAILABLE, 10_000)
    pool = {"name": "p", "type": "iscsi", "iqn": "iqn.2026-11.com.example:a", "portal": "10.0.0.1"}
    site.document = changed(site.document, {"libvirt.pools": [pool]})
    assert "keeps SBD, without a fast failover: libvirt.pools[0]" in deployed(site)[0]
    assert "FAST_FAILOVER_UNREADY" not in str(site.type("status").answer)


def test_a_restore_does_not_bring_the_reservation_back(turned_on, example):
    site = turned_on()
    without = document.parse(site.cluster.cib)
    deployed(site)
    backup = document.parse(site.cluster.cib)
    refuse_reservation(load(site.document), backup, without)
    with pytest.raises(Refused, match="the backup has a fast failover"):
        refuse_reservation(load(example("lab")), backup, without)

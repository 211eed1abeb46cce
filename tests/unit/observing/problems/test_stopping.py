"""SBD is not stopped where the watchdog might then reset the host."""

import pytest

from kvmha.core.errors import Refused
from kvmha.core.plan import Plan
from kvmha.observing.facts.snapshot import Snapshot
from kvmha.observing.problems.stopping import resets
from kvmha.operations.steps import former_nodes
from kvmha.stack.fencing.desired_watchdog import reset
from kvmha.stack.handlers import restart
from kvmha.stack.services import cluster_services
from tests.support.observed import observed


def test_a_watchdog_that_could_not_be_read_is_an_obstacle_but_a_dead_host_is_none():
    unread = observed("ha-host1", errors={"watchdog": "no response within 4 s"})
    dead = observed("ha-host2", answered=False, errors={"look": "its minion does not respond"})
    [reason] = resets(Snapshot(0.0, (unread, dead)), ["ha-host1", "ha-host2"])
    assert reason.startswith("ha-host1: cannot check whether its watchdog can be stopped: no resp")


@pytest.mark.parametrize(
    "stop",
    [
        lambda runner: cluster_services.hold(runner, "ha-host1"),
        lambda runner: restart.apply(runner, None, Plan(base="ha-host1"), None),
        lambda runner: former_nodes.leave(runner, "ha-host1"),
    ],
    ids=["hold", "rolling restart", "removal"],
)
def test_the_node_itself_refuses_before_it_runs_any_program(monkeypatch, stop):
    monkeypatch.setattr(cluster_services, "nowayout", lambda: "iTCO_wdt")
    with pytest.raises(Refused, match=r"ha-host1 would be reset .* \(iTCO_wdt\)"):
        stop(runner=None)


@pytest.mark.parametrize(
    ("driver", "word"), [("iTCO_wdt", "iTCO_wdt"), ("/dev/watchdog0", "DRIVER")]
)
def test_the_hint_names_the_option_for_the_kernel(driver, word):
    assert f"(hint: boot it with {word}.nowayout=0" in reset("ha-host1", driver)

"""A daily command is as slow as its Salt jobs are many, so they are counted."""

from __future__ import annotations

import pytest

from tests.simulated.simulated_world import SimulatedWorld

LOOK = "first_look"


@pytest.mark.parametrize(
    ("command", "expected"),
    [
        ("status", ["report"]),
        ("vms", ["overview"]),
        ("console db1", [LOOK]),
        ("stop_vm db1 confirm=db1", [LOOK, "stop"]),
        ("stop_vm web1,db1 confirm=web1,db1", [LOOK, "plan_stop", "stop", "observe"]),  # two hosts
        ("restart_vm db1 confirm=db1", [LOOK, "restart"]),
        ("move_vm db1 to=ha-host2", [LOOK, "move"]),
        ("snapshot_vm db1 before", [LOOK, "create"]),
        ("backup_vm db1", [LOOK, "back_up"]),
    ],
)
def test_the_jobs_of_a_command(site_with, monkeypatch, command, expected) -> None:
    site, cmd, jobs = site_with(), SimulatedWorld.cmd, []

    def counted(world, minions, function, kwargs, **options):
        jobs.append(kwargs["name"].rpartition(".")[2])
        return cmd(world, minions, function, kwargs, **options)

    monkeypatch.setattr(SimulatedWorld, "cmd", counted)
    assert not site.type(command).problems
    assert jobs == expected


def test_a_plan_asks_for_all_that_it_judges(site_with) -> None:
    """Any problem would make a deployment without changes go through its stages."""
    assert site_with().type("plan").answer["health"] == []

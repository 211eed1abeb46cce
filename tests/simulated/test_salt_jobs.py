"""A daily command is as slow as its Salt jobs are many, so they are counted."""

from __future__ import annotations

import pytest

from tests.simulated.simulated_world import SimulatedWorld

LOOK, PLAN, ACT = "a light look", "kvmha_job.look", "kvmha_job.act"
RESTART = ["kvmha_maintenance.restart_vm_plan", "kvmha_maintenance.restart_vm_apply"]
CHECK = ["kvmha_job.look"]


@pytest.mark.parametrize(
    ("command", "expected"),
    [
        ("stop_vm db1 confirm=db1", [LOOK, PLAN, ACT]),
        ("stop_vm web1,db1 confirm=web1,db1", [LOOK, PLAN, ACT, LOOK]),  # two hosts
        ("restart_vm db1 confirm=db1", [LOOK, *RESTART]),
        ("move_vm db1 to=ha-host2", [LOOK, PLAN, *CHECK, ACT]),
    ],
)
def test_the_jobs_of_a_command(site_with, monkeypatch, command, expected) -> None:
    site, cmd, jobs = site_with(), SimulatedWorld.cmd, []

    def counted(world, minions, function, kwargs, **options):
        jobs.append(LOOK if kwargs.get("light") else function)
        return cmd(world, minions, function, kwargs, **options)

    monkeypatch.setattr(SimulatedWorld, "cmd", counted)
    assert site.type(command).status == 0
    assert jobs == expected

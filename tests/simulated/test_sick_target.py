"""A job moves no VM to a host that has reported itself sick."""

from __future__ import annotations

from kvmha.stack.agents.state import SICK


def test_a_move_is_refused_until_the_target_has_recovered(site_with):
    site = site_with()
    site.cluster.set_attribute("ha-host1", SICK, "no room")
    assert "is sick, and takes no VM: no room" in str(site.type("move_vm db1 to=ha-host1").problems)
    site.cluster.set_attribute("ha-host1", SICK, None)
    assert site.type("move_vm db1 to=ha-host1").status == 0

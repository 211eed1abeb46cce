"""The master's side of kvmha.suspend_checks; tests/contract has that of the nodes."""

from __future__ import annotations


def test_it_is_previewed_refuses_wrong_times_and_can_be_ended(site_with):
    site = site_with({"vms[0].monitor": {"tcp": {"host": "192.0.2.1", "port": 22}}})

    def says(arguments, status=0):
        outcome = site.type(f"suspend_checks {arguments}")
        assert outcome.status == status, outcome.problems
        return f"{outcome.answer} {outcome.problems}"

    assert "not a number with a unit" in says("web1 duration=30", 1)
    assert "more than a day" in says("web1 duration=25h", 1)
    assert "no VM 'web'" in says("web", 1)
    assert "suspend its checks for 60min" in says("web1 test=True")
    assert "are not suspended" in says("web1 duration=0")
    assert "are suspended until" in says("web1 duration=2h")
    assert "count again" in says("web1 duration=0")

"""The end of a maintenance brings back the VMs that the host had, and restarts none for that."""

from __future__ import annotations

import pytest

from tests.simulated import simulated_node

BEGIN = "maintenance ha-host3 confirm=ha-host3 allow=resource_restart"
END = "maintenance ha-host3 end=True confirm=ha-host3"
BACK = "maintenance ha-host3 end=True move_back=True confirm=ha-host3"


def done(site, command):
    outcome = site.type(command)
    assert outcome.status == 0, outcome.problems
    return outcome.answer


def on_host(site):
    return sorted(site.cluster.hosts["ha-host3"].domains)


def moves(answer):
    return [(it["address"], it["new"]) for it in answer["changes"] if it["address"][:3] == "vm:"]


def test_a_vm_that_would_restart_stays_as_the_preview_says(site_with):
    site = site_with()
    done(site, "move_vm web1 to=ha-host3 confirm=web1")
    done(site, BEGIN)
    stopped, preview = [*site.cluster.stopped], done(site, f"{BACK} test=True")
    result = done(site, BACK)
    assert moves(preview) == moves(result) == [("vm:db1", "migrate live to ha-host3")]
    assert (on_host(site), site.cluster.stopped) == (["db1"], stopped)
    (note,) = (it for it in result["notes"] if it.startswith("web1 stays on"))
    assert note in preview["notes"]
    done(site, note.partition("kvmha.")[2].removesuffix(")"))
    assert on_host(site) == ["db1", "web1"]


def test_without_it_the_result_has_the_command_that_brings_them_back(site_with):
    site = site_with()
    done(site, BEGIN)
    assert done(site, END)["notes"][-1] == f"to bring db1 back: salt-run kvmha.{BACK}"
    assert not on_host(site)
    assert "not confirmed" in site.type(BACK.removesuffix(" confirm=ha-host3")).problems[0]
    done(site, BACK)
    assert on_host(site) == ["db1"] and not done(site, BACK)["changes"]


def test_a_second_maintenance_has_a_list_of_its_own(site_with):
    site = site_with()
    for command in (BEGIN, END, BEGIN, BACK):
        done(site, command)
    assert not on_host(site)


def test_a_vm_that_pacemaker_keeps_away_holds_no_other_back(site_with, monkeypatch):
    real = simulated_node.recorded

    def recorded(name):
        data = real(name)
        if name == "running_domains":  # only db1 was recorded while it ran
            return data | {"domains": data["domains"] | {"web1": data["domains"]["db1"]}}
        return data

    monkeypatch.setattr(simulated_node, "recorded", recorded)
    site = site_with({"vms[0].migrate": True})
    done(site, "move_vm web1 to=ha-host3")
    done(site, BEGIN)
    site.fault("ban", "vm-db1", "ha-host3")
    notes = done(site, BACK)["notes"]
    assert on_host(site) == ["web1"] and not site.cluster.stopped
    assert any("db1 stays on" in it and "would not run db1 on ha-host3" in it for it in notes)


@pytest.mark.parametrize("text", [None, "{"])
def test_without_its_record_the_host_still_returns(site_with, text):
    site = site_with()
    done(site, BEGIN)
    record = site.folder / "evacuated.json"
    record.write_text(text) if text else record.unlink()
    notes = done(site, BACK)["notes"]
    assert "this master has no record of the VMs that ran on ha-host3" in notes
    assert "ha-host3 is in service" in notes and not on_host(site)


def test_it_does_not_begin_a_maintenance(site_with):
    site = site_with()
    (problem,) = site.type(BACK.replace(" end=True", "")).problems
    assert problem.endswith(f"(hint: salt-run kvmha.{BACK})") and on_host(site) == ["db1"]

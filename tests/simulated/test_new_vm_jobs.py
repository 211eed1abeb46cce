"""The deployment of a new VM does no work for the other VMs after its first plan."""

from __future__ import annotations

from tests.simulated.simulated_world import SimulatedWorld


def test_the_jobs_for_a_new_vm(site_with, monkeypatch) -> None:
    site, start, jobs = site_with(), SimulatedWorld.start, []

    def counted(world, minions, function, kwargs, tell):
        jobs.append((kwargs.get("mods") or kwargs["name"].rpartition(".")[2], kwargs))
        return start(world, minions, function, kwargs, tell)

    monkeypatch.setattr(SimulatedWorld, "start", counted)
    disks = [{"file": "disk0.raw", "size": "1MiB"}]
    new = {"name": "app1", "type": "qemu", "migrate": False, "memory": "32MiB", "disks": disks}
    site.document = site.document | {"vms": [*site.document["vms"], new]}
    assert site.type("deploy").status == 0
    backup = "sealed_objects"
    assert [name for name, _ in jobs if name != "observe"] == [  # those wait for the guest
        *("survey", backup, "kvmha.node.vms", "offer", "survey", backup)
    ]
    assert "VM app1" in str(dict(jobs)["survey"]) and "web1" not in str(jobs)
    assert "corosync" not in str(dict(jobs)["survey"])

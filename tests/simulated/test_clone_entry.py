"""A clone that starts at once, and how a killed clone is given up."""

from __future__ import annotations

from kvmha.stack.vms.files.tasks.record import CLONE, INTERRUPTED, TaskRecord
from tests.simulated.simulated_clones import NodeWithClones


def test_a_clone_starts_at_once_and_a_second_run_changes_nothing(site_with):
    site = site_with({"vm_defaults": {"type": "qemu"}})
    assert site.type("deploy").status == 0
    assert site.type("clone_vm web1 copy1 start=True test=True").status == 0
    assert not list(site.folder.glob("vms/*"))
    notes = site.type("clone_vm web1 copy1 start=True").answer["notes"]
    assert notes == ["copy1 runs on ha-host1"]
    assert not site.type("clone_vm web1 copy1 start=True").answer["changes"]


def test_cancel_removes_a_killed_clone(site_with, monkeypatch):
    site, draft = site_with(), "/srv/vmstore/.web1.clone"
    killed = (TaskRecord("web1", CLONE, "ha-host1", 0.0, state=INTERRUPTED),)

    def listed(_node, mount):
        return killed if draft.startswith(f"{mount}/") else ()

    monkeypatch.setattr(NodeWithClones, "vm_tasks__listed", listed, raising=False)
    site.cluster.files.append(draft)
    assert site.type("cancel web1 test=True").answer["changes"] and draft in site.cluster.files
    answer = site.type("cancel web1").answer
    assert "changes" in answer and draft not in site.cluster.files, answer

"""The files that count as a VM's, in real folders: with its domain XML, and without."""

from __future__ import annotations

import pytest

from kvmha.core import files
from kvmha.core.errors import Refused
from kvmha.core.runner import Runner
from kvmha.stack.host import host
from kvmha.stack.pillar import load
from kvmha.stack.vms.actions import leftovers

OWN = ("disk0.qcow2", ".disk1.qcow2.ha-host1.partial", "disks.json", ".app1.xml.0123abcd")
OTHERS = ("leap.iso", "disk0.qcow2.old", ".leap.iso.ha-host1.partial", "sub/disk0.qcow2")


@pytest.fixture
def folder(tmp_path):
    (tmp_path / "app1").mkdir()
    return tmp_path / "app1"


@pytest.fixture
def uses(monkeypatch):
    """Return the list that stands in for the paths that resources and domains use."""
    listed = []
    monkeypatch.setattr(leftovers, "_uses", lambda *_: listed)
    return listed


@pytest.fixture
def spec(example, tmp_path, monkeypatch):
    monkeypatch.setattr(host, "type_at", lambda _: "ocfs2")
    pillar = example("lab")
    filesystem = pillar["storage"]["filesystems"][0] | {"mount": str(tmp_path)}
    return load(pillar | {"storage": pillar["storage"] | {"filesystems": [filesystem]}})


@pytest.fixture
def delete(spec, folder, uses):
    """Return a function that deletes app1, whose entry names two disks, and returns the plan."""
    named = [str(folder / name) for name in ("app1.xml", "disk0.qcow2", "disk1.qcow2")]

    def run():
        todo = leftovers.plan(Runner(), spec, "app1", named)
        assert todo == leftovers.listing(spec, "app1", named)
        return todo.carry_out(None, lambda: leftovers.apply(spec, "app1", todo))

    return run


@pytest.mark.parametrize("names", [OWN, ()])
def test_the_folder_of_a_failed_creation_goes(folder, delete, names):
    for name in names:
        files.write(folder / name, "")
    assert len(delete().changes) == (len(names) or 1) and not folder.exists()
    assert not delete()


def test_without_the_xml_other_files_stay(folder, delete):
    for name in (*OWN, *OTHERS):
        files.write(folder / name, "")
    assert "is kept, since it has other files" in delete().notes[0]
    assert {str(it.relative_to(folder)) for it in folder.rglob("*")} == {*OTHERS, "sub"}


def test_a_folder_without_the_xml_needs_an_entry_and_is_no_link(folder, spec, delete):
    files.write(folder / "disk0.qcow2", "")
    assert not leftovers.plan(Runner(), spec, "app1")
    folder.symlink_to(folder.rename(folder.with_name("elsewhere")))
    assert not delete() and (folder / "disk0.qcow2").exists()


def test_a_disk_that_another_vm_uses_is_refused_while_the_vm_still_runs(folder, spec, uses, delete):
    files.write(disk := folder / "disk0.qcow2", "")
    todo = leftovers.listing(spec, "app1", [str(disk)])
    uses += [("app1", str(disk)), ("vm-app1", str(disk))]
    leftovers.refuse_others(Runner(), spec, "app1", todo)
    uses.insert(0, ("web1", str(disk)))
    with pytest.raises(Refused, match="web1 uses"):
        leftovers.refuse_others(Runner(), spec, "app1", todo)
    with pytest.raises(Refused, match="web1 uses"):
        delete()

"""Only a directory with the test's marker is deleted."""

from __future__ import annotations

import pytest

from kvmha.core.errors import Refused
from kvmha.core.runner import Runner
from kvmha.operations.acceptance import folder
from kvmha.operations.acceptance.on_node import Traces, refuse_foreign
from kvmha.stack.host import host
from kvmha.stack.pillar import load
from kvmha.stack.pillar.acceptance_vm import NAME


@pytest.fixture(name="spec")
def spec_on_tmp_path(example, changed, tmp_path, monkeypatch):
    monkeypatch.setattr(host, "mounts", lambda: {str(tmp_path): {"device": "x", "type": "ocfs2"}})
    return load(changed(example("lab"), {"storage.filesystems[0].mount": str(tmp_path)}))


def test_a_directory_that_never_got_its_xml_is_deleted(spec, tmp_path):
    folder.make(str(tmp_path))
    assert folder.found(spec) == {str(tmp_path / NAME): True}
    folder.delete(Runner(), spec)
    assert not list(tmp_path.glob(f"*{NAME}*"))


def test_another_directory_is_neither_deleted_nor_replaced(spec, tmp_path):
    disk = tmp_path / NAME / "disk0.raw"
    disk.parent.mkdir()
    disk.write_text("data")
    with pytest.raises(OSError, match="not empty"):
        folder.make(str(tmp_path))
    folder.delete(Runner(), spec)
    assert disk.read_text() == "data"


def test_a_resource_with_another_xml_is_foreign():
    own = {f"/srv/{NAME}": True}
    refuse_foreign({"a": Traces(own, f"/srv/{NAME}/{NAME}.xml", has_domain=True)})
    with pytest.raises(Refused, match="the resource"):
        refuse_foreign({"a": Traces(own, "/etc/libvirt/qemu/other.xml")})

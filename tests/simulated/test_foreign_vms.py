"""A maintenance does not unmount a filesystem below a VM that Pacemaker does not know."""

from __future__ import annotations

from kvmha.operations.storage.filesystem_removal import on_node

STATUS = """<domstatus><domain><devices><disk><source file="/data/old1.raw"/>
<mirror><source file="/srv/vmstore/old1/vda.qcow2"/></mirror>
</disk></devices></domain></domstatus>"""


def test_the_copy_of_a_killed_adoption_keeps_its_host_in_service(site_with, tmp_path, monkeypatch):
    monkeypatch.setattr(on_node, "RUNNING", str(tmp_path))
    (tmp_path / "old1.xml").write_text(STATUS)
    site = site_with()
    site.fault("foreign_vm", "ha-host2")
    refused = site.type("maintenance ha-host2 confirm=ha-host2 allow=resource_restart")
    assert "old1 uses a cluster filesystem" in str(refused.problems)

"""The real Linux guest, exported as an OVA, boots from what a deployment defines. Needs no lab."""

from __future__ import annotations

import pytest

from kvmha.core.wait import eventually
from lab import linux_guest
from tests.support.real import disks, libvirtd
from tests.support.real.exported_vms import (
    BOOTS_DATA,
    GENID,
    IDENTITY,
    UUID,
    Importer,
    manifest,
    ova,
    ovf_with,
    vmdk,
    vmx_with,
)

pytestmark = pytest.mark.timeout(1800)
_BRIDGE = "ip link add br0 type bridge"


def test_the_guest_boots_from_its_second_disk_and_has_its_identity(example, tmp_path, monkeypatch):
    node = Importer.make(example("lab"), tmp_path / "store", monkeypatch)
    data = tmp_path / "data"
    disks.sparse(data, 2 * disks.MIB)
    members = {
        "vm.ovf": ovf_with(IDENTITY, BOOTS_DATA).encode(),
        "system.vmdk": vmdk(data, tmp_path / "first.vmdk").read_bytes(),
        "data.vmdk": vmdk(linux_guest.image(), tmp_path / "second.vmdk").read_bytes(),
    }
    entry = node.run(ova(node.inbox / "vm.ova", members | {"vm.mf": manifest(members)}), name="a1")
    assert len(node.deploy(entry | {"heartbeat": "serial"}).changes) == 1
    log = node.store / "a1/serial.log"

    def missing():
        text = log.read_text(errors="replace")
        return "" if "journal intact" in text and f"{2:010}" in text else text or "silent"

    with libvirtd.private(tmp_path, libvirtd.QEMU_CONF, _BRIDGE) as uri:
        disks.run("virsh", "-c", uri, "create", f"{node.store}/a1/a1.xml")
        eventually(missing, timeout=1200, interval=2)
        assert "00:50:56:ab:02:c9" in disks.run("virsh", "-c", uri, "domiflist", "a1")
        for query, value in (("query-uuid", UUID), ("query-vm-generation-id", GENID)):
            assert value in disks.run("virsh", "-c", uri, "qemu-monitor-command", "a1", query)


@pytest.mark.parametrize("guest", ["sles15-64", "windows2019srv-64"])
@pytest.mark.parametrize("is_secure", [True, False])
def test_libvirt_finds_the_firmware_of_the_source(guest, is_secure, example, tmp_path, monkeypatch):
    node = Importer.make(example("lab"), tmp_path / "store", monkeypatch)
    for name in ("system", "data"):
        disks.run("qemu-img", "create", "-f", "vmdk", f"{node.inbox}/{name}.vmdk", "1M")
    keys = {"guestOS": guest, "uefi.secureBoot.enabled": str(is_secure)}
    keys |= {"cpuid.coresPerSocket": "2", "ethernet0.startConnected": "FALSE"}
    (node.inbox / "vm.vmx").write_text(vmx_with(IDENTITY | keys), encoding="utf-8")
    node.deploy(node.run(node.inbox / "vm.vmx", name="a1"))
    settings = libvirtd.QEMU_CONF + 'swtpm_user = "root"\nswtpm_group = "root"\n'
    with libvirtd.private(tmp_path, settings, _BRIDGE) as uri:
        disks.run("virsh", "-c", uri, "create", "--paused", f"{node.store}/a1/a1.xml")
        live = disks.run("virsh", "-c", uri, "dumpxml", "a1")
        assert all(part in live for part in (UUID, GENID, "cores='2'", "<link state='down'/>"))
        disks.run("virsh", "-c", uri, "destroy", "a1")
    has_keys = b"Microsoft" in (node.store / "a1/a1_VARS.fd").read_bytes()
    assert has_keys == is_secure

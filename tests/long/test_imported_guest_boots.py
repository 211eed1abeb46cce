"""The real Linux guest, exported as an OVA, boots from what a deployment defines. Needs no lab."""

from __future__ import annotations

import pytest

from kvmha.core.wait import eventually
from lab import linux_guest
from tests.contract import disks, libvirtd
from tests.contract.exported_vms import OVF, VMX, Importer, manifest, ova, vmdk

pytestmark = pytest.mark.timeout(1800)
_BRIDGE = "ip link add br0 type bridge"


def test_the_guest_boots_from_its_first_disk_and_has_its_mac(example, tmp_path, monkeypatch):
    node = Importer.make(example("lab"), tmp_path / "store", monkeypatch)
    data = tmp_path / "data"
    disks.sparse(data, 2 * disks.MIB)
    members = {
        "vm.ovf": OVF.encode(),
        "data.vmdk": vmdk(data, tmp_path / "data.vmdk").read_bytes(),
        "system.vmdk": vmdk(linux_guest.image(), tmp_path / "system.vmdk").read_bytes(),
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


@pytest.mark.parametrize("guest", ["sles15-64", "windows2019srv-64"])
@pytest.mark.parametrize("is_secure", [True, False])
def test_libvirt_finds_the_firmware_of_the_source(guest, is_secure, example, tmp_path, monkeypatch):
    node = Importer.make(example("lab"), tmp_path / "store", monkeypatch)
    for name in ("system", "data"):
        disks.run("qemu-img", "create", "-f", "vmdk", f"{node.inbox}/{name}.vmdk", "1M")
    settings = f'guestOS = "{guest}"\nuefi.secureBoot.enabled = "{is_secure}"\n'
    (node.inbox / "vm.vmx").write_text(VMX + settings, encoding="utf-8")
    node.deploy(node.run(node.inbox / "vm.vmx", name="a1"))
    settings = libvirtd.QEMU_CONF + 'swtpm_user = "root"\nswtpm_group = "root"\n'
    with libvirtd.private(tmp_path, settings, _BRIDGE) as uri:
        disks.run("virsh", "-c", uri, "create", "--paused", f"{node.store}/a1/a1.xml")
        disks.run("virsh", "-c", uri, "destroy", "a1")
    has_keys = b"Microsoft" in (node.store / "a1/a1_VARS.fd").read_bytes()
    assert has_keys == is_secure

"""What a running domain takes at once, what it remembers, and which hosts can tag its frames."""

from __future__ import annotations

import pytest

from kvmha.stack.pillar import load
from kvmha.stack.vms.actions.definition import vlans
from kvmha.stack.vms.domain import desired as domain_desired
from kvmha.stack.vms.domain import format as domain
from kvmha.stack.vms.domain.live import live, record
from tests.unit.stack.vms.domain.test_identity import DISKS, deploy_function

__all__ = ["deploy_function"]


def test_a_disk_that_only_changes_its_bus_is_not_unplugged(deployed):
    running = deployed({"disks": [DISKS[0], DISKS[4]]})
    stored = deployed({"disks": [DISKS[0] | {"bus": "scsi"}, DISKS[4]]}, running)
    found = live("db1", domain.parse(running), domain.parse(stored))
    assert not found.steps and found.rest


def test_what_waits_for_the_start_is_still_told_after_a_live_change(deployed):
    running = deployed({"disks": [DISKS[5]]})
    desired = domain.parse(deployed({"disks": [DISKS[0]]}, running))
    found = live("db1", domain.parse(running), desired)
    names = record(domain.parse(running), desired, found.steps).split(">")[1].split()
    assert {"disk[sda]", "disk[vda]"} <= set(names)


def test_a_seed_that_leaves_is_no_loss_for_the_guest(deployed):
    running = deployed({"disks": [DISKS[0]], "seed": {"network_config": "version: 2"}})
    stored = deployed({"disks": [DISKS[0]]}, running)
    assert not live("db1", domain.parse(running), domain.parse(stored)).outstanding


def test_all_processors_of_a_vm_are_no_difference(deployed):
    stored = deployed({"vcpus": 2, "domain": {"vcpu": {"current": 2}}})
    running = stored.replace(' current="2"', "")  # as libvirt prints it
    assert not live("db1", domain.parse(running), domain.parse(stored)).outstanding


@pytest.fixture(name="tagged")
def spec_with_a_card(example, changed, tmp_path, monkeypatch):
    monkeypatch.setattr(vlans, "NET", tmp_path)

    def spec(card, **keys):
        vm = {"name": "db1", "memory": "1GiB", "interfaces": [card | {"vlan": 42}], **keys}
        networks = [{"name": "lan", "type": "bridge", "bridge": "br0"}]
        more = {"vms": [vm], "validate": None, "libvirt": {"networks": networks}}
        return load(changed(example("three_node"), more))

    return spec


def test_a_card_has_its_tag_and_its_switch(tagged):
    spec = tagged({"bridge": "ovs0", "openvswitch": True})
    card = domain_desired.build(spec, spec.vms[0]).find("devices/interface")
    assert card.xpath("virtualport/@type | vlan/tag/@id") == ["openvswitch", "42"]


@pytest.mark.parametrize(
    ("card", "host", "reason"),
    [
        ({"bridge": "br0"}, ("9.0.0", "1"), "needs libvirt 11.0, and this is 9.0.0"),
        ({"network": "lan"}, ("11.3.0", "0"), "would ignore the tag"),
        ({"bridge": "br0"}, ("", "0"), "would ignore the tag"),
        ({"bridge": "br0"}, ("", "1"), ""),
        ({"bridge": "br0"}, ("11.3.0", "1"), ""),
        ({"bridge": "br0", "openvswitch": True}, ("9.0.0", "0"), ""),
    ],
)
def test_a_host_that_cannot_tag_is_named(tagged, card, host, reason, monkeypatch):
    version, filtering = host
    (vlans.NET / "br0/bridge").mkdir(parents=True)
    (vlans.NET / "br0/bridge/vlan_filtering").write_text(f"{filtering}\n")
    monkeypatch.setattr(vlans, "_libvirt_version", lambda _: version)
    spec = tagged(card, avoid=["ha-host2"])
    found = "".join(vlans.problems(None, spec, spec.vms, "ha-host1"))
    assert reason in found and bool(found) == bool(reason)
    assert not list(vlans.problems(None, spec, spec.vms, "ha-host2"))


MAC = "52:54:00:00:00:01"
TAGS = "<vlan trunk='yes'><tag id='10'/><tag id='20'/></vlan>"


@pytest.mark.parametrize(
    "devices",
    [
        {"interfaces": [{"mac": MAC, "vlan": {"trunk": "yes", "tags": [{"id": 10}, {"id": 20}]}}]},
        {"interfaces": [{"mac": MAC, "raw": [TAGS]}]},
        {"raw": [f"<interface type='network'><source network='lan'/>{TAGS}</interface>"]},
        {"raw": [f"<interface type='direct'><source dev='eth0' mode='bridge'/>{TAGS}</interface>"]},
    ],
)
def test_a_trunk_is_checked_in_each_form(tagged, devices, monkeypatch):
    monkeypatch.setattr(vlans, "_libvirt_version", lambda _: "10.0.0")
    spec = tagged({}, interfaces=[{"bridge": "br0", "mac": MAC}], domain={"devices": devices})
    assert "cannot use VLAN 10, 20" in "".join(vlans.problems(None, spec, spec.vms, "ha-host1"))

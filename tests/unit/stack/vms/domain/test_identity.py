"""Disks and network cards keep target, MAC and PCI address over any edit of their lists."""

from __future__ import annotations

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from kvmha.core.errors import Refused
from kvmha.stack.pillar import load
from kvmha.stack.vms.domain import desired
from kvmha.stack.vms.domain import format as domain
from kvmha.stack.vms.domain import live as domain_live

BUSES = ("virtio", "virtio", "virtio", "virtio", "scsi", "sata")
DISKS = [{"file": f"d{n}.raw", "size": "1GiB", "bus": bus} for n, bus in enumerate(BUSES)]
CARDS = [
    *({"bridge": f"br{n}"} for n in range(3)),
    {"bridge": "br0", "model": "e1000"},
    {"bridge": "br0", "vlan": 42},
    {"bridge": "br1", "mac": "52:54:00:00:00:07"},
]


@pytest.fixture(name="deployed", scope="module")
def deploy_function(example, changed):
    """Return a function: a VM's keys, and its stored XML -> the XML after a deployment."""

    def deployed(keys, text=None, *, older=False):
        vm = {"name": "db1", "memory": "1GiB", **keys}
        spec = load(changed(example("three_node"), {"vms": [vm], "validate": None}))
        if older:
            return domain.render(desired.build(spec, spec.vms[0]))
        text = desired.desired_xml(spec, spec.vms[0], desired.Observed(xml=text)) or text
        assert desired.desired_xml(spec, spec.vms[0], desired.Observed(xml=text)) is None
        return text

    return deployed


def identities(text):
    """Return the name and address of each device, by what the device is."""
    devices = domain.devices_by_name(domain.parse(text))
    found = {}
    for name, device in devices.items():
        what = name
        if device.tag in ("disk", "interface"):
            what = " ".join(
                device.xpath(
                    "source/@* | model/@type | vlan/tag/@id | mac/@address[contains(., ':00:00:')]"
                )
            )
        found[what] = (name, tuple(device.xpath("address/@*")))
    assert len(found) == len(devices)
    return found


def lists_of(items):
    return st.lists(st.sampled_from(items), unique_by=str)


EDITS = st.fixed_dictionaries(
    {
        "disks": lists_of(DISKS),
        "interfaces": lists_of(CARDS),
        "seed": st.sampled_from([{}, {"user_data": "#cloud-config"}]),
    }
)


@settings(max_examples=40, deadline=None)
@given(st.lists(EDITS, min_size=2, max_size=4), st.sampled_from(["q35", "pc"]), st.booleans())
def test_a_device_keeps_its_identity_over_any_edits(deployed, edits, machine, older):
    text = deployed(edits[0] | {"machine": machine}, older=older)
    for edit in edits[1:]:
        before, text = identities(text), deployed(edit | {"machine": machine}, text)
        after = identities(text)
        for device in before.keys() & after.keys():
            assert after[device] == before[device], device
        root = domain.parse(text)
        assert len(root.xpath("devices/disk[not(readonly)]")) == len(edit["disks"])
        assert len(root.xpath("devices/interface")) == len(edit["interfaces"])
        addresses = [address[:5] for _, address in after.values() if address]
        assert len(set(addresses)) == len(addresses)
        pci = root.xpath("devices/interface | devices/disk[target/@bus='virtio']")
        assert all((device.find("address") is None) == older for device in pci)


def test_the_disk_that_leaves_the_middle_of_the_list_is_the_one_unplugged(deployed):
    running = deployed({"disks": DISKS[:3]})
    stored = deployed({"disks": [DISKS[0], DISKS[2]]}, running)
    live = domain_live.live("db1", domain.parse(running), domain.parse(stored))
    assert [change.text() for change in live.outstanding] == [
        "- domain:db1:live:disk[vdb] (was /srv/vmstore/db1/d1.raw)  [resource_restart]"
    ]


def test_a_disk_that_replaces_the_first_is_the_first(deployed):
    before = deployed({"disks": DISKS[:2]})
    after = identities(deployed({"disks": [DISKS[2], DISKS[1]]}, before))
    assert after["/srv/vmstore/db1/d2.raw"] == identities(before)["/srv/vmstore/db1/d0.raw"]


def test_a_card_on_another_kind_of_network_keeps_mac_and_address(deployed):
    before = deployed({"interfaces": CARDS[:2]})
    root = domain.parse(before)
    card = root.find("devices/interface")
    card.set("type", "network")
    card.find("source").attrib.clear()
    card.find("source").set("network", "lan")
    assert identities(deployed({"interfaces": CARDS[:2]}, domain.render(root))) == identities(
        before
    )


def test_a_setting_for_a_target_that_a_disk_never_had_is_refused(deployed):
    before = deployed({"disks": DISKS[:3]})
    serial = {"devices": {"disks": [{"target": {"dev": "vdb"}, "serial": "BOOKS"}]}}
    with pytest.raises(Refused, match=r"d2.raw stays vdc .*change its target to vdc"):
        deployed({"disks": [DISKS[0], DISKS[2]], "domain": serial}, before)


def test_more_disks_than_root_ports_wait_for_the_next_start(deployed):
    running = deployed({"disks": DISKS[:1]})
    disks = [{"file": f"d{n}.raw", "size": "1GiB"} for n in range(8)]
    stored = deployed({"disks": disks}, running)
    live = domain_live.live("db1", domain.parse(running), domain.parse(stored))
    assert len(live.changes) == 6
    assert "domain:db1:disk[vdh]" in [change.address for change in live.rest]

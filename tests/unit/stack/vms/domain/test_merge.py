"""What leaves the pillar leaves the domain XML, at every depth; what others added stays."""

from __future__ import annotations

import pytest
from hypothesis import given, settings

from kvmha.stack.pillar import load
from kvmha.stack.vms.domain import defaults
from kvmha.stack.vms.domain import desired as domain_desired
from kvmha.stack.vms.domain import format as domain
from kvmha.stack.vms.domain import merge as domain_merge
from kvmha.stack.vms.domain.desired_firmware import in_folder
from tests.support.domain_leaves import CASES, exported, with_one_value_less, with_vm

NAMES = tuple(sorted(folder.name for folder in CASES.iterdir()))
CARD = {"type": "bridge", "mac": "52:54:00:56:00:01", "source": {"bridge": "br0"}}


def device(bus):
    address = {"domain": "0x0000", "bus": bus, "slot": "0x02", "function": "0x0"}
    return {"mode": "subsystem", "type": "pci", "managed": "yes", "source": {"address": address}}


LEFT = {
    "vlan and mtu of a card": (
        {"interfaces": [{**CARD, "mtu": 9000, "vlan": {"tags": [{"id": 42}]}}]},
        {"interfaces": [CARD]},
        ("mtu", "vlan"),
    ),
    "address a screen listens on": (
        {"graphics": [{"type": "vnc", "port": 5901, "listen": "0.0.0.0"}]},
        {"graphics": [{"type": "vnc", "port": 5901}]},
        ("0.0.0.0",),
    ),
    "disk that may be written again": (
        {"disks": [{"target": {"dev": "hda"}, "readonly": True}]},
        {"disks": [{"target": {"dev": "hda"}, "readonly": False}]},
        ("readonly",),
    ),
    "another device of the host": (
        {"hostdevs": [device("0x46")]},
        {"hostdevs": [device("0x47")]},
        ("0x46",),
    ),
    "one of two sound cards": (
        {"sounds": [{"model": "ich6", "codecs": ["duplex"]}, {"model": "ac97"}]},
        {"sounds": [{"model": "ac97"}]},
        ("ich6", "codec"),
    ),
}


@pytest.fixture(name="vm_of", scope="module")
def spec_with_devices(example, changed):
    return lambda devices: load(changed(example("lab"), {"vms[0].domain": {"devices": devices}}))


def applied(spec, text):
    """Return the plan for an XML, and the XML after it."""
    observed = domain_desired.Observed("ocfs2", True, text)
    changes = [
        change
        for change in domain_desired.plan(spec, spec.vms[0], observed).changes
        if ":file[" not in change.address
    ]
    return changes, domain_desired.desired_xml(spec, spec.vms[0], observed) or text


@pytest.mark.parametrize("name", LEFT)
def test_what_leaves_the_pillar_leaves_the_xml(name, vm_of):
    before, after, gone = LEFT[name]
    text = applied(vm_of(before), None)[1]
    assert all(removed in text for removed in gone)
    changes, text = applied(vm_of(after), text)
    assert changes
    values = " ".join(
        f"{path}={value}"
        for path, value in domain.values(domain.parse(text)).items()
        if not path.startswith("disk[hdd]")  # the CD drive
    )
    assert not [removed for removed in gone if removed in values]
    assert applied(vm_of(after), text)[0] == []


def test_an_address_that_libvirt_wrote_twice_changes_in_both_places(vm_of):
    """libvirt adds an element for the attribute, and refuses two that differ."""
    open_to_all, _, _ = LEFT["address a screen listens on"]
    text = applied(vm_of(open_to_all), None)[1]
    screen = '<graphics type="vnc" port="5901" listen="0.0.0.0"'
    listen = '<listen type="address" address="0.0.0.0"/>'
    assert f"{screen}/>" in text
    text = text.replace(f"{screen}/>", f"{screen}>{listen}</graphics>")
    assert applied(vm_of(open_to_all), text)[0] == []
    inside = {"graphics": [{"type": "vnc", "port": 5901, "listen": "127.0.0.1"}]}
    assert applied(vm_of(inside), text)[1].count('"127.0.0.1"') == 2
    closed = {"graphics": [{"type": "vnc", "port": 5901}]}
    assert "0.0.0.0" not in applied(vm_of(closed), text)[1]


def test_what_was_there_before_the_pillar_named_it_leaves_with_it_too(vm_of):
    card = {**CARD, "mtu": 9000}
    root = domain.parse(applied(vm_of({"interfaces": [card]}), None)[1])
    root.find("metadata").remove(root.find(f"metadata/{domain.OWNED}"))  # as if written by hand
    (recorded,), text = applied(vm_of({"interfaces": [card]}), domain.render(root))
    assert recorded.address == "domain:web1:metadata.owned"
    assert not recorded.disruption
    assert "9000" not in applied(vm_of({"interfaces": [CARD]}), text)[1]


def test_what_somebody_added_inside_of_our_device_stays(vm_of):
    text = applied(vm_of({"interfaces": [{**CARD, "mtu": 9000}]}), None)[1]
    text = text.replace('<mtu size="9000"/>', '<mtu size="9000"/><link state="down"/>')
    text = applied(vm_of({"interfaces": [CARD]}), text)[1]
    assert "<mtu" not in text
    assert '<link state="down"/>' in text


def meaning(root):
    """Return what an XML says, without our record and the identity that a machine keeps.

    A device that took the place of another stands at the end: the sequence is left out.
    """
    root = defaults.lasting(root)
    for extra in root.xpath("metadata | uuid | devices[not(*)]"):
        root.remove(extra)
    parts = [*root.xpath("*[not(self::devices)]"), *root.xpath("devices/*")]
    explicit = (part for part in parts if not defaults.is_default(part))
    return sorted(str(defaults.canonical(part)) for part in explicit)


@settings(max_examples=150, deadline=None)
@given(case=with_one_value_less(NAMES))
def test_any_value_of_an_export_leaves_with_the_pillar(case, lab):
    name, whole, less, place = case
    first, then = with_vm(lab, whole), with_vm(lab, less)
    before = domain_desired.build(first, first.vms[0])
    desired = domain_desired.build(then, then.vms[0])
    after = domain_merge.merge(before, desired)
    assert meaning(after) == meaning(desired), (name, place)
    text = domain.render(in_folder(after, then, then.vms[0]))
    assert applied(then, text)[0] == [], (name, place)


@pytest.fixture(name="lab", scope="module")
def lab_spec(example):
    return load(example("lab"))


def test_every_case_can_lose_something():
    assert all(exported(name)["domain"] for name in NAMES)

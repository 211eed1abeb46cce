"""OVF and VMX files as people save them, and the pillar entry that they lead to."""

from __future__ import annotations

import re
from dataclasses import replace

import pytest

from kvmha.core.errors import KvmhaError
from kvmha.core.values import MIB
from kvmha.operations.vm.importing import desired, format_ovf, format_vmx
from kvmha.operations.vm.importing.desired import Abilities, Drivers, Survey
from kvmha.operations.vm.importing.machine import Card, Machine, SourceDisk
from kvmha.stack.pillar import load
from kvmha.stack.vms.domain.desired import complete
from tests.support.check_all import check_all
from tests.support.real.exported_vms import (
    BOOTS_DATA,
    CASES,
    GENID,
    IDENTITY,
    OVF,
    UUID,
    VMX,
    ovf_with,
    vmx_with,
)

VSPHERE = Machine(
    "Büro 1",
    "debian12_64Guest",
    160 * MIB,
    disks=(
        SourceDisk("scsi0:2", "system.vmdk", 32 * MIB),
        SourceDisk("scsi0:10", "data.vmdk", 2 * MIB),
        SourceDisk("scsi1:0", "", 3 * MIB),
    ),
    cards=(Card("VM Network", "00:50:56:ab:02:c9"),),
    left_out=("CD drive",),
)
WORKSTATION = Machine(
    'Büro "1"',
    "sles15-64",
    160 * MIB,
    2,
    is_uefi=True,
    has_secure_boot=True,
    disks=tuple(replace(disk, size=0) for disk in VSPHERE.disks[:2]),
    cards=(Card("bridged", "00:0c:29:00:00:01"), Card("nat", "00:50:56:00:00:02")),
    left_out=("CD drive sata0:1",),
)
VIRTUALBOX = Machine(
    "till",
    "Windows10_64",
    2048 * MIB,
    2,
    is_uefi=True,
    disks=(SourceDisk("sata0:0", "till-disk001.vmdk", 2 * MIB),),
    cores=2,
    cards=(Card("Bridged", "08:00:27:ab:00:02"),),
)


@check_all("encoding", ["utf-8", "utf-8-sig", "cp1252", "utf-16", "utf-16-le", "utf-16-be"])
def test_any_encoding_and_line_end(encoding):
    for end in ("\n", "\r\n"):
        assert format_vmx.parse(VMX.replace("\n", end).encode(encoding), "a.vmx") == WORKSTATION
        assert format_ovf.parse(OVF.replace("\n", end).encode(encoding), "a.ovf") == VSPHERE


def test_the_declared_encoding_and_any_case_of_keys():
    text = re.sub(r"(?m)^[^=]+", lambda key: key[0].upper(), VMX)
    text = text.replace("windows-1252", "Shift_JIS").replace("Büro", "事務")
    assert format_vmx.parse(text.encode("shift_jis"), "") == replace(WORKSTATION, name='事務 "1"')


def test_virtualbox():
    assert format_ovf.parse((CASES / "virtualbox.ovf").read_bytes(), "a.ovf") == VIRTUALBOX


def test_the_disk_that_boots_is_first():
    machine = format_vmx.parse(f'{VMX}bios.hddOrder = "scsi0:10"'.encode(), "a.vmx")
    assert [disk.file for disk in machine.disks] == ["data.vmdk", "system.vmdk"]


@check_all("name", ["/srv/a.vmdk", "../a.vmdk", "b/../../a", "C:\\a.vmdk", "file:a", "nbd://h/a"])
def test_a_file_outside_is_an_obstacle(name):
    for parse, text in ((format_vmx.parse, VMX), (format_ovf.parse, OVF)):
        (obstacle,) = parse(text.replace("data.vmdk", name).encode(), "vm").obstacles
        assert f"names a file that is not beside it: {name!r}" in obstacle


@check_all("encoding", ["utf-8", "utf-16"])
def test_an_entity_is_refused(encoding):
    text = OVF.replace("<Envelope", '<!DOCTYPE e [<!ENTITY x SYSTEM "other">]><Envelope')
    with pytest.raises(KvmhaError, match="has a DOCTYPE"):
        format_ovf.parse(text.replace("Büro", "&x;").encode(encoding), "a.ovf")


def test_all_obstacles_of_a_vmx():
    more = 'checkpoint.vmState = "a.vmss"\nscsi0:2.sharing = "multi-writer"\nguestOS = "arm-other"'
    machine = format_vmx.parse((VMX.replace("memsize", "x") + more).encode(), "a.vmx")
    found = [*machine.obstacles, *desired.obstacles(machine, has_drivers=False)]
    words = ["suspended", "ARM", "shared", "no memory", "may lack virtio"]
    assert all(word in text for word, text in zip(words, found, strict=True))


def test_networks_are_mapped_to_what_all_nodes_have(example):
    cluster = load(example("lab"))
    nodes = {"a": Abilities(False, ("br0", "br1"), ()), "b": Abilities(False, ("br0",), ())}

    def connect(networks):
        places, problems = desired.connections(cluster, WORKSTATION, networks, nodes)
        return [text.partition(" (hint")[0] for text in problems] or places

    assert connect("br0") == [{"bridge": "br0"}] * 2
    tagged = {"bridge": "br0", "vlan": 7}
    assert connect({"nat": tagged, "bridged": "br0"}) == [{"bridge": "br0"}, tagged]
    assert connect({"NAT": "br0", "bridged": "br1"}) == [
        "the VM has no network 'NAT'",
        "bridge br1 is missing on b",
        "the network 'nat' is not mapped",
    ]


@check_all(
    "case",
    [
        (VSPHERE, ("", "", "utc", 0)),
        (WORKSTATION, ("efi", "yes", "utc", 0)),
        (replace(WORKSTATION, has_secure_boot=False, has_tpm=True), ("efi", "no", "utc", 1)),
        (VIRTUALBOX, ("efi", "no", "localtime", 1)),
        (replace(VIRTUALBOX, is_uefi=False), ("", "", "localtime", 0)),
    ],
)
def test_the_entry_keeps_firmware_and_macs(case, example):
    machine, expected = case
    places = [{"bridge": "br0"}] * len(machine.cards)
    entry = desired.entry(Survey(machine, "new", "", ""), "vmstore", places, Drivers())
    pillar = example("lab")
    cluster = load(pillar | {"vms": [*pillar["vms"], entry], "vm_defaults": {"os": "windows"}})
    root = complete(cluster, cluster.vms[-1], None, {})
    paths = ("os/@firmware", "os/firmware/*[@name='enrolled-keys']/@enabled", "clock/@offset")
    assert (*(root.xpath(f"string({p})") for p in paths), len(root.xpath("//tpm"))) == expected
    assert root.xpath("//interface/mac/@address") == [card.mac for card in machine.cards]


def deployed(machine, example):
    """Return the domain XML and the preview."""
    survey, places = Survey(machine, "new", "", ""), [{"bridge": "br0"}] * len(machine.cards)
    entry = desired.entry(survey, "vmstore", places, desired.own_drivers(machine))
    pillar = example("lab")
    cluster = load(pillar | {"vms": [*pillar["vms"], entry]})
    return complete(cluster, cluster.vms[-1], None, {}), "\n".join(desired.hardware(survey))


def test_ovf_and_vmx_give_the_same_machine(example):
    keys = {"numvcpus": "8", "cpuid.coresPerSocket": "4", "bios.hddOrder": "ide0:0, scsi0:10"}
    vmx = vmx_with(IDENTITY | keys | {"ethernet0.startConnected": "FALSE"})
    ovf = ovf_with(IDENTITY | {"virtualHW.version": ""}, BOOTS_DATA)
    for old, new in {
        ">1</rasd:VirtualQuantity>": ">8</rasd:VirtualQuantity><CoresPerSocket>4</CoresPerSocket>",
        "00:50:56:AB:02:C9</rasd:Address>": "</rasd:Address>",
        "<rasd:Connection>": "<AutomaticAllocation>false</AutomaticAllocation><rasd:Connection>",
        "<Item>": "<System><VirtualSystemType>vmx-11 vmx-13</VirtualSystemType></System><Item>",
    }.items():
        ovf = ovf.replace(old, new, 1)
    for machine in (format_vmx.parse(vmx.encode(), "a"), format_ovf.parse(ovf.encode(), "a")):
        root, preview = deployed(machine, example)
        assert (root.findtext("uuid"), root.findtext("genid")) == (UUID, GENID)
        assert root.find("cpu/topology").attrib == {"sockets": "2", "cores": "4", "threads": "1"}
        assert root.findtext("cpu/model")
        assert root.xpath("//disk/source/@file")[0].endswith("disk1.qcow2")
        links = [card.xpath("string(link/@state)") for card in root.xpath("//interface")]
        assert links == ["down", ""][: len(machine.cards)]
        assert re.search(r"data\.vmdk.*, boots", preview) and "link down" in preview


def test_the_uuid_is_the_one_that_the_guest_saw():
    plain, old = "421f245c-7fa8-60fa-6af6-a46351ced0eb", {"virtualHW.version": "11"}
    for keys, expected in (
        (old, plain),
        ({"acpi.smbiosVersion2.7": "FALSE"}, plain),
        (old | {"guestOS": "windows7-64"}, UUID),
        ({"uuid.bios": "00" * 16}, ""),
    ):
        assert format_vmx.parse(vmx_with(IDENTITY | keys).encode(), "a").uuid == expected
    text = (CASES / "virtualbox.ovf").read_text().replace('name="till"', f'uuid="{{{plain}}}"')
    assert format_ovf.parse(text.encode(), "a").uuid == UUID
    text = text.replace("<Network>", '<SmbiosUuidLittleEndian enabled="true"/><Network>')
    machine = format_ovf.parse(text.replace('slot="1"', 'cable="false"').encode(), "a")
    assert (machine.uuid, machine.cards[0].is_connected) == (plain, False)


def test_unchanged_windows_boots_from_sata_and_can_use_all_cpus(example):
    root, preview = deployed(replace(VIRTUALBOX, is_uefi=False, vcpus=8, cores=3), example)
    assert root.xpath("//disk[source]/target/@bus") == ["sata"]
    assert root.xpath("cpu/topology/@sockets") == ["1"] and root.findtext("genid")
    for words in ("no usable layout", "UUID: a new one", "generation ID: a new one"):
        assert words in preview


@check_all("line", ["SHA2-256(a b)= {}", "sha-256 (./a b) = {}", "{}  a b", "{} *C:\\out\\a b"])
def test_the_spellings_of_a_checksum(line):
    data = f"# built today\r\n{line.format('AB' * 32)}\r\n".encode("utf-8-sig")
    assert format_ovf.checksums(data, "a.mf") == [("a b", f"sha256:{'ab' * 32}")]
    with pytest.raises(KvmhaError, match="line 2: expected"):
        format_ovf.checksums(data.replace(b"AB", b"", 1), "a.mf")


def test_the_manual_s_switch_to_virtio_keeps_the_boot_disk(example):
    stored, _ = deployed(VIRTUALBOX, example)
    survey, pillar = Survey(VIRTUALBOX, "new", "", ""), example("lab")
    for bus, first in (("sata", "sda"), ("virtio", "vda")):
        entry = desired.entry(survey, "vmstore", [{"bridge": "br0"}], Drivers(bus))
        entry["disks"].append({"file": "probe.qcow2", "size": "1GiB", "target": "vdz"})
        cluster = load(pillar | {"vms": [*pillar["vms"], entry]})
        stored = complete(cluster, cluster.vms[-1], stored, {})
        assert stored.xpath("//disk[contains(source/@file, 'disk0')]/target/@dev") == [first]

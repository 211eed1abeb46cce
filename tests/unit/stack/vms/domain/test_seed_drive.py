"""Which drive holds the seed, and that it disturbs no other."""

from __future__ import annotations

import pytest

from kvmha.stack.pillar import load
from kvmha.stack.vms.domain import desired
from kvmha.stack.vms.domain import format as domain
from kvmha.stack.vms.domain.desired_installer import install_root
from tests.conftest import ROOT

SEED = {"seed": {"network_config": "version: 2"}}
FIRST, SECOND = ({"file": f"d{n}.raw", "size": "1GiB"} for n in range(2))
# As the last release wrote it, for disks: [FIRST] and SEED.
RELEASED = (ROOT / "tests/cases/seed/released.xml").read_text()


@pytest.fixture(name="spec_of")
def spec_function(example, changed):
    def spec_of(**keys):
        vm = {"name": "db1", "memory": "1GiB", **keys}
        return load(changed(example("three_node"), {"vms": [vm], "validate": None}))

    return spec_of


def written(spec, text=None):
    return desired.desired_xml(spec, spec.vms[0], desired.Observed(xml=text)) or text


def drives(text):
    return [
        " ".join(disk.xpath("@device | target/@dev") + [tag.tag for tag in disk.xpath("readonly")])
        for disk in domain.parse(text).iterfind("devices/disk[source]")
    ]


@pytest.mark.parametrize(
    ("bus", "expected"),
    [
        ("virtio", ["disk vda", "disk vdzz readonly"]),
        ("scsi", ["disk sda", "disk vdzz readonly"]),
        ("sata", ["disk sda", "cdrom sdf readonly"]),
    ],
)
def test_a_new_seed_is_on_virtio_unless_the_guest_may_lack_the_driver(spec_of, bus, expected):
    assert drives(written(spec_of(disks=[FIRST | {"bus": bus}], **SEED))) == expected


def test_a_seed_on_sata_stays_there_until_it_has_left_the_pillar(spec_of):
    assert drives(written(spec_of(disks=[FIRST], **SEED), RELEASED)) == drives(RELEASED)
    grown = written(spec_of(disks=[FIRST, SECOND], **SEED), RELEASED)
    assert drives(grown) == ["disk vda", "cdrom sdf readonly", "disk vdb"]
    without = written(spec_of(disks=[FIRST]), RELEASED)
    assert drives(written(spec_of(disks=[FIRST], **SEED), without))[1] == "disk vdzz readonly"


def test_the_seed_takes_no_disk_s_target_and_never_becomes_the_first(spec_of):
    text = written(spec_of(disks=[FIRST], **SEED))
    more = written(spec_of(disks=[FIRST, SECOND], **SEED), text)
    assert drives(more) == ["disk vda", "disk vdb", "disk vdzz readonly"]
    other = written(spec_of(disks=[FIRST | {"bus": "sata"}], **SEED), text)
    assert drives(other) == ["disk sda", "disk vdzz readonly"]


def test_an_installer_sees_the_seed(spec_of):
    spec = spec_of(disks=[FIRST], install={"iso": "/dvd.iso"}, **SEED)
    root = install_root(domain.parse(written(spec)), spec.vms[0], {})
    assert drives(domain.render(root)) == ["disk vda", "disk vdzz readonly"]

"""Volumes, devices, seeds and installers: plans and XML. Cases: tests/cases/vm_disks."""

from __future__ import annotations

import dataclasses
from pathlib import Path

import pytest
import yaml

from kvmha.core.consent import Signature
from kvmha.core.errors import KvmhaError
from kvmha.stack.pillar import load
from kvmha.stack.vms.domain import desired
from kvmha.stack.vms.domain import desired_disks as domain_disks
from kvmha.stack.vms.domain import format as domain
from kvmha.stack.vms.domain.desired_installer import install_root
from kvmha.stack.vms.domain.format_image import Image
from tests.conftest import ROOT

CASES = sorted((ROOT / "tests/cases/vm_disks").iterdir())
SPEC = ROOT / "pillar" / "examples" / "vm_disks.sls"


def case_parts(case: Path):
    """Return spec, VM and observation of a case: its folder is there, its XML as wanted."""
    spec = load(yaml.safe_load((case / "spec.yaml").read_text()))
    recorded = yaml.safe_load((case / "observed.yaml").read_text())
    blocks = {
        place: domain_disks.Block(
            disk["size"],
            tuple(Signature(*signature) for signature in disk.get("found", ())),
            disk.get("record", ""),
            stamp=lambda: "5ea1",
        )
        for place, disk in recorded.pop("blocks", {}).items()
    }
    images = {name: Image(*image) for name, image in recorded.pop("images", {}).items()}
    observed = desired.Observed(
        mounted="ocfs2", folder=True, images=images,
        xml=domain.render(desired.build(spec, spec.vms[0])) if images or blocks else None,
        disks=domain_disks.ObservedDisks(blocks=blocks, **recorded),
    )  # fmt: skip
    return spec, spec.vms[0], observed


@pytest.mark.parametrize("case", CASES, ids=lambda path: path.name)
def test_plan_of_case(case):
    spec, vm, observed = case_parts(case)
    try:
        lines = desired.plan(spec, vm, observed).text()
    except KvmhaError as error:
        lines = f"{type(error).__name__}: {error}"
    assert f"{lines}\n" == (case / "plan.txt").read_text()


@pytest.mark.parametrize("case", CASES, ids=lambda path: path.name)
def test_devices_of_case(case):
    spec, vm, _ = case_parts(case)
    if (case / "devices.xml").exists():
        root = desired.build(spec, vm)
        xml = "".join(domain.render(disk) for disk in root.iterfind("devices/disk"))
        assert xml == (case / "devices.xml").read_text()


@pytest.fixture(name="vms")
def example_vms():
    spec = load(yaml.safe_load(SPEC.read_text())["kvmha"])
    return spec, {vm.name: vm for vm in spec.vms}


def test_an_installer_s_domain_ends_with_its_first_restart_and_boots_from_its_medium(vms):
    spec, named = vms
    root = desired.build(spec, named["app1"])
    paths = {"iso": "/a/install.iso", "answers": "/a/answers.iso"}
    text = domain.render(install_root(root, named["app1"], paths))
    assert "<on_reboot>destroy</on_reboot>" in text
    (boot,) = domain.parse(text).iterfind("devices/disk/boot")
    assert boot.getparent().find("source").get("file") == "/a/install.iso"
    assert '<source file="/a/answers.iso"/>' in text


def test_a_kernel_gets_its_command_line(vms):
    spec, named = vms
    paths = {"kernel": "/a/install.kernel", "initrd": "/a/install.initrd"}
    root = install_root(desired.build(spec, named["sap1"]), named["sap1"], paths)
    assert root.findtext("os/kernel") == "/a/install.kernel"
    assert root.findtext("os/initrd") == "/a/install.initrd"
    assert root.findtext("os/cmdline") == "install=http://192.168.56.1/leap console=ttyS0"


@pytest.mark.parametrize("boots", [{"boot": ["hd"]}, {"kernel": "/own", "initrd": "/own"}])
def test_an_installer_boots_in_the_place_of_what_the_domain_says(example, changed, boots):
    changes = {
        "vms[0].install": {"iso": "/srv/iso/server.iso"},
        "vms[0].domain": {
            "whole": True,
            "os": {"type": "hvm", **boots},
            "devices": {"disks": [{"target": {"dev": "vda"}, "boot": {"order": 1}}]},
        },
    }
    spec = load(changed(example("three_node"), changes))
    vm, paths = spec.vms[0], {"iso": "/a/install.iso"}
    root = install_root(desired.build(spec, vm), vm, paths)
    assert root.findtext("on_reboot") == "destroy"
    assert [child.tag for child in root.find("os")] == ["type"]
    (boot,) = root.iterfind("devices/disk/boot")
    assert boot.getparent().find("source").get("file") == "/a/install.iso"


def test_an_installer_sees_no_disk_that_may_hold_data(example, changed):
    data = {
        "type": "block",
        "source": {"dev": "/dev/disk/by-id/scsi-data"},
        "target": {"dev": "vdx"},
    }
    changes = {
        "vms[0].install": {"iso": "/srv/iso/server.iso"},
        "vms[0].domain": {"devices": {"disks": [data]}},
    }
    spec = load(changed(example("three_node"), changes))
    vm = spec.vms[0]
    assert "scsi-data" in domain.render(desired.build(spec, vm))
    root = install_root(desired.build(spec, vm), vm, {"iso": "/a/install.iso"})
    assert [target.get("dev") for target in root.iterfind("devices/disk/target")] == [
        "vda",
        "vdb",
        "sdf",
    ]


def test_an_installer_cut_short_does_not_go_on_over_a_disk_that_is_taken_as_it_is(vms):
    _, named = vms
    vm, begun = named["app1"], domain_disks.ObservedDisks(install=domain_disks.STARTED)
    assert domain_disks.installs(vm, begun, files=True)
    more = dataclasses.replace(vm.disks[0], file="", device="/dev/x", existing=True)
    vm = dataclasses.replace(vm, disks=(*vm.disks, more))
    assert not domain_disks.installs(vm, begun, files=True)


def test_the_digest_of_a_seed_tells_every_text_apart():
    seed = {"user-data": "a", "meta-data": "b"}
    assert domain_disks.digest(seed) == domain_disks.digest(dict(reversed(seed.items())))
    assert domain_disks.digest(seed) != domain_disks.digest({"user-data": "b", "meta-data": "a"})
    assert domain_disks.digest({}) == ""


def test_media_find_a_letter_however_many_disks_there_are(vms):
    spec, named = vms
    devices = desired.build(spec, named["web1"]).find("devices")
    letters = [domain_disks.add_medium(devices, "/x").find("target").get("dev") for _ in range(8)]
    assert len(set(letters)) == 8
    assert letters[:2] == ["sdf", "sde"]

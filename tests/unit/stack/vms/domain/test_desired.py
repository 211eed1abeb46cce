"""Domain XML: what is built, what differs, and what of others stays. Cases: tests/cases/domain."""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path

import pytest
import yaml

from kvmha.core.errors import InvalidInput, KvmhaError
from kvmha.stack.pillar import load
from kvmha.stack.vms.domain import desired as domain_desired
from kvmha.stack.vms.domain import desired_monitor
from kvmha.stack.vms.domain import format as domain
from kvmha.stack.vms.domain import merge as domain_merge
from kvmha.stack.vms.domain.format_image import Image
from kvmha.stack.vms.domain.identity import derived_mac
from tests.conftest import ROOT

CASES = ROOT / "tests/cases/domain"
LAB = ROOT / "pillar" / "examples" / "lab.sls"


def case_parts(case: Path):
    document = yaml.safe_load((case / "spec.yaml").read_text())
    spec = load(document.get("kvmha", document))
    recorded = yaml.safe_load((case / "observed.yaml").read_text())
    xml = case / "observed.xml"
    observed = domain_desired.Observed(
        mounted=recorded.get("mounted", ""),
        folder=recorded.get("folder", False),
        xml=xml.read_text() if xml.exists() else None,
        images={name: Image(*image) for name, image in recorded.get("images", {}).items()},
        leftovers=tuple(recorded.get("leftovers", ())),
    )
    return spec, spec.vms[0], observed


@pytest.mark.parametrize("case", sorted(CASES.iterdir()), ids=lambda path: path.name)
def test_plan_of_case(case):
    plan = domain_desired.plan(*case_parts(case))
    assert plan.text() + "\n" == (case / "plan.txt").read_text()


@pytest.mark.parametrize("case", sorted(CASES.iterdir()), ids=lambda path: path.name)
def test_the_written_xml_leaves_nothing_to_change(case, monkeypatch):
    monkeypatch.setattr("uuid.uuid4", lambda: "43dc0cf8-809b-4adb-9bea-a9abb5f3d90e")
    spec, vm, observed = case_parts(case)
    text = domain_desired.desired_xml(spec, vm, observed)
    if (case / "wanted.xml").exists():
        assert text == (case / "wanted.xml").read_text()
    after = domain_desired.Observed(
        mounted="ocfs2",
        folder=True,
        xml=text or observed.xml,
        images={disk.file: Image(disk.format or "raw", disk.size) for disk in vm.disks},
        monitor=desired_monitor.script(spec, vm) if vm.monitor else None,
    )
    assert domain_desired.plan(spec, vm, after).text() == ""


@pytest.mark.parametrize(("kind", "size"), [("qcow2", 1_181_116_416), ("raw", 1_181_116_006)])
def test_a_disk_is_rounded_up_to_a_sector_and_an_existing_one_is_left_alone(kind, size):
    """qemu-img rounds 1.1GiB up; a raw file may have just these bytes."""
    document = yaml.safe_load((CASES / "existing_disk_of_other_size/spec.yaml").read_text())
    document["vms"][0]["disks"] = [{"file": "data", "format": kind, "size": "1.1GiB"}]
    (vm,) = (spec := load(document)).vms
    observed = domain_desired.Observed(
        mounted="ocfs2", folder=True, images={"data": Image(kind, size)}
    )
    observed = replace(observed, xml=domain_desired.desired_xml(spec, vm, observed))
    assert vm.disks[0].size == 1_181_116_416
    assert domain_desired.plan(spec, vm, observed).text() == ""


@pytest.fixture(name="spec")
def lab_spec():
    return load(yaml.safe_load(LAB.read_text())["kvmha"])


def test_uuid_and_mac_are_the_same_at_every_run_and_differ_between_vms():
    assert domain_desired.domain_uuid("alpha", "web1") == "5e6cbbdc-e092-5378-bdca-b0263df811b5"
    assert domain_desired.domain_uuid("alpha", "web2") != domain_desired.domain_uuid(
        "alpha", "web1"
    )
    assert domain_desired.domain_uuid("beta", "web1") != domain_desired.domain_uuid("alpha", "web1")
    addresses = {derived_mac("alpha", vm, index) for vm in "ab" for index in (0, 1)}
    assert len(addresses) == 4
    assert all(address.startswith("52:54:00:") for address in addresses)


def test_render_of_parse_is_the_same_text():
    for path in CASES.glob("*/wanted.xml"):
        assert domain.render(domain.parse(path.read_text())) == path.read_text()


def test_sizes_are_equal_in_any_unit():
    def memory(text):
        return domain.values(domain.parse(f"<domain>{text}</domain>"))["memory"]

    assert memory("<memory unit='GiB'>2</memory>") == memory("<memory>2097152</memory>")
    assert memory("<memory unit='MB'>1</memory>") == "977KiB"


def test_text_that_is_no_domain_is_refused_with_its_place():
    with pytest.raises(KvmhaError, match=r"/srv/web1.xml is not valid XML: .*mismatch"):
        domain.parse("<domain><name></domain>", where="/srv/web1.xml")
    with pytest.raises(KvmhaError, match="a <network>, not a <domain>"):
        domain.parse("<network/>")


def test_an_entity_is_not_read_from_a_file(tmp_path):
    secret = tmp_path / "secret"
    secret.write_text("hidden")
    text = f'<!DOCTYPE d [<!ENTITY s SYSTEM "file://{secret}">]><domain><name>&s;</name></domain>'
    with pytest.raises(KvmhaError, match=r"domain XML has a DOCTYPE \(hint: remove the DOCTYPE"):
        domain.parse(text)


def test_every_value_that_is_built_has_an_address(spec):
    values = domain.values(domain_desired.build(spec, spec.vms[0]))
    assert values["memory"] == "32MiB"
    assert values["disk[hda].source@file"] == "/srv/vmstore/web1/disk0.raw"
    assert values["disk[hda].driver@cache"] == "none"
    assert values["serial.source@append"] == "on"


def test_letters_of_disks_follow_their_bus():
    spec, vm, _ = case_parts(CASES / "new_vm")
    assert list(domain.disk_files(domain_desired.build(spec, vm))) == ["vda", "vdb"]


def test_a_change_of_any_owned_value_is_seen(spec):
    desired = domain_desired.build(spec, spec.vms[0])
    text = domain.render(desired)
    for address, value in domain.values(desired).items():
        if address in ("uuid", "features.acpi", "features.apic"):
            continue
        other = domain.parse(text)
        _spoil(other, value)
        assert domain.values(other) != domain.values(desired), address
        changes = domain.diff("web1", other, domain_merge.merge(other, desired))
        assert changes, address


def _spoil(root, value):
    """Give another value to the first place of ``root`` that holds ``value``."""
    for element in root.iter():
        if element.tag in ("memory", "currentMemory") and value.endswith("iB"):
            element.text = "1"
            return
        if (element.text or "").strip() == value:
            element.text = "other"
            return
        for name, text in element.attrib.items():
            if text == value:
                element.set(name, "other")
                return
    raise AssertionError(value)


def test_an_unknown_vm_is_named_with_those_that_are_known(spec):
    with pytest.raises(InvalidInput, match=r"there is no VM 'web9' \(hint: known: web1\)"):
        domain_desired.find(spec, "web9")


def test_another_observation_gives_another_digest():
    spec, vm, observed = case_parts(CASES / "new_vm")
    other = domain_desired.Observed(mounted="ocfs2", folder=True)
    assert (
        domain_desired.plan(spec, vm, observed).digest
        != domain_desired.plan(spec, vm, other).digest
    )


def test_a_vm_from_before_the_panic_device_gets_one_only_on_request(example, changed, monkeypatch):
    spec = load(example("lab"))
    with monkeypatch.context() as earlier:
        earlier.setattr(domain_desired.desired_hardware, "_PANIC", "")
        old = domain_desired.Observed(
            xml=domain_desired.desired_xml(spec, spec.vms[0], domain_desired.Observed())
        )
    assert "panic" not in old.xml and domain_desired.desired_xml(spec, spec.vms[0], old) is None
    wish = {"on_crash": "preserve", "devices": {"panics": [{"model": "isa"}]}}
    spec = load(changed(example("lab"), {"vms[0].domain": wish}))
    for observed in (old, domain_desired.Observed()):
        text = domain_desired.desired_xml(spec, spec.vms[0], observed)
        assert text.count('<panic model="isa"/>') == 1 and ">preserve<" in text

"""UEFI variables and TPM state: the domain XML, the packages, and what a host's plan says."""

from __future__ import annotations

import pytest

from kvmha.operations.vm.adoption import desired as adoption_desired
from kvmha.operations.vm.adoption import obstacles
from kvmha.stack.host import platforms
from kvmha.stack.host.desired_packages import packages_for
from kvmha.stack.pillar import load
from kvmha.stack.vms.actions.firmware import desired
from kvmha.stack.vms.domain import desired as domain
from kvmha.stack.vms.domain import desired_firmware
from kvmha.stack.vms.domain import format as domain_format
from tests.conftest import ROOT

FOLDER = "/srv/vmstore/web1"
EFI = {"os": {"firmware": "efi"}}
TPM = {"devices": {"tpms": [{"backend": {"type": "emulator"}}]}}
PFLASH = {"loader": "/usr/share/OVMF/OVMF_CODE.fd", "loader_options": {"type": "pflash"}}


@pytest.fixture(name="spec_with")
def specs(example, changed):
    def make(settings, **more):
        vm = {"name": "web1", "memory": "1GiB", **more} | ({"domain": settings} if settings else {})
        return load(changed(example("lab"), {"vms": [vm]}))

    return make


def written(spec, old=None):
    return domain.desired_xml(spec, spec.vms[0], domain.Observed(xml=old))


def state_of(spec):
    return desired.wanted(spec, spec.vms[0], domain_format.parse(written(spec)))


@pytest.mark.parametrize(
    ("system", "store"),
    [
        (EFI["os"], f"{FOLDER}/web1_VARS.fd"),
        (PFLASH, f"{FOLDER}/web1_VARS.fd"),
        (
            PFLASH | {"nvram": f"{desired_firmware.STORES}/web1_VARS.qcow2"},
            f"{FOLDER}/web1_VARS.qcow2",
        ),
        (
            PFLASH | {"nvram": f"{desired_firmware.STORES}/db1_VARS.fd"},
            f"{desired_firmware.STORES}/db1_VARS.fd",
        ),
        (PFLASH | {"nvram": "/srv/vmstore/vars.bin"}, "/srv/vmstore/vars.bin"),
        (EFI["os"] | {"loader_options": {"stateless": "yes"}}, ""),
        ({"firmware": "bios"}, ""),
    ],
)
def test_libvirts_own_store_lies_in_the_folder(spec_with, system, store):
    spec = spec_with({"os": system})
    text = written(spec)
    assert desired_firmware.store_path(domain_format.parse(text)) == store
    assert written(spec, text) is None


def test_a_store_that_only_the_xml_names_stays_where_it_is(spec_with):
    spec = spec_with(EFI)
    edited = written(spec).replace(f"{FOLDER}/web1_VARS.fd", "/srv/vmstore/images/vars.fd")
    assert written(spec, edited) is None


def test_a_vm_that_loses_uefi_names_no_store(spec_with):
    root = domain_format.parse(written(spec_with(None), written(spec_with(EFI))))
    assert not root.xpath("os/nvram | os/loader")


def test_a_tpm_is_persistent_and_has_a_uuid_that_lasts(spec_with):
    spec = spec_with(TPM | {"whole": True})
    assert 'persistent_state="yes"' in written(spec)
    assert state_of(spec).tpm == state_of(spec).tpm != ""
    assert written(spec, written(spec)) is None


@pytest.mark.parametrize(
    ("platform", "uefi", "tpm"),
    [
        (platforms.SLES_15, {"qemu-ovmf-x86_64"}, {"swtpm"}),
        (platforms.SLES_16, {"qemu-ovmf-x86_64"}, {"swtpm"}),
        (platforms.DEBIAN_13, {"ovmf"}, {"swtpm", "swtpm-tools"}),
        (platforms.RHEL_9, {"edk2-ovmf"}, {"swtpm", "swtpm-tools"}),
    ],
)
def test_packages_come_only_with_a_vm_that_needs_them(spec_with, platform, uefi, tpm):
    plain, with_uefi, with_tpm = (
        set(packages_for(platform, spec, desired.features(spec)))
        for spec in map(spec_with, (None, EFI, TPM))
    )
    assert (with_uefi - plain, with_tpm - plain) == (uefi, tpm)


def test_the_plan_says_what_a_running_vm_risks_until_its_next_start(spec_with):
    spec = spec_with(EFI | TPM, migrate=True, monitor_interval="45s")
    here = desired.Observed(store=True, store_runs=True, tpm=True, tpm_runs=True)
    text = desired.plan(spec, spec.vms[0], state_of(spec), here).text()
    assert "if its host fails, it loses those of the last 45s" in text
    assert "web1 cannot migrate live until its next start" in text


@pytest.mark.parametrize(("ids", "notes"), [((105, 105), 0), ((105, 107), 1)])
def test_a_host_with_another_user_for_swtpm_is_named(spec_with, ids, notes):
    spec = spec_with(TPM, migrate=True)
    plan = desired.plan(
        spec, spec.vms[0], state_of(spec), desired.Observed(linked=True, swtpm_ids=ids)
    )
    assert (plan.changes, len(plan.notes)) == ((), notes)


def test_a_local_place_of_the_pillars_choice_is_named(spec_with):
    spec = spec_with({"os": PFLASH | {"nvram": "/root/vars.fd"}})
    (note,) = desired.plan(spec, spec.vms[0], state_of(spec), desired.Observed()).notes
    assert note.startswith("/root/vars.fd is not on a cluster filesystem")


def test_an_adoption_moves_libvirts_own_state_and_needs_the_packages_everywhere(example):
    root = domain_format.parse(
        (ROOT / "tests/cases/domain_export/rhel9_uefi_secure_boot/domain.xml").read_text()
    )
    lacks = {"ha-host1": {}, "ha-host2": {"tpm": ["swtpm", "swtpm-tools"]}}
    reach = {node: adoption_desired.Reach({}, missing) for node, missing in lacks.items()}
    problems = obstacles.of_parts(load(example("lab")), root, reach)
    assert [line for line in problems if line.startswith(("nvram", "swtpm", "UEFI"))] == [
        "swtpm is missing on ha-host2 (hint: salt ha-host2 pkg.install pkgs='[swtpm, swtpm-tools]')"
    ]

"""Which hardware a VM gets, and that an existing VM keeps what it has."""

from __future__ import annotations

from datetime import timedelta

import pytest
import yaml

from kvmha.core.errors import InvalidInput, Refused
from kvmha.stack.pillar import load
from kvmha.stack.vm_backup import desired_domain
from kvmha.stack.vms.domain import desired, generation, live
from kvmha.stack.vms.domain import format as domain
from kvmha.stack.vms.domain.format_image import Image
from kvmha.stack.vms.domain.hardware import Offer, offer
from tests.conftest import ROOT

CASES = ROOT / "tests/cases"
PILLAR = yaml.safe_load((CASES / "domain/new_vm/spec.yaml").read_text())
OLD = Offer(
    ["q35", "pc-q35-7.2", "pc-q35-9.2", "pc-q35-10.0", "pc-i440fx-7.2"],
    {"kvm": ["Haswell-noTSX-IBRS", "Nehalem", "Westmere"], "qemu": ["Westmere"]},
)
NEW = Offer([*OLD.machines, "pc-q35-10.1"], {"kvm": [*OLD.cpus["kvm"], "Icelake-Server"]})
BOTH = {"ha-host1": NEW, "ha-host2": OLD}
IDE = {"vms[0].machine": None, "vms[0].disks[1].bus": "ide"}


POLICY = {"error_policy", "rerror_policy"}


def changed_values(old, new):
    changes = domain.diff("db1", domain.parse(old), domain.parse(new))
    return {change.address.rpartition("@")[2] for change in changes}


def released(commit):
    return (CASES / f"domain_releases/{commit}.xml").read_text()


@pytest.fixture(name="stored")
def stored_xml(changed):
    """Return a function: changes to the pillar, stored XML, offers -> the XML that is stored."""

    def stored(changes, text=None, offers=BOTH):
        spec = load(changed(PILLAR, changes))
        return desired.desired_xml(spec, spec.vms[0], desired.Observed(xml=text), offers) or text

    return stored


@pytest.fixture(name="planned")
def plan_text(changed):
    def planned(changes, text):
        spec = load(changed(PILLAR, changes))
        images = {disk.file: Image(disk.format or "raw", disk.size) for disk in spec.vms[0].disks}
        observed = desired.Observed("ocfs2", True, text, images=images)
        return desired.plan(spec, spec.vms[0], observed).text()

    return planned


def chosen(text):
    values = domain.values(domain.parse(text))
    return values.get("cpu.model"), values["os.type@machine"]


@pytest.mark.parametrize(
    ("changes", "offers", "expected"),
    [
        ({}, BOTH, ("Haswell-noTSX-IBRS", "pc-q35-10.0")),
        ({}, {"ha-host1": NEW}, ("Icelake-Server", "pc-q35-10.1")),
        ({}, {"ha-host1": NEW, "ha-host2": None}, ("Westmere", "pc-q35-10.1")),
        ({"vms[0].type": "qemu"}, BOTH, ("Westmere", "pc-q35-10.0")),
        (IDE, BOTH, ("Haswell-noTSX-IBRS", "pc-i440fx-7.2")),
        (
            {"vm_defaults": {"cpu": "Nehalem", "machine": "pc-q35-7.2"}},
            BOTH,
            ("Nehalem", "pc-q35-7.2"),
        ),
        ({"vms[0].domain.cpu.mode": "host-passthrough"}, BOTH, (None, "pc-q35-10.0")),
        (
            {"vms[0].machine": None, "vms[0].domain.os.machine": "q35"},
            BOTH,
            ("Haswell-noTSX-IBRS", "pc-q35-10.0"),
        ),
    ],
)
def test_a_new_vm_gets_the_best_that_all_hosts_have(stored, planned, changes, offers, expected):
    text = stored(changes, offers=offers)
    assert chosen(text) == expected
    assert planned(changes, text) == ""


def test_neither_new_hosts_nor_new_defaults_change_a_vm(stored):
    defaults = {"os": "windows", "cpu": "Nehalem", "machine": "pc-q35-7.2"}
    changes = {"vm_defaults": defaults, "vms[0].memory": "4GiB", "vms[0].machine": None}
    text = stored(changes, stored({}), {"ha-host1": NEW})
    assert chosen(text) == chosen(stored({}))
    assert "tpm" not in text


@pytest.mark.parametrize(
    "changes",
    [
        {"vms[0].domain.cpu.mode": "host-passthrough"},
        {"vms[0].domain.cpu.model": "Nehalem"},
        {"vms[0].machine": "pc-q35-7.2"},
        {"vms[0].domain.devices.graphics": [{"type": "spice", "listen": "127.0.0.1"}]},
    ],
)
def test_a_setting_replaces_the_default_until_it_leaves_the_pillar(stored, changes):
    first = stored({})
    second = stored(changes, first)
    assert domain.values(domain.parse(second)) == domain.values(domain.parse(stored(changes)))
    assert second != first
    assert domain.values(domain.parse(stored({}, second))) == domain.values(domain.parse(first))


def test_another_chipset_gets_its_own_buses(stored):
    text = stored({"vms[0].machine": "pc"}, stored({}))
    assert chosen(text)[1] == "pc-i440fx-7.2"
    assert set(domain.parse(text).xpath("devices/*/address/@bus")) == {"0x00"}


@pytest.mark.parametrize("commit", ["6571236", "71ad376a"])
def test_a_vm_of_an_earlier_release_gets_only_the_error_policy(stored, planned, commit):
    text = released(commit)
    after = stored({"vm_defaults": {"os": "linux", "cpu": "Nehalem"}}, text)
    assert changed_values(text, after) == POLICY
    assert not live.live("db1", domain.parse(text), domain.parse(after)).steps
    assert planned({}, after) == ""


def test_the_advice_for_an_older_vm_comes_with_a_change_and_can_be_followed(stored, planned):
    text, more = released("71ad376a"), {"vms[0].memory": "4GiB"}
    assert "# hardware of db1: for a CPU that" in planned(more, text)
    followed = more | {"vms[0].os": "linux"}
    assert "cpu.model = (the best that all hosts have)" in planned(followed, text)
    assert "hardware of" not in planned(followed, text)
    text = stored(followed, text)
    assert chosen(text) == ("Haswell-noTSX-IBRS", "pc-q35-10.0")
    assert planned(more, text) == ""


@pytest.mark.parametrize(
    ("first", "then", "message"),
    [
        ({}, {"vms[0].os": "windows"}, "would switch it to UEFI"),
        ({"vms[0].os": "windows"}, {"vms[0].os": "linux"}, "would lose its UEFI and TPM"),
        ({}, IDE, "has no IDE .*bus: sata"),
        (None, IDE | {"vms[0].os": "windows"}, "needs a q35 machine"),
    ],
)
def test_hardware_that_the_guest_cannot_boot_on_is_refused(stored, first, then, message):
    with pytest.raises(Refused, match=message):
        stored(then, None if first is None else stored(first))


def test_a_windows_vm_stays_one_without_its_key(stored, planned):
    assert planned({}, stored({"vms[0].os": "windows"})) == ""


def test_vms_inherit_defaults_that_they_do_not_set(changed):
    other = {"name": "db2", "memory": "1GiB", "migrate": False}
    defaults = {"migrate": True, "stop_timeout": "10min"}
    spec = load(changed(PILLAR, {"vm_defaults": defaults, "vms[1]": other}))
    assert [(vm.migrate, vm.stop_timeout) for vm in spec.vms] == [
        (True, timedelta(minutes=10)),
        (False, timedelta(minutes=10)),
    ]
    with pytest.raises(InvalidInput) as error:
        load(changed(PILLAR, {"vm_defaults": {"type": "xen"}, "vms[1]": other}))
    assert [problem.place for problem in error.value.problems] == ["vm_defaults.type"]


WINDOWS = {"vms[0].os": "windows", "vms[0].vcpus": 8}
FIRST_ID = "43dc0cf8-809b-4adb-9bea-a9abb5f3d90e"


def topology(text):
    return [int(number) for number in domain.parse(text).xpath("cpu/topology/@*")]


def genid(text):
    return domain.parse(text).findtext("genid")


@pytest.mark.parametrize("cpu", [{}, {"vms[0].domain.cpu.mode": "host-passthrough"}])
def test_windows_has_one_socket_unless_the_pillar_has_a_topology(stored, cpu):
    assert topology(text := stored(WINDOWS | cpu)) == [1, 8, 1]
    assert topology(text := stored(WINDOWS | cpu | {"vms[0].vcpus": 6}, text)) == [1, 6, 1]
    named = {"vms[0].domain.cpu.topology": {"sockets": 2, "cores": 2, "threads": 2}}
    assert topology(text := stored(WINDOWS | cpu | named, text)) == [2, 2, 2]
    assert topology(stored(WINDOWS | cpu, text)) == [1, 8, 1]


def test_a_socket_that_a_restore_has_brought_follows_the_vcpus(stored):
    text = stored(WINDOWS).replace(" cpu.topology@", " gone@")  # it is not recorded as ours
    assert topology(stored(WINDOWS | {"vms[0].vcpus": 6}, text)) == [1, 6, 1]


@pytest.mark.parametrize("keys", [WINDOWS, {"vms[0].domain.genid": FIRST_ID}])
def test_a_deployment_keeps_the_generation_id_of_a_rollback(stored, planned, keys):
    generation.renew(root := domain.parse(first := stored(keys)))
    assert genid(text := domain.render(root)) != genid(first)
    assert planned(keys, text) == ""
    assert genid(stored(keys | {"vms[0].vcpus": 3}, text)) == genid(text)


@pytest.mark.parametrize("rollbacks", [0, 1, 2])
def test_an_edit_of_the_generation_id_is_deployed_once(stored, planned, rollbacks):
    text = stored({})
    for value in (FIRST_ID, f"A{FIRST_ID[1:]}", FIRST_ID):
        text = stored(keys := {"vms[0].domain.genid": value}, text)
        assert genid(text) == value
        for _ in range(rollbacks):
            generation.renew(root := domain.parse(text))
            text = domain.render(root)
        assert planned(keys, text) == ""


def test_a_vm_that_is_rebuilt_from_a_backup_keeps_its_new_generation_id(stored):
    generation.renew(saved := domain.parse(stored(keys := {"vms[0].domain.genid": FIRST_ID})))
    text = desired_domain.with_new_generation(
        domain.render(desired_domain.hardware(saved, "web1", [])[0])
    )
    assert genid(stored(keys, text)) == genid(text) not in (FIRST_ID, saved.findtext("genid"))


def test_an_older_windows_gets_socket_and_generation_id_only_on_request(changed):
    pillar = yaml.safe_load((CASES / "domain/new_windows_vm/spec.yaml").read_text())
    del pillar["vms"][0]["cdrom"]  # which that release did not have
    observed = desired.Observed(xml=released("1e032b12-windows"))
    spec = load(pillar)
    assert changed_values(observed.xml, desired.desired_xml(spec, spec.vms[0], observed)) == POLICY
    both = {"genid": FIRST_ID, "cpu": {"topology": {"sockets": 1, "cores": 4, "threads": 1}}}
    spec = load(changed(pillar, {"vms[0].vcpus": 4, "vms[0].domain": both}))
    text = desired.desired_xml(spec, spec.vms[0], observed)
    assert (genid(text), topology(text)) == (FIRST_ID, [1, 4, 1])


SECMODEL = """<capabilities><host><secmodel><model>{}</model><doi>0</doi>
<baselabel type='kvm'>{}</baselabel></secmodel></host></capabilities>"""
SELINUX = {"ha-host1": offer(SECMODEL.format("selinux", "system_u:system_r:svirt_t:s0"), {})}
ONLY_DAC = {"ha-host2": offer(SECMODEL.format("dac", "+107:+107"), {})}
ON_GFS2 = {"storage.filesystems[0].type": "gfs2"}


def test_a_new_vm_that_migrates_on_gfs2_keeps_a_static_label_of_its_own(stored):
    text = stored(ON_GFS2, offers=SELINUX)
    label = domain.parse(text).findtext("seclabel[@type='static'][@relabel='yes']/label")
    assert label == "system_u:system_r:svirt_t:s0:c727,c774"
    assert label not in stored(ON_GFS2 | {"vms[0].name": "db2"}, offers=SELINUX)
    assert stored(ON_GFS2, text, {}) == text
    replaced = domain.parse(stored(ON_GFS2 | {"vms[0].domain.seclabels": [{"type": "none"}]}, text))
    assert [(it.attrib, len(it)) for it in replaced.iter("seclabel")] == [({"type": "none"}, 0)]


@pytest.mark.parametrize(
    ("changes", "offers"),
    [
        ({}, ONLY_DAC),
        ({}, SELINUX | ONLY_DAC),
        ({"vms[0].migrate": False}, SELINUX),
        ({"storage.filesystems[0].type": "ocfs2"}, SELINUX),
        ({"libvirt.qemu_conf": {"security_default_confined": 0}}, SELINUX),
    ],
)
def test_no_other_vm_gets_a_label_then_or_later(stored, changes, offers):
    text = stored(ON_GFS2 | changes, offers=offers)
    assert "seclabel" not in text + stored(ON_GFS2 | {"vms[0].vcpus": 4}, text, SELINUX)

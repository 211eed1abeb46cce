"""No VM gets what is another's, and a renamed one keeps its own."""

from __future__ import annotations

import copy
import struct
from dataclasses import replace

import pytest

from kvmha.core import files, xml_text
from kvmha.core.errors import Refused
from kvmha.core.runner import Runner
from kvmha.model.cluster import monitor_path, xml_path
from kvmha.operations.config_backup import restore
from kvmha.operations.vm.rename import files as renames
from kvmha.operations.vm.rename.substitution import Substitution
from kvmha.stack.host import host
from kvmha.stack.pacemaker.cib import document as cib
from kvmha.stack.pacemaker.cib import merge
from kvmha.stack.pillar import load
from kvmha.stack.resources import desired as resources_desired
from kvmha.stack.vm_backup.store.source import holding
from kvmha.stack.vms.actions.definition import definition
from kvmha.stack.vms.actions.firmware import firmware
from kvmha.stack.vms.domain import desired, desired_monitor
from kvmha.stack.vms.files import claims

CARD = {"interfaces": [{"bridge": "br0", "mac": "52:54:00:00:00:0a"}]}
UUID = "aaaaaaaa-1111-2222-3333-444444444444"
TPM = {"tpms": [{"model": "tpm-tis", "backend": {"type": "emulator", "version": "2.0"}}]}


def vm(name, *former, **keys):
    return {"name": name, "former_names": list(former), "memory": "32MiB", **keys}


def disk(path, **keys):
    entry = {"type": "file", "source": {"file": str(path)}, "target": {"dev": "vdb"}, **keys}
    return {"domain": {"devices": {"disks": [entry]}}}


class Site:
    """Each method takes the pillar's VMs, and works on the first."""

    def __init__(self, pillar):
        self.pillar = pillar

    def load(self, *vms):
        spec = load(copy.deepcopy(self.pillar | {"vms": list(vms)}))
        return spec, spec.vms[0]

    def store(self, entry):
        it = self.load(entry)
        text = desired.desired_xml(*it, desired.Observed())
        files.write(xml_path(*it), text, mode=0o600)
        if it[1].monitor:
            files.write(monitor_path(*it), desired_monitor.script(*it))

    def plan(self, *vms):
        minion = definition.Minion("ha-host1", str, str, str, lambda _: str)
        return definition.plan(Runner(), minion, *self.load(*vms), live=False)

    def rename(self, entry):
        renames.write(job := renames.due(Runner(), *self.load(entry)))
        renames.move(*self.load(entry), job)
        renames.write(replace(job, is_done=True))


@pytest.fixture
def site(example, tmp_path, monkeypatch):
    pillar = example("lab") | {"validate": {}}
    pillar["storage"]["filesystems"] = [
        {"name": it, "device": f"/dev/disk/by-id/scsi-{it}", "mount": f"{tmp_path}/{it}"}
        for it in ("one", "two")
    ]
    for name in ("one", "two"):
        (tmp_path / name).mkdir()
    monkeypatch.setattr(host, "type_at", lambda _: "ocfs2")
    monkeypatch.setattr(host, "CIB", f"{tmp_path}/cib.xml")
    monkeypatch.setattr(definition, "_runs_here", lambda *_: False)
    return Site(pillar)


@pytest.mark.parametrize("keys", [CARD, {"domain": {"uuid": UUID}}, disk("/srv/data.raw")])
def test_a_new_name_alone_is_refused_and_the_hints_lead_to_the_rename(site, keys):
    site.store(vm("app1", **keys))
    with pytest.raises(Refused, match=r"wiki would get the .* of app1.*former_names: \[app1\]"):
        site.plan(vm("wiki", **keys))
    with pytest.raises(Refused, match="rename_vm wiki confirm=wiki"):
        site.plan(vm("wiki", "app1", **keys))
    site.rename(vm("wiki", "app1", **keys))
    assert not site.plan(vm("wiki", "app1", **keys))


def test_a_disk_is_known_by_another_path_and_shared_only_if_both_agree(site, tmp_path):
    (tmp_path / "data").touch()
    (tmp_path / "link").symlink_to("data")
    site.store(vm("app1", **disk(tmp_path / "data", readonly=True)))
    site.store(vm("wiki"))
    assert site.plan(vm("wiki", **disk(tmp_path / "link", readonly=True)))
    with pytest.raises(Refused, match="link of app1"):
        site.plan(vm("wiki", **disk(tmp_path / "link")))


def test_a_resource_that_kvmha_has_not_made_owns_its_mac(site, tmp_path):
    site.store(vm("app1", **CARD))
    (tmp_path / "one/app1/app1.xml").rename(tmp_path / "other.xml")
    files.write(host.CIB, f'<nvpair id="a" name="config" value="{tmp_path}/other.xml"/>')
    with pytest.raises(Refused, match="0a of app1"):
        site.plan(vm("wiki", **CARD))


def test_a_mac_changes_hands_only_if_its_owner_loses_it(site):
    site.store(vm("app1", **CARD))
    site.store(vm("wiki"))
    assert site.plan(vm("wiki", **CARD), vm("app1"))
    site.store(owner := vm("db", interfaces=[{"bridge": "br0"}]))
    mac = desired.build(*site.load(owner)).find("devices/interface/mac").get("address")
    with pytest.raises(Refused, match=f"{mac} of db"):
        site.plan(vm("wiki", interfaces=[{"bridge": "br0", "mac": mac.upper()}]), owner)


def test_a_vm_that_gains_nothing_reads_no_other(site, monkeypatch):
    site.store(vm("app1", **CARD))
    site.store(vm("wiki", **CARD))
    monkeypatch.delattr(claims, "_owners")
    assert not site.plan(vm("wiki", **CARD))
    assert site.plan(vm("wiki", memory="64MiB", **CARD))


def test_a_refused_vm_does_not_take_the_link_to_the_tpm(site):
    settings = {"uuid": UUID, "devices": TPM}
    assert firmware.plan(site.load(vm("wiki", domain=settings))[0])
    site.store(vm("app1", domain=settings))
    for former in ([], ["app1"]):
        assert not firmware.plan(site.load(vm("wiki", *former, domain=settings))[0])


def test_a_vm_is_renamed_and_back_and_its_names_stay_its_own(site, tmp_path):
    keys = {"interfaces": [{"bridge": "br0"}], "monitor": {"guest_agent": True}}
    keys["disks"] = [{"file": "data.raw", "size": "1MiB", "filesystem": "two"}]
    site.store(vm("app", **keys))
    files.write(tmp_path / "two/app/data.raw", bytes(2**20))
    before = (tmp_path / "one/app/app.xml").read_text()
    renames.refuse_other_checks(*site.load(vm("app-2", "app", **keys)), "app")
    with pytest.raises(Refused, match="also changes the monitor"):
        renames.refuse_other_checks(*site.load(vm("app-2", "app")), "app")
    site.rename(vm("app-2", "app", **keys))
    assert not site.plan(vm("app-2", "app", **keys))
    with pytest.raises(Refused, match=r"set former_names: \[app\]"):
        site.plan(vm("app-2", **keys))
    with pytest.raises(Refused, match="app was renamed to app-2"):
        site.plan(vm("app"))
    with pytest.raises(Refused, match=r"set former_names: \[app, app-2\]"):
        site.rename(vm("app", "app-2", **keys))
    site.rename(vm("app", "app", "app-2", **keys))
    assert (tmp_path / "one/app/app.xml").read_text() == before


def test_a_name_is_freed_as_the_manual_says(site, tmp_path):
    card = {"interfaces": [{"bridge": "br0"}]}
    site.store(vm("app1", **card))
    site.rename(vm("wiki", "app1", **card))
    (tmp_path / "one/wiki/.rename.json").unlink()
    assert not site.plan(vm("wiki", **card))
    with pytest.raises(Refused, match=r"UUID .* of wiki"):
        site.plan(vm("app1"), vm("wiki", **card))
    assert site.plan(vm("app1", domain={"uuid": UUID}, **CARD), vm("wiki", **card))


def test_obstacles_to_a_rename_are_refused(site, tmp_path):
    def refused(words, **keys):
        with pytest.raises(Refused, match=words):
            site.rename(vm("wiki", "app1", **keys))

    refused("there is no VM to rename")
    site.store(vm("app1"))
    refused("change its filesystem after", filesystem="two")
    refused("change it to .*/wiki/a.iso", driver_disk=f"{tmp_path}/one/app1/a.iso")
    base = f"{tmp_path}/one/app1/base.raw".encode()
    header = struct.pack(">4sIQIIQ", b"QFI\xfb", 2, 72, len(base), 16, 2**20)
    files.write(tmp_path / "one/app1/top.qcow2", header.ljust(72, b"\0") + base)
    refused("qcow2 refers to a file")
    site.store(vm("db", **disk(base.decode())))
    refused("db uses it too")
    site.store(vm("wiki"))
    refused("wiki already exists")


def test_the_cib_is_as_if_the_vm_had_always_had_its_name(site, tmp_path):
    def wanted(name):
        keys = {"tier": "web", "prefer": ["ha-host1"], "monitor": {"guest_agent": True}}
        vms = vm(name, **keys), vm("db", **keys), vm("app-2", prefer=["ha-host1"])
        return resources_desired.build(site.load(*vms)[0], "fence_sbd")

    site.pillar["tiers"] = [{"name": "web", "vip": {"address": "192.0.2.9/24"}}]
    root = cib.parse(merge.edit(cib.EMPTY, wanted("app"))[0])
    Substitution("app", "wiki", [f"{tmp_path}/one"]).in_cib(root)
    assert not merge.edit(xml_text.text_of(root), replace(wanted("wiki"), unmanaged="remove"))[1]


def test_a_backup_of_the_configuration_does_not_bring_the_old_name_back(site):
    changes = merge.edit(cib.EMPTY, resources_desired.build(site.load(vm("app1"))[0], "fence_sbd"))[
        1
    ]
    restore._refuse_outgrown(site.load(vm("wiki"))[0], changes)
    with pytest.raises(Refused, match="vm-app1"):
        restore._refuse_outgrown(site.load(vm("wiki", "app1"))[0], changes)


def test_backups_of_an_earlier_vm_with_the_new_name_are_found_by_their_names(tmp_path):
    (tmp_path / "wiki/20260101T000000Z").mkdir(parents=True)
    assert holding(tmp_path / "app1", "wiki", ["20260101T000000Z"]).name == "wiki"
    assert holding(tmp_path / "app1", "wiki", [""]).name == "app1"

"""The entry that ``kvmha.import_vm`` returns fits into the pillar."""

from __future__ import annotations

from dataclasses import replace

import yaml

from kvmha.jobs import lock
from kvmha.jobs.scope import Scope
from kvmha.operations.vm.importing import format_ovf


def test_each_run_returns_the_entry_until_the_pillar_has_it(site_with):
    site = site_with()
    command = "import_vm /srv/vmstore/in/vm.ova networks='{VM Network: {bridge: br0, vlan: 7}}'"
    assert "entry" not in site.type(f"{command} test=True").answer
    for _ in range(2):
        answer = site.type(command).answer
        entry = yaml.safe_load((site.folder / "saved-vms/Buro-1.yaml").read_text())
        assert entry == answer["entry"]
        assert entry["interfaces"] == [{"mac": "00:50:56:ab:02:c9", "bridge": "br0", "vlan": 7}]
    site.document = site.document | {"vms": [*site.document["vms"], entry]}
    assert site.type(command).answer["notes"] == ["Buro-1 is imported, and in the pillar"]


def test_a_repeated_import_tells_the_faults_of_its_source(site_with, monkeypatch):
    site, parse = site_with(), format_ovf.parse
    command = "import_vm /srv/vmstore/in/vm.ova networks='{VM Network: {bridge: br0}}'"
    entry = site.type(command).answer["entry"]
    monkeypatch.setattr(format_ovf, "parse", lambda *it: replace(parse(*it), obstacles=("cut",)))
    assert "check the source: cut" in site.type(command).answer["notes"]
    site.document = site.document | {"vms": [*site.document["vms"], entry]}
    assert "check the source: cut" in site.type(command).answer["notes"]


def test_an_import_queues_only_for_its_own_name(site_with, monkeypatch):
    site, join, scopes = site_with(), lock._join, []
    monkeypatch.setattr(lock, "_join", lambda *it: scopes.append(it[1].scope) or join(*it))
    command = "import_vm /srv/vmstore/in/vm.ova networks='{VM Network: {bridge: br0}}'"
    assert site.type(f"{command} test=True").status == 0 and not scopes
    assert site.type(command).status == 0
    assert Scope(("Buro-1",)) in scopes and not any(it.excludes(Scope(("db1",))) for it in scopes)

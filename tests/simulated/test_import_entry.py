"""What ``kvmha.import_vm`` prints can be pasted into the pillar."""

from __future__ import annotations

import yaml


def test_each_run_prints_the_entry_until_the_pillar_has_it(site_with):
    site = site_with()
    command = "import_vm /srv/vmstore/in/vm.ova networks='{VM Network: {bridge: br0, vlan: 7}}'"
    assert "entry" not in site.type(f"{command} test=True").answer
    for _ in range(2):
        answer = site.type(command).answer
        (entry,) = yaml.safe_load(answer["notes"][-2])
        assert entry == answer["entry"]
        assert entry["interfaces"] == [{"mac": "00:50:56:ab:02:c9", "bridge": "br0", "vlan": 7}]
    site.document = site.document | {"vms": [*site.document["vms"], entry]}
    assert site.type(command).answer["notes"] == ["Buro-1 is imported, and in the pillar"]

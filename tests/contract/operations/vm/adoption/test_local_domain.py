"""What a node says of the disks of a VM that is to be adopted."""

from __future__ import annotations

from kvmha.core.runner import Runner
from kvmha.operations.vm.adoption import local_domain
from kvmha.stack.pillar import load
from kvmha.stack.vms.domain.pillar_entry import PathFacts


def test_only_files_and_devices_where_disks_may_be_are_told(tmp_path, example, changed):
    mount = tmp_path / "vmstore"
    mount.mkdir()
    disk, other = mount / "disk0.raw", tmp_path / "other.raw"
    for path in (disk, other):
        path.write_bytes(bytes(4096))
    spec = load(changed(example("lab"), {"storage.filesystems[0].mount": str(mount)}))
    around = f"{mount}/../other.raw"
    asked = [str(disk), str(other), around, str(mount), "/dev/null", "/dev/--help"]
    answer = local_domain.facts(Runner(), spec, asked)
    assert answer.pop(str(disk)).size == 4096
    assert answer == {path: PathFacts() for path in asked[1:]}

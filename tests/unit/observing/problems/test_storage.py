"""What keeps the gate of storage closed where volumes are not active as wanted."""

from __future__ import annotations

import pytest

from kvmha.observing.problems import storage as problems_storage
from kvmha.observing.problems.status import combined
from kvmha.stack.pillar import load
from tests.support.observed import snapshot_from

BOTH = ["ha-host1", "ha-host2"]


def inactive(spec, **where):
    """Return what is wrong with the volumes when Pacemaker has them active on these nodes."""
    node = {
        "answered": True,
        "pacemaker": True,
        "corosync": True,
        "quorate": True,
        "members": BOTH,
        "online": BOTH,
    }
    resources = {f"lv-vg--vms-{name}": nodes for name, nodes in where.items()}
    snapshot = snapshot_from(spec, {"ha-host1": {**node, "resources": resources}}, 0.0)
    problems = problems_storage.storage(spec, combined(spec, snapshot))
    return [problem.message for problem in problems if problem.code == "VOLUME_INACTIVE"]


CASES = [
    ({"db1": ["ha-host2"], "images": BOTH}, []),
    (
        {"db1": [], "images": ["ha-host2"]},
        [
            "volume vg-vms/db1 is active nowhere; expected exactly one node",
            "volume vg-vms/images is not active on ha-host1",
        ],
    ),
    (
        {"db1": BOTH, "images": BOTH},
        ["volume vg-vms/db1 is active on ha-host1, ha-host2; expected exactly one node"],
    ),
]


@pytest.mark.parametrize(("where", "expected"), CASES)
def test_volumes_are_active_as_the_pillar_wants(example, where, expected):
    assert inactive(load(example("shared_lvm")), **where) == expected


def test_a_vms_own_volume_comes_with_the_vm(example, changed):
    disk = {"volume": "vg-vms/db1", "size": "1GiB"}
    changes = {
        "vms": [{"name": "db1", "memory": "1GiB", "disks": [disk]}],
        "storage.filesystems": [
            {"name": "store", "device": "/dev/disk/by-id/scsi-store", "mount": "/srv/store"}
        ],
    }
    spec = load(changed(example("shared_lvm"), changes))
    assert inactive(spec, images=BOTH) == []

"""Placement by measured memory beside a resource in ``cib`` that has a utilization."""

from __future__ import annotations

from tests.contract.stack.resources.test_room import Site, vm

OWN = {"resources": [{"id": "x", "agent": "ocf:pacemaker:Dummy", "utilization": {"memory": 64}}]}


def test_a_measured_cluster_goes_on_measuring(example, tmp_path):
    site = Site(example("lab"), tmp_path, [vm("a", 32, 1)])
    site.pillar |= {"cib": OWN, "vms": [vm("a", 32, 1), vm("b", 32, 1)]}
    site.deploy()
    assert site.room().needs.keys() == {"vm-a", "vm-b", "x"}
    assert site.measure("ha-host3", gib=128)


def test_a_new_cluster_does_not_begin_to_count(example, tmp_path):
    site = Site(example("lab"), tmp_path, [vm("a", 32, 1)], cib=OWN)
    assert "placement-strategy" not in site.text

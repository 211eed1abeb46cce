"""The fault abort_migration between two real libvirts. virsh stands in for Pacemaker's move."""

from __future__ import annotations

import shlex

import pytest

from kvmha.operations.drills.faults.migration import ABORTING
from tests.long.linked_hosts import linked
from tests.support.real.firmware_hosts import VIRSH

GUEST = "qemu-system.*guest=db1,"  # libvirt also starts QEMU to ask for its capabilities


@pytest.mark.slow
@pytest.mark.timeout(900)
def test_each_migration_of_a_tiny_guest_is_aborted():
    vm = {"name": "db1", "type": "qemu", "memory": "32MiB", "migrate": True}
    with linked(vm | {"disks": [{"file": "disk0.raw", "size": "1MiB"}]}) as pair:
        pair.deploy()
        source = pair.hosts[0]
        source.act("start", "db1")
        qemu = source.process(GUEST)
        assert qemu
        speed = source.run(f"{VIRSH} migrate-getspeed db1").strip()
        aborting = shlex.join(["bash", "-c", ABORTING, "bash", "db1", speed])
        move = f"{VIRSH} migrate --live --unsafe db1 qemu+tcp://ha-host2/system"
        for _ in range(10):
            assert "canceled by client" in source.run(f"{aborting} 60 {move} 2>&1")
            assert source.process(GUEST) == qemu
        source.run(f"! {aborting} 1 true")
        assert source.run(f"{VIRSH} migrate-getspeed db1").strip() == speed
        pair.migrate()

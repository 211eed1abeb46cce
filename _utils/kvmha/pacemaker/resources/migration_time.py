"""How long a live migration may take."""

from __future__ import annotations

from kvmha.spec.cluster import ClusterSpec
from kvmha.vms.schema import Vm

GIGABIT = 100  # MiB per second
_PASSES = 3  # the memory that a busy guest changes is sent again
_MINUTE = 60_000


def to_target(spec: ClusterSpec, vm: Vm) -> int:
    """Return the milliseconds for ``vm`` to leave its host: never less than for a shutdown."""
    own = str(vm.params.get("migration_speed", ""))
    rate = (int(own) if own.isdecimal() else 0) or spec.libvirt.migration.bandwidth or GIGABIT
    minutes = -(-_PASSES * vm.memory // ((rate << 20) * 60))
    return vm.migrate_to_timeout or max(vm.stop_timeout, minutes * _MINUTE)

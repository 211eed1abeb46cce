"""How long VMs may take to stop when their guests use all the time that they have."""

from __future__ import annotations

from kvmha.model.vms import Vm


def of_vm(vm: Vm) -> int:
    """Return the milliseconds for the guest's shutdown, and for the forced stop after it."""
    return vm.stop_timeout + vm.forced_stop_timeout

"""Chooses the job for ``kvmha.start_vm``: a VM with a saved entry needs a deployment first."""
# ruff: noqa: PLC0415 - most starts need no deployment: ADR 80

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from kvmha.core.allowance import AllowanceLike
from kvmha.jobs import saved_entries
from kvmha.jobs.salt_adapter.master import Master
from kvmha.operations.vm.power import on_master as power


def start(
    master: Master, vms: Sequence[str], *, confirm: str, allow: AllowanceLike, test: bool
) -> dict[str, Any]:
    """Start ``vms``; see ``salt-run kvmha.start_vm``."""
    if not saved_entries.waiting(master, master.cluster(None)[1], vms):
        return power.start(master, vms, confirm=confirm, allow=allow, test=test)
    from kvmha.operations.deployment.vm_entries import saved
    from kvmha.operations.plans.outline_vms import summarized

    return summarized(saved.start)(master, vms, confirm=confirm, allow=allow, test=test)

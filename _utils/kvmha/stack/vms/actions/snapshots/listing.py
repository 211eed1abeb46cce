"""Describes a VM's snapshots for the snapshot list and the cluster's status."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

from kvmha.core import values
from kvmha.core.errors import Problem
from kvmha.stack.vms.files.format_catalogue import CREATE, DELETE, REVERT, Begun, Usage

OLD_SECONDS = 3 * 86_400
LARGE_SHARE = 0.25  # of the size of the VM's disks
_STATES = {CREATE: "creating", DELETE: "deleting", REVERT: "reverting"}


def rows(usage: Usage) -> list[dict[str, Any]]:
    """Return one row for each snapshot of a VM, oldest first, as the Salt runner returns them."""
    begun = usage.catalogue.begun
    states = {begun.name: _STATES.get(begun.command, begun.command)} if begun else {}
    return [
        {
            "name": saved.name,
            "time": saved.time,
            "state": states.get(saved.name, "ready"),
            "size": usage.sizes.get(saved.name, 0),
            "quiesced": saved.is_quiesced,
            "description": saved.description,
        }
        for saved in usage.catalogue.snapshots
    ]


def notes(vm: str, usage: Usage, now: float) -> Iterator[Problem]:
    """Yield warnings about an unfinished snapshot command, and about old or large snapshots."""
    if begun := usage.catalogue.begun:
        text = f"{begun.command} {vm} {begun.name} is running, or was interrupted"
        yield Problem("", text, f"to finish it: {begun.command_line(vm)}", "SNAPSHOT_UNFINISHED")
    if not usage.catalogue.snapshots:
        return
    oldest, size = usage.catalogue.snapshots[0], sum(usage.sizes.values())
    hint = Begun(DELETE, oldest.name, oldest.layer).command_line(vm)
    if now - oldest.time > OLD_SECONDS:
        text = f"the snapshot {oldest.name} of {vm} is {values.age(now - oldest.time)} old"
        yield Problem("", text, hint, "SNAPSHOT_OLD")
    if size > LARGE_SHARE * usage.capacity:
        used, capacity = map(values.rounded_size, (size, usage.capacity))
        text = f"the snapshots of {vm} take {used}, beside its disks of {capacity}"
        yield Problem("", text, hint, "SNAPSHOT_LARGE")

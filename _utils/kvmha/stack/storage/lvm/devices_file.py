"""Adds the disks of the pillar's volume groups to LVM's devices file.

Where LVM uses that file, as on RHEL 9, a node sees a volume group only on the listed disks.
"""

from __future__ import annotations

import os
import re
from pathlib import Path

from kvmha.core.plan import Action, Change, Plan
from kvmha.core.runner import Runner
from kvmha.model.cluster import ClusterSpec
from kvmha.model.rule_helpers import volume_group_devices

_LISTED = re.compile(r"^\s*Device (/\S+) IDTYPE=", re.MULTILINE)


def plan(runner: Runner, spec: ClusterSpec) -> Plan:
    """Plan to add the missing disks of the pillar's volume groups to LVM's devices file."""
    changes = (
        Change(Action.CREATE, f"lvmdevices:{disk}", None, "listed")
        for disk in _unlisted(runner, spec)
    )
    return Plan(tuple(changes))


def apply(runner: Runner, spec: ClusterSpec) -> None:
    """Add the missing disks to LVM's devices file. Nothing is written to the disks."""
    for disk in _unlisted(runner, spec):
        runner.run(["lvm", "lvmdevices", "--adddev", os.path.realpath(disk)])


def _unlisted(runner: Runner, spec: ClusterSpec) -> list[str]:
    disks = [disk for _, disk in volume_group_devices(spec) if Path(disk).exists()]
    # It fails if the file is off or missing. LVM then sees all disks, and a new file would hide
    # those of the host's own volume groups.
    done = runner.attempt(["lvm", "lvmdevices"]) if disks else None
    if not done or done.returncode:
        return []
    listed = set(map(os.path.realpath, _LISTED.findall(done.stdout)))
    return [disk for disk in disks if os.path.realpath(disk) not in listed]

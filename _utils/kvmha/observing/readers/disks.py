"""The readers of the shared block devices."""

from __future__ import annotations

from functools import partial

from kvmha.disks import system_identity as identity
from kvmha.fencing import system_sbd as sbd
from kvmha.fencing.system_setup import watched
from kvmha.observing.facts.aspects import Devices, Disk, Redundancy, SbdDisks
from kvmha.observing.facts.system_look import Look
from kvmha.spec import devices as spec_devices
from kvmha.storage import system_drbd as drbd
from kvmha.storage import system_health as storage_health
from kvmha.storage.iscsi import system as iscsi


def sbd_disks(look: Look) -> SbdDisks:
    """Read the slots and the timeouts on the SBD disks in use; the pillar's may be new."""
    running = watched() if look.spec.fencing.disks else None
    disks = look.spec.fencing.disks if running is None else running
    read, errors = look.parts({it: partial(sbd.read_disk, it) for it in disks})
    slots = {it: read[it][1] for it in disks if it in read}
    times = {it: read[it][0].timeouts for it in slots}
    return SbdDisks(slots, errors, {disk: (it.watchdog, it.msgwait) for disk, it in times.items()})


def devices(look: Look) -> Devices:
    """Identify the disks of the pillar."""
    disks = {path: Disk(**identity.device(path)) for path in spec_devices.paths(look.spec)}
    initiator = iscsi.initiator_name() if look.spec.storage.iscsi.targets else None
    return Devices(disks, initiator or "")


def redundancy(look: Look) -> Redundancy:
    """Ask multipath and DRBD, if this host has them."""
    paths = storage_health.paths(look.runner, look.seconds)
    return Redundancy(paths, drbd.is_behind(look.runner, look.seconds))

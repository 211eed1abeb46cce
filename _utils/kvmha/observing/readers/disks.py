"""The readers of the shared block devices."""

from __future__ import annotations

from functools import partial

from kvmha.model import devices as model_devices
from kvmha.observing.facts.aspects import Devices, Disk, Redundancy, SbdDisks
from kvmha.observing.readers.look import Look
from kvmha.stack.disks import identity
from kvmha.stack.fencing import sbd
from kvmha.stack.fencing.setup import watched
from kvmha.stack.storage import drbd
from kvmha.stack.storage import health as storage_health
from kvmha.stack.storage.iscsi import iscsi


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
    disks = {path: Disk(**identity.device(path)) for path in model_devices.paths(look.spec)}
    initiator = iscsi.initiator_name() if look.spec.storage.iscsi.targets else None
    return Devices(disks, initiator or "")


def redundancy(look: Look) -> Redundancy:
    """Ask multipath and DRBD, if this host has them."""
    paths = storage_health.paths(look.runner, look.seconds)
    return Redundancy(paths, drbd.is_behind(look.runner, look.seconds))

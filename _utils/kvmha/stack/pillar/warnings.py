"""Warnings about valid but suspicious settings, shown before a run and by ``validate_pillar``."""

from __future__ import annotations

import difflib
import re
from collections.abc import Iterator
from datetime import timedelta

from kvmha.core.errors import Problem
from kvmha.core.values import MIB, ZERO, duration, rounded_size, size
from kvmha.model import timeouts
from kvmha.model.cluster import ClusterSpec
from kvmha.model.devices import devices, of_kind
from kvmha.model.rule_helpers import is_unstable
from kvmha.model.schema.kinds import usual_time
from kvmha.model.storage import SHARED
from kvmha.model.volumes import lookup
from kvmha.stack.corosync.warnings import fencing_loop
from kvmha.stack.fencing.desired_fast_failover import obstacle_warnings
from kvmha.stack.pillar.validate_backups import filesystem_with_backups
from kvmha.stack.resources import placement
from kvmha.stack.resources.overlay import flatten
from kvmha.stack.resources.rules.objects import value_of
from kvmha.stack.storage.multipath.warnings import path_warnings
from kvmha.stack.vms.domain.seed_formats import inline_seeds
from kvmha.stack.vms.rules.identity import unstable_identities
from kvmha.stack.vms.rules.lost_writes import asynchronous_io, unsafe_options
from kvmha.stack.vms.rules.open_ports import open_ports

_FRIENDLY = re.compile(r"/dev/mapper/mpath[a-z]+\d*\Z")
_MAPPER = "/dev/mapper/"
_DRBD = re.compile(r"/dev/drbd[\d/_]")
_LONG, _SHORT = 60, 1000  # the error factors of writing min for s, and ms for s
_LEAST_MEMORY = 32 * MIB  # that of the VM in the acceptance test
_STOP_WITH_AGENT = timedelta(seconds=90)  # the 60 s of ``_stops``, and time to shut down


def warnings(spec: ClusterSpec) -> list[Problem]:
    """Return the warnings about suspicious settings in ``spec``. None of them blocks a run."""
    checks = (
        open_ports,
        *(_single_node, _names, _consent, _paths, _qdevice, _stops, _storage_failover, _times),
        *(fencing_loop, path_warnings, _aliases, _backups, _drbd, implied_pins, _too_large),
        *(obstacle_warnings, _too_small, inline_seeds, unstable_identities),
        *(unsafe_options, asynchronous_io),
    )
    return [problem for check in checks for problem in check(spec)]


def _single_node(spec: ClusterSpec) -> Iterator[Problem]:
    if len(spec.nodes) == 1:
        message = "with one node, no VM survives the loss of its host"
        yield Problem("nodes", message, "add a second node", "NODES_TOO_FEW")


def implied_pins(spec: ClusterSpec) -> Iterator[Problem]:
    """Warn of a VM whose ``avoid`` list leaves only one node for it to run on.

    This is not the same as ``pinned_to``: the VM could also run on any node that is added later.
    """
    for index, vm in enumerate(spec.vms):
        if not vm.pinned_to and (host := spec.only_host(vm)):
            message = f"only '{host}' is left for '{vm.name}', so it has no failover"
            hint = f"shorten avoid, or replace it with pinned_to: {host}"
            yield Problem(f"vms[{index}].avoid", message, hint, "PLACEMENT_TOO_NARROW")


def _too_large(spec: ClusterSpec) -> Iterator[Problem]:
    """Warn of a VM that needs more memory than any host that it may run on offers.

    If the cluster places VMs by capacity, the rule ``vms_fit_a_node`` makes this an error.
    """
    for index, vm in enumerate(spec.vms):
        hosts = [node for node in spec.nodes if node.name not in vm.avoid]
        sizes = [node.capacity.memory for node in hosts if node.capacity]
        if not sizes or len(sizes) < len(hosts):
            continue
        if vm.memory > max(sizes):
            need = size(vm.memory)
        elif placement.is_measured_if_new(spec) and placement.need(spec, vm) > max(sizes):
            need = f"{rounded_size(placement.need(spec, vm))} with QEMU's overhead"
        else:
            continue
        message = (
            f"'{vm.name}' cannot start: it needs {need}, but the largest host it may run on "
            f"offers {size(max(sizes))}"
        )
        hint = "reduce the VM's size, or raise nodes[].capacity"
        yield Problem(f"vms[{index}].memory", message, hint, "VM_TOO_LARGE")


def _too_small(spec: ClusterSpec) -> Iterator[Problem]:
    """Warn of memory that probably has the wrong unit, such as 2M for 2G."""
    for index, vm in enumerate(spec.vms):
        current = vm.domain.current_memory if vm.domain else None
        for key, memory in (("memory", vm.memory), ("domain.current_memory", current)):
            if memory and memory < _LEAST_MEMORY:
                message = f"{size(memory)} is too little for an ordinary guest"
                hint = "check the unit: MiB or GiB"
                yield Problem(f"vms[{index}].{key}", message, hint, "MEMORY_UNUSUAL")


def _names(spec: ClusterSpec) -> Iterator[Problem]:
    """Warn of device names that may be a different disk on another node, or after a reboot.

    For a disk that kvmha formats, such a name is an error: see ``device_names_are_stable``.
    """
    for place, path in devices(spec):
        if is_unstable(path):
            message = f"{path} may refer to a different disk on another node or after a reboot"
            yield Problem(place, message, "use its /dev/disk/by-id/ name", "DEVICE_UNSTABLE")
        elif _FRIENDLY.match(path):
            message = f"{path} is numbered per node, and may be a different disk on another node"
            hint = "give the disk a name in storage.multipath.aliases"
            yield Problem(place, message, hint, "DEVICE_COUNTED")


def _aliases(spec: ClusterSpec) -> Iterator[Problem]:
    """Warn of a /dev/mapper name that looks like a misspelling of an unused multipath alias.

    Other unknown names cause no warning, since the hosts may have maps that the pillar does not
    list.
    """
    named = list(devices(spec))
    aliases = {alias.name for alias in spec.storage.multipath.aliases if alias.name}
    unused = aliases - {path.removeprefix(_MAPPER) for _, path in named}
    for place, path in named:
        name = path.removeprefix(_MAPPER)
        if name != path and not name.startswith(tuple(aliases)):  # nor a partition of one
            for alias in difflib.get_close_matches(name, unused, n=1):
                message = f"{path} is not in storage.multipath.aliases"
                hint = f"did you mean {_MAPPER}{alias}, which nothing uses?"
                yield Problem(place, message, hint, "ALIAS_UNKNOWN")


def _consent(spec: ClusterSpec) -> Iterator[Problem]:
    """Warn of a ``consent`` entry that names a device, but lacks the checksum of its content.

    Such an entry has no effect.
    """
    for key, entries in vars(spec.consent).items():
        for index, entry in enumerate(entries):
            if len(entry.split()) == 1:
                message = f"{entry} has no effect: consent must also identify the disk's content"
                hint = "remove the entry and run again: the error message shows the complete entry"
                place = f"consent.{key}[{index}]"
                yield Problem(place, message, hint, "CONSENT_WITHOUT_CONTENT")


def _paths(spec: ClusterSpec) -> Iterator[Problem]:
    if spec.storage.multipath.used:
        return
    for index, target in enumerate(spec.storage.iscsi.targets):
        if len(target.portals) > 1:
            message = f"has {len(target.portals)} paths, but multipath is not configured"
            hint = "configure storage.multipath, for example its aliases"
            place = f"storage.iscsi.targets[{index}].portals"
            yield Problem(place, message, hint, "PATHS_UNJOINED")


def _qdevice(spec: ClusterSpec) -> Iterator[Problem]:
    if timeouts.disk_loss_resets(spec):
        times = timeouts.derive(spec)
        message = (
            f"{duration(times.watchdog)} is shorter than the qdevice's sync_timeout of "
            f"{duration(times.sync_timeout)}, so SBD resets every host that loses the SBD disks"
        )
        hint = f"set it to {duration(times.sync_timeout + timeouts.SYNC_MARGIN)}"
        if spec.corosync.quorum.device.sync_timeout:
            hint += ", or remove corosync.quorum.device.sync_timeout"
        yield Problem("fencing.sbd.watchdog_timeout", message, hint, "SBD_DISTRUSTS_QDEVICE")


def _stops(spec: ClusterSpec) -> Iterator[Problem]:
    """Warn of a VM that a hung guest agent keeps from shutting down in time.

    ``virsh shutdown`` asks the agent before it presses the power button, and VirtualDomain waits
    for it: up to 60 s (libvirt-qemu.h, VIR_DOMAIN_QEMU_AGENT_COMMAND_SHUTDOWN).
    """
    for index, vm in enumerate(spec.vms):
        asked = vm.monitor is not None and vm.monitor.guest_agent
        if asked and vm.stop_timeout < _STOP_WITH_AGENT and not vm.params.get("force_stop"):
            message = f"{duration(vm.stop_timeout)} may be too short if the guest agent hangs"
            hint = f"set at least {duration(_STOP_WITH_AGENT)}, or the guest may lose its power"
            yield Problem(f"vms[{index}].stop_timeout", message, hint, "STOP_SHORT_FOR_AGENT")


def _storage_failover(spec: ClusterSpec) -> Iterator[Problem]:
    limit, path = timeouts.derive(spec).storage_loss, timeouts.path_failover(spec)
    if ZERO < limit < 2 * path:
        message = (
            f"{duration(limit)} leaves little room for a path failover, which takes up to "
            f"{duration(path)}: the loss of one path could fence a host"
        )
        hint = f"remove the key, or set at least {duration(2 * path)}"
        yield Problem("storage.failover.timeout", message, hint, "STORAGE_FAILOVER_HASTY")


def _backups(spec: ClusterSpec) -> Iterator[Problem]:
    own = filesystem_with_backups(spec)
    if own and any(
        own in (spec.filesystem_of(vm), *spec.filesystems_of_disks(vm)) for vm in spec.vms
    ):
        message = f"lies on {own.name}: the backups fill the VMs' filesystem, and are lost with it"
        hint = "name a directory on a mounted NAS"
        yield Problem("vm_backups.directory", message, hint, "BACKUPS_BESIDE_VMS")


def _drbd(spec: ClusterSpec) -> Iterator[Problem]:
    """Warn of DRBD with two primaries: if its link fails, each host writes to its own copy."""
    hint = (
        "use a shared LUN, or give DRBD 'fencing resource-and-stonith' and a fence-peer handler; "
        "kvmha checks neither"
    )
    for place, device in _cluster_filesystems(spec):
        volume = lookup(spec, device.removeprefix("/dev/"))
        if any(map(_DRBD.match, volume.group.devices if volume else [device])):
            message = f"{device} is on DRBD: a lost link can split the cluster filesystem in two"
            yield Problem(place, message, hint, "FILESYSTEM_ON_DRBD")


def _cluster_filesystems(spec: ClusterSpec) -> Iterator[tuple[str, str]]:
    """Yield the pillar key and device of each cluster filesystem, including those under ``cib``."""
    for index, filesystem in enumerate(spec.storage.filesystems):
        if filesystem.is_shared:
            yield f"storage.filesystems[{index}].device", filesystem.device
    for index, outer in enumerate(spec.cib.resources):
        for resource in flatten([outer]):
            if value_of(resource.params, "fstype") in SHARED:
                yield f"cib.resources[{index}]", value_of(resource.params, "device") or ""


def _times(spec: ClusterSpec) -> Iterator[Problem]:
    """Warn of a duration that probably has the wrong unit, such as a token of 5000s for 5000ms."""
    for place, time, meta in of_kind(spec, "duration"):
        usual = usual_time(meta)
        if time >= _LONG * usual or time * _SHORT <= usual:
            message = f"{duration(time)} is far from the typical value of {duration(usual)}"
            yield Problem(place, message, "check the unit: ms, s, min or h", "TIME_UNUSUAL")

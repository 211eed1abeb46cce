"""The faults that a drill can inject on a node: their names, arguments and effects.

A reboot undoes each of them, so no record needs to survive one: they use packet filter rules,
device states below /sys, processes and the clock. The exception is a node that was powered off and
has no wake-up alarm, which does not come back by itself.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Mapping
from typing import Any

from kvmha.core.errors import InvalidInput, Problem
from kvmha.core.immutable import immutable
from kvmha.core.values import nearest, parse_duration, size_bytes
from kvmha.model import devices
from kvmha.model.cluster import ClusterSpec
from kvmha.model.drills import NEEDED

# Daemon (the name of its program) -> units that may run it, and can be started. dlm_controld is
# Pacemaker's, too; sbd.service starts with corosync alone (RefuseManualStart).
DAEMONS: Mapping[str, tuple[str, ...]] = {
    "corosync": ("corosync.service",),
    "corosync-qdevice": ("corosync-qdevice.service",),
    "pacemakerd": ("pacemaker.service",),
    "sbd": (),
    "libvirtd": ("libvirtd.service",),
    "virtqemud": ("virtqemud.service",),
    "dlm_controld": ("dlm.service",),
    "lvmlockd": ("lvmlockd.service",),
}
# Units that stop when a cluster daemon dies. Healing starts them; the last needs the first.
CLUSTER_UNITS = ("corosync.service", "pacemaker.service")
# Units that may be restarted: those under the virtual machines, not those that hold membership.
RESTARTABLE = (
    *("libvirtd", "virtqemud", "virtlogd", "virtlockd", "virtnetworkd", "virtstoraged"),
    *("virtnodedevd", "virtsecretd", "virtproxyd", "virtinterfaced", "virtnwfilterd"),
)


@immutable
class Fault:
    """A kind of fault: a description of it and of its healing, and argument name -> type."""

    about: str
    heals: str
    arguments: Mapping[str, str]


_RULES = "removing the drill's packet filter rules"
_STARTED = "starting the units that were running before"
FAULTS: Mapping[str, Fault] = {
    "cut": Fault(
        "drop all packets to and from the link addresses of `peers`, optionally only on `links`",
        _RULES,
        {"peers": "nodes", "links": "links"},
    ),
    "isolate": Fault("cut off every other node, on all links", _RULES, {}),
    "link_down": Fault("cut off every other node on `links`", _RULES, {"links": "links"}),
    "sbd_disk_loss": Fault(
        "fail I/O to the SBD `devices` (default: all)",
        "restoring the state of devices and maps",
        {"devices": "devices"},
    ),
    "san_loss": Fault(
        "fail I/O to all shared disks: block iSCSI portals, fail other disks locally",
        "restoring the state of devices and maps, and " + _RULES,
        {},
    ),
    "san_hang": Fault(
        "hold all I/O to the shared disks, without an error: suspend their device-mapper maps",
        "resuming the maps",
        {},
    ),
    "vm_disk_loss": Fault(
        "fail I/O to the first LUN or volume group on which `vm` has a disk",
        "restoring the state of devices and maps",
        {"vm": "vm"},
    ),
    "kill": Fault("SIGKILL the processes of `daemon`", _STARTED, {"daemon": "daemon"}),
    "freeze": Fault(
        "stop every process except init for `seconds` (default: 30); the kernel keeps running",
        "resuming the processes",
        {"seconds": "seconds"},
    ),
    "power_off": Fault("power off immediately, without syncing disks", "power", {}),
    "crash": Fault(
        "reboot without syncing disks (`how: reboot`, the default), or `panic` the kernel",
        "the reboot",
        {"how": "how"},
    ),
    "fill": Fault(
        "fill `filesystem` (default: the first), leaving `headroom` (default: 0)",
        "ending the process that holds the space in a deleted file",
        {"filesystem": "filesystem", "headroom": "size"},
    ),
    "clock_jump": Fault(
        "stop the time service and shift the clock by `seconds`",
        "restoring the time from the monotonic clock, and starting the time service",
        {"seconds": "shift"},
    ),
    "restart": Fault(
        "restart the libvirt `unit` (default: the daemon that manages QEMU)",
        _STARTED,
        {"unit": "unit"},
    ),
    "kill_guest": Fault(
        "SIGKILL the QEMU process of `vm`", "Pacemaker, which restarts the VM", {"vm": "vm"}
    ),
    "abort_migration": Fault(
        "have Pacemaker begin a live migration of `vm`, and abort it",
        "clearing the move, and then the attribute that keeps the VM on this node",
        {"vm": "vm"},
    ),
}


def read(spec: ClusterSpec, node: str, fault: str, arguments: Mapping[str, Any]) -> dict[str, Any]:
    """Validate the ``arguments`` of ``fault`` on ``node``, and return them converted.

    Times become seconds, sizes bytes, and a single name a tuple. Raises InvalidInput with all
    mistakes: an unknown fault, an unknown or missing argument, and nodes, links, disks, daemons,
    filesystems or VMs that the cluster does not have.
    """
    known = FAULTS.get(fault)
    if known is None:
        hint = nearest(fault, FAULTS) or ", ".join(FAULTS)
        raise InvalidInput("fault", [Problem(fault, "unknown fault", hint, "FAULT_UNKNOWN")])
    problems: list[Problem] = []
    given = {key: value for key, value in arguments.items() if value is not None}
    for name in given.keys() - known.arguments.keys():
        takes = ", ".join(known.arguments) or "none"
        problems.append(_problem(name, "unknown argument", f"valid arguments: {takes}"))
    for name in NEEDED.get(fault, ()):
        if name not in given:
            problems.append(_problem(name, "is required", known.about))
    values: dict[str, Any] = {}
    for name, kind in known.arguments.items():
        if name in given:
            try:
                values[name] = _KINDS[kind].read(given[name])
            except (ValueError, TypeError) as error:
                problems.append(_problem(name, str(error), f"for example {_KINDS[kind].example}"))
                continue
            problems += _unknown_values(spec, node, name, kind, values[name])
    if problems:
        raise InvalidInput(f"fault {fault} on {node}", problems)
    return values


def addresses(
    spec: ClusterSpec, node: str, peers: tuple[str, ...] = (), links: tuple[int, ...] = ()
) -> list[str]:
    """Return the addresses of ``peers`` (default: all other nodes) on ``links`` (default: all)."""
    return [
        address
        for member in spec.nodes
        if member.name != node and (not peers or member.name in peers)
        for number, address in enumerate(member.links)
        if not links or number in links
    ]


def _unknown_values(
    spec: ClusterSpec, node: str, name: str, kind: str, value: Any
) -> Iterator[Problem]:
    """Yield a problem for each item of ``value`` that the cluster lacks, or that is ``node``."""
    known_in = _KINDS[kind].known
    if known_in is None:
        return
    known = [item for item in known_in(spec) if kind != "nodes" or item != node]
    values = value if isinstance(value, tuple) else (value,)
    for item in values:
        if item == node and kind == "nodes":
            yield _problem(name, f"{node} cannot be cut off from itself", "specify other nodes")
        elif item not in known:
            listed = ", ".join(map(str, known)) or "none"
            hint = nearest(str(item), map(str, known)) or f"known: {listed}"
            yield _problem(name, f"{item!r} is not known", hint)


def shared_disks(spec: ClusterSpec) -> list[str]:
    """Return the paths of all disks that the nodes share."""
    return devices.paths(spec)


def block_disks(spec: ClusterSpec, vm: str) -> list[tuple[str, ...]]:
    """Return the shared disks below each block device of ``vm``: its LUN, or its volume group's."""
    groups = {group.name: group.devices for group in spec.storage.volume_groups}
    disks = next(item.disks for item in spec.vms if item.name == vm)
    return [
        groups[disk.volume.partition("/")[0]] if disk.volume else (disk.device,)
        for disk in disks
        if disk.is_block
    ]


def _names(value: Any) -> tuple[str, ...]:
    items = value.split(",") if isinstance(value, str) else list(value)
    names = tuple(dict.fromkeys(str(item).strip() for item in items))
    if not all(names) or not names:
        raise ValueError("expected at least one name")
    return names


def _numbers(value: Any) -> tuple[int, ...]:
    items = [value] if isinstance(value, int) else _names(value)
    return tuple(int(item) for item in items)


def _seconds(value: Any) -> float:
    seconds = parse_duration(value, unit="s").total_seconds()
    if seconds <= 0:
        raise ValueError("expected more than 0 s")
    return seconds


def _shift(value: Any) -> float:
    text = str(value).strip()
    return -_seconds(text[1:]) if text.startswith("-") else _seconds(text)


def _size(value: Any) -> int:
    return 0 if str(value).strip() == "0" else size_bytes(value)


def _unit(value: Any) -> str:
    return str(value) if "." in str(value) else f"{value}.service"


@immutable
class _Kind:
    """An argument type: its parser, an example, and optionally the values valid in a cluster."""

    read: Callable[[Any], Any] = str
    example: str = ""
    known: Callable[[ClusterSpec], Iterable[Any]] | None = None


_KINDS = {
    "nodes": _Kind(_names, "ha-host2,ha-host3", lambda spec: (node.name for node in spec.nodes)),
    "devices": _Kind(_names, "/dev/disk/by-id/scsi-sbd", lambda spec: spec.fencing.disks),
    "links": _Kind(
        _numbers, "0 or [0, 1]", lambda spec: range(max(len(node.links) for node in spec.nodes))
    ),
    "seconds": _Kind(_seconds, "30 or 2min"),
    "shift": _Kind(_shift, "3600 or -90s"),
    "size": _Kind(_size, "64MiB"),
    "unit": _Kind(_unit, known=lambda _: map(_unit, RESTARTABLE)),
    "daemon": _Kind(known=lambda _: DAEMONS),
    "filesystem": _Kind(known=lambda spec: (item.name for item in spec.storage.filesystems)),
    "how": _Kind(known=lambda _: ("reboot", "panic")),
    "vm": _Kind(known=lambda spec: (vm.name for vm in spec.vms)),
}


def _problem(place: str, message: str, hint: str) -> Problem:
    return Problem(place, message, hint, "FAULT_ARGUMENT")

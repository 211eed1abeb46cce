"""Rules for fencing devices, for the nodes they fence, and for the levels they stand on."""

from __future__ import annotations

from collections.abc import Iterator

from kvmha.core.errors import Problem
from kvmha.model.cluster import ClusterSpec
from kvmha.model.fencing import RESERVATION, SBD
from kvmha.model.rule_helpers import repeated, repeated_in
from kvmha.model.rules import rule
from kvmha.stack.resources.overlay import flatten

_DEVICES = "fencing.devices"
# What keys of ours say; and what would make a device fence whom it likes.
_OURS = {
    "pcmk_host_list": "nodes",
    "pcmk_host_map": "ports",
    "pcmk_host_check": "nodes",
    "pcmk_delay_max": "delay_max",
}
_FOR_SBD = ("fence_sbd", "external/sbd")


@rule("fencing.sbd", "fencing.devices")
def something_fences(spec: ClusterSpec) -> Iterator[Problem]:
    """Require SBD or a fencing device: without fencing, nothing is recovered.

    Source: Pacemaker Explained, "Fencing". DLM and the filesystems wait for fencing.
    """
    agents = (str(resource.agent) for resource in flatten(spec.cib.resources))
    adopted = "fencing" in spec.as_found and any(agent.startswith("stonith:") for agent in agents)
    if spec.fencing.sbd is None and not spec.fencing.devices and not adopted:
        hint = "configure sbd with a shared disk, or devices with an agent such as fence_ipmilan"
        yield Problem("fencing", "no fencing is configured", hint, "NOTHING_FENCES")


@rule("fencing.devices", "fencing.sbd")
def every_node_can_be_fenced(spec: ClusterSpec) -> Iterator[Problem]:
    """Require a fencing device for every node, unless SBD is configured.

    Source: Pacemaker Explained, "Fencing": a node that cannot be fenced blocks all recovery.
    """
    if spec.fencing.sbd or not spec.fencing.devices:
        return
    reached = {name for device in spec.fencing.devices for name in device.targets}
    for node in spec.nodes:
        if node.name not in reached:
            hint = "add a device for its board, or add its port to a device that can fence it"
            yield Problem(_DEVICES, f"no device can fence {node.name}", hint, "NODE_UNFENCED")


@rule()
def fencing_device_names_differ(spec: ClusterSpec) -> Iterator[Problem]:
    """Require unique fencing device names; those of kvmha's own devices are reserved."""
    devices, hint = spec.fencing.devices, "choose another name"
    yield from repeated_in(_DEVICES, devices, hint=hint, code="FENCING_NAME_DUPLICATE")
    taken = (SBD, "watchdog", RESERVATION) if spec.fencing.fast_failover else (SBD, "watchdog")
    for i, device in enumerate(devices):
        if device.name in taken:
            place, message = f"{_DEVICES}[{i}].name", f"the device name {device.name} is reserved"
            yield Problem(place, message, hint, "FENCING_NAME_TAKEN")


@rule("nodes[].name")
def fencing_devices_name_nodes(spec: ClusterSpec) -> Iterator[Problem]:
    """Require each fencing device to list at least one node, and only nodes of the cluster.

    Source: pacemaker-fenced(7), ``pcmk_host_list``. Without it, Pacemaker queries the device,
    and assumes that a device that cannot list its targets can fence any node.
    """
    known = [node.name for node in spec.nodes]
    for index, device in enumerate(spec.fencing.devices):
        place = f"{_DEVICES}[{index}]"
        if not device.targets:
            message, hint = (
                "the device has no nodes to fence",
                "set nodes, or ports with an entry for each node",
            )
            yield Problem(f"{place}.nodes", message, hint, "FENCING_NOBODY")
        targets = [(f"{place}.nodes[{i}]", name) for i, name in enumerate(device.nodes)]
        for where, name in [*targets, *((f"{place}.ports.{name}", name) for name in device.ports)]:
            if name not in known:
                hint = f"known nodes: {', '.join(known)}"
                yield Problem(where, f"unknown node '{name}'", hint, "NODE_UNKNOWN")
        if device.nodes and device.ports and set(device.nodes) - set(device.ports):
            message = "not every node has a port"
            yield Problem(
                f"{place}.ports",
                message,
                "add a port for each entry of nodes",
                "FENCING_PORT_MISSING",
            )


@rule(_DEVICES)
def fencing_devices_say_things_once(spec: ClusterSpec) -> Iterator[Problem]:
    """Refuse agent names with a class, SBD as a device, and parameters that are set elsewhere."""
    for index, device in enumerate(spec.fencing.devices):
        place = f"{_DEVICES}[{index}]"
        if device.agent in _FOR_SBD:
            hint = "use fencing.sbd instead, which also initializes the disks"
            yield Problem(
                f"{place}.agent",
                "the SBD agent cannot be configured as a device",
                hint,
                "FENCING_AGENT",
            )
        elif ":" in device.agent:
            hint = "specify only the part after the last ':', such as fence_ipmilan"
            yield Problem(
                f"{place}.agent", "expected an agent name without a class", hint, "FENCING_AGENT"
            )
        for name in device.params:
            if name in _OURS:
                where, hint = f"{place}.params.{name}", f"set {_OURS[name]} on the device instead"
                yield Problem(where, "cannot be set in params", hint, "FENCING_PARAMETER")
            if name in device.secrets:
                hint = "remove it from params"
                yield Problem(
                    f"{place}.params.{name}", "is also set in secrets", hint, "FENCING_PARAMETER"
                )


@rule("fencing.devices[].name", "fencing.sbd", "nodes[].name")
def levels_name_devices(spec: ClusterSpec) -> Iterator[Problem]:
    """Require that a level's devices can fence its nodes (Pacemaker Explained, Fencing Levels)."""
    everybody = [node.name for node in spec.nodes]
    reach = {device.name: set(device.targets) for device in spec.fencing.devices}
    if spec.fencing.sbd:
        reach[SBD] = set(everybody)
    for i, level in enumerate(spec.fencing.levels):
        place = f"fencing.levels[{i}]"
        for j, name in enumerate(level.nodes):
            if name not in everybody:
                hint = f"known nodes: {', '.join(everybody)}"
                message = f"unknown node '{name}'"
                yield Problem(f"{place}.nodes[{j}]", message, hint, "NODE_UNKNOWN")
        for j, name in enumerate(level.devices):
            where, hint = f"{place}.devices[{j}]", f"known devices: {', '.join(sorted(reach))}"
            if name not in reach:
                message = f"unknown device '{name}'"
                yield Problem(where, message, hint, "FENCING_DEVICE_UNKNOWN")
                continue
            needed = set(level.nodes or everybody) & set(everybody)
            if missed := sorted(needed - reach[name]):
                message = f"{name} cannot fence {', '.join(missed)}"
                hint = "use one entry per device, and list under nodes only those that it can fence"
                yield Problem(where, message, hint, "FENCING_LEVEL_UNREACHED")


@rule("fencing.levels[].level", "nodes[].name")
def levels_differ(spec: ClusterSpec) -> Iterator[Problem]:
    """Require one entry per node and level (Pacemaker Explained: its devices act together)."""
    everybody = tuple(node.name for node in spec.nodes)
    taken = [
        (f"fencing.levels[{i}].level", "", f"level {level.level} of {node}")
        for i, level in enumerate(spec.fencing.levels)
        for node in level.nodes or everybody
    ]
    yield from repeated(
        taken, hint="list all devices of a level in one entry", code="FENCING_LEVEL_TWICE"
    )

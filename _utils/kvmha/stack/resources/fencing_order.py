"""The order in which Pacemaker tries the devices that can fence a node."""

from __future__ import annotations

import re

from kvmha.model.cluster import ClusterSpec
from kvmha.model.fencing import RESERVATION, SBD, Level
from kvmha.stack.resources.overlay import flatten

# Agents that cut a node off from disks: it has to be unfenced before anything starts there
# (Pacemaker Explained, "Unfencing"; Pacemaker 1.1 does not see it from their metadata).
UNFENCING = ("fence_mpath", "fence_scsi")

# Agents of management boards, which share the power supply of their host.
_BOARD = re.compile(r"[_/](ipmi|ilo|i?drac|imm|redfish|amt|rsa|rsb|alom)")
_LEVELS = range(1, 10)  # Pacemaker has no others


def boards(spec: ClusterSpec) -> list[str]:
    """Return the fence devices that lose power with their host: BMCs such as IPMI or iLO."""
    return [device.name for device in spec.fencing.devices if _BOARD.search(device.agent)]


def levels(spec: ClusterSpec) -> list[Level]:
    """Return the pillar's fencing levels, and the default ones of the nodes that have none."""
    own = spec.fencing.levels
    if not spec.fencing.disks or "fencing" in spec.as_found or _fences_in_cib_section(spec):
        return list(own)
    others = (node.name for node in spec.nodes if not any(_applies(it, node.name) for it in own))
    return [*own, *(level for node in others for level in _default_levels(spec, node))]


def levels_of(spec: ClusterSpec, node: str) -> list[tuple[str, ...]]:
    """Return the devices of each fencing level of ``node``, in the order of their use.

    The reservation of a fast failover is left out: it needs SBD, and fences only a dead host.
    """
    own = [level for level in levels(spec) if _applies(level, node)]
    if spec.fencing.fast_failover:
        own = [level for level in own if level.devices != (RESERVATION,)]
    return [level.devices for level in sorted(own, key=lambda level: level.level)]


def _default_levels(spec: ClusterSpec, node: str) -> list[Level]:
    """Return levels that try the reservation, then SBD, and the boards last.

    Without levels, Pacemaker may try a board that has lost power first, and wait for its timeout.
    A node needs none if it has neither a board nor the reservation of ``fencing.fast_failover``.
    Levels also decide which devices unfence a node, so a node with such a device gets none.
    """
    devices = [device for device in spec.fencing.devices if node in device.targets]
    is_board = set(boards(spec)).__contains__
    names = sorted((device.name for device in devices), key=is_board)
    first = (RESERVATION, SBD) if spec.fencing.fast_failover else (SBD,)
    needs_order = spec.fencing.fast_failover or any(map(is_board, names))
    if not needs_order or any(device.agent in UNFENCING for device in devices):
        return []
    return [
        Level(nodes=(node,), level=number, devices=(name,))
        for number, name in zip(_LEVELS, (*first, *names), strict=False)
    ]


def _applies(level: Level, node: str) -> bool:
    return not level.nodes or node in level.nodes


def _fences_in_cib_section(spec: ClusterSpec) -> bool:
    """Return True if the pillar's ``cib`` has levels, or devices that levels would leave unused."""
    agents = (resource.agent or "" for resource in flatten(spec.cib.resources))
    return bool(spec.cib.fencing_levels) or any(agent.startswith("stonith:") for agent in agents)

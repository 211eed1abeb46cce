"""The way from one set of SBD disks to another.

sbd reads its list of disks only at startup, and a message counts as delivered whether or not the
target reads those disks. So the SBD resource first writes to a "bridge": disks that reach each node
with its old and with its new settings. For one disk that replaces another, the bridge is both. The
nodes then restart in turn. The cluster property ``kvmha-sbd-bridge`` records the bridge, so the
master needs no record. Without a bridge, the cluster stops.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping
from dataclasses import field
from enum import Enum, auto
from itertools import combinations

from kvmha.core.errors import Refused
from kvmha.core.immutable import immutable
from kvmha.model.cluster import ClusterSpec
from kvmha.model.fencing import SBD

Disks = tuple[str, ...]
_MANUAL = "docs/how-to/fencing.md#change-the-sbd-disks"


@immutable
class SbdSetup:
    """SBD on a node whose cluster fences with it.

    The node would start with the disks ``written``, and runs with those ``watched``, if it runs.
    ``agent`` is that of kvmha's SBD resource, which writes to ``bridge`` during a change.
    ``foreign`` are other SBD resources, each with the disks that it names.

    Only if the disks differ from the pillar's: ``unfit`` are those that cannot carry a message,
    each with the reason, and ``aliases`` maps old names to the pillar's names of the same disks.
    """

    written: Disks
    watched: Disks | None = None
    agent: str = ""
    bridge: Disks = ()
    foreign: Mapping[str, Disks] = field(default_factory=dict)
    unfit: Mapping[str, str] = field(default_factory=dict)
    aliases: Mapping[str, str] = field(default_factory=dict)

    @property
    def in_force(self) -> Disks:
        """The disks on which the node listens, or will when it starts."""
        return self.written if self.watched is None else self.watched


Setups = Mapping[str, SbdSetup]


class Method(Enum):
    """What must happen before any node is configured with the pillar's disks."""

    NOTHING = auto()
    BRIDGE = auto()  # the resource writes to disks that reach all nodes, which restart in turn
    STOP = auto()  # the whole cluster stops
    WHILE_DOWN = auto()  # the same, but no node runs
    REMOVE = auto()  # other devices fence, and the resource goes


@immutable
class Way:
    """A ``method``, with the disks of its ``bridge`` or the ``reason`` for its stop."""

    method: Method = Method.NOTHING
    bridge: Disks = ()
    reason: str = ""


def reaches(written: Collection[str], watched: Collection[str]) -> bool:
    """Return True if each message that counts as delivered is read by a node that stays alive.

    A writer needs more than half of its disks. A watcher needs two of three, or else one, and obeys
    a message on any: ``quorum_write`` and ``quorum_read`` in sbd's source.
    """
    return bool(written and watched) and all(
        set(delivered) & set(read)
        for delivered in combinations(written, len(written) // 2 + 1)
        for read in combinations(watched, (len(watched) + 1) // 2)
    )


def choose(spec: ClusterSpec, setups: Setups) -> Way:
    """Return the least disruptive safe way to the pillar's disks; raise Refused without one."""
    for setup in setups.values():
        refuse_as_found(spec, setup)
    wanted = spec.fencing.disks
    running = [it for it in setups.values() if it.watched is not None]
    deciding = running or list(setups.values())
    if not spec.fencing.sbd or all({*it.in_force} == {*wanted} for it in deciding):
        if not wanted and any(it.agent for it in deciding):
            return Way(Method.REMOVE if running else Method.WHILE_DOWN)
        return Way()
    _refuse_foreign(wanted, deciding)
    way = _while_running(spec, setups, running[0]) if running else Way(Method.WHILE_DOWN)
    # Nodes restart without a failed disk that they have now, but a whole cluster does not.
    spared = deciding[0].in_force if way.method is Method.BRIDGE else ()
    if reasons := _unfit(setups, {*wanted} - {*spared}):
        hint = "connect the disk to all nodes first; deploy new SAN settings with the old SBD disks"
        raise Refused(f"the SBD disks cannot change: {reasons}", hint=hint)
    return way


def refuse_as_found(spec: ClusterSpec, setup: SbdSetup) -> None:
    """Raise Refused if the pillar has other disks, which sbd would never get."""
    if "sbd" in spec.as_found and {*setup.in_force} != {*spec.fencing.disks}:
        hint = (
            f"remove sbd from as_found, or set fencing.sbd.devices: [{', '.join(setup.in_force)}]"
        )
        raise Refused("the SBD disks cannot change while sbd is in as_found", hint=hint)


def _while_running(spec: ClusterSpec, setups: Setups, member: SbdSetup) -> Way:
    wanted = spec.fencing.disks
    if not (wanted and all(it.in_force for it in setups.values())):
        return Way(Method.STOP, reason="nodes with and without SBD disks cannot fence each other")
    if member.foreign or not member.agent:
        return Way(Method.STOP, reason="kvmha does not manage the SBD resource")
    if member.agent == "fence_sbd" and _powers_off(spec):
        return Way(Method.STOP, reason="fence_sbd could take an old message for a power-off")
    known = dict.fromkeys([*wanted, *(disk for it in setups.values() for disk in it.in_force)])
    for bridge in (wanted, *combinations(known, 2)):
        if not _unfit(setups, bridge) and all(_spans(bridge, it, wanted) for it in setups.values()):
            return Way(Method.BRIDGE, bridge)
    reason = _unfit(setups, known) or "too many disks change at once"
    return Way(Method.STOP, reason=f"{reason}; for ways without a stop, see {_MANUAL}")


def _spans(bridge: Disks, node: SbdSetup, wanted: Disks) -> bool:
    """Return True if ``bridge`` reaches ``node`` now, after a reboot, and after the change."""
    written, *states = (
        [node.aliases.get(disk, disk) for disk in disks]
        for disks in (bridge, node.in_force, node.written, wanted)
    )
    return all(reaches(written, watched) for watched in states)


def _powers_off(spec: ClusterSpec) -> bool:
    """Pacemaker also turns a reboot into off and on, in a level with several devices."""
    actions = {spec.cib.property(name) for name in ("stonith-action", "fencing-action")}
    is_joined = any(SBD in it.devices and len(it.devices) > 1 for it in spec.fencing.levels)
    return is_joined or not actions.isdisjoint({"off", "poweroff"})


def _unfit(setups: Setups, disks: Collection[str]) -> str:
    return "; ".join(
        f"{node}: {reason}"
        for node, setup in setups.items()
        for disk, reason in setup.unfit.items()
        if disk in disks
    )


def _refuse_foreign(wanted: Disks, setups: Iterable[SbdSetup]) -> None:
    for name, disks in (item for setup in setups for item in setup.foreign.items()):
        if not wanted or (disks and {*disks} != {*wanted}):
            hint = (
                "deploy the old disks first, without fencing in as_found, and with no SBD resource "
                "or disk in cib.resources; delete SBD resources other than fencing-sbd"
            )
            raise Refused(f"the resource {name} would keep the old SBD disks", hint=hint)


def is_complete(spec: ClusterSpec, setups: Setups) -> bool:
    """Return True if all nodes listen on the pillar's disks, also after a reboot."""
    return all({*it.in_force} == {*it.written} == {*spec.fencing.disks} for it in setups.values())


def bridge_of(setups: Setups) -> Disks:
    """Return the bridge that is in the running cluster's CIB."""
    return next((it.bridge for it in setups.values() if it.watched is not None), ())

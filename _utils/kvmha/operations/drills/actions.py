"""Drill steps resolved to concrete nodes and VMs, and their predicted effect on the cluster."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import field, replace
from itertools import permutations
from typing import Any

from kvmha.core.errors import KvmhaError
from kvmha.core.immutable import immutable
from kvmha.core.values import ZERO
from kvmha.model.cluster import ClusterSpec
from kvmha.model.drills import EVERYWHERE, NETWORK_LOSS, DrillStep, selector
from kvmha.observing.facts.snapshot import Snapshot
from kvmha.stack.corosync import desired_network_wait, quorum
from kvmha.stack.corosync.quorum import Before, Cut, Graph, Outcome, Rules

CUTS, LOST, MAYBE, NOTHING = "cuts", "lost", "maybe lost", "nothing"

# The node loses disks that the others still reach, so the VMs that need them have to leave it.
STORAGE_LOSS = ("san_loss", "san_hang", "vm_disk_loss")
# Faults and killed daemons after which the node is certainly, or possibly, lost and fenced.
_LOST = ("freeze", "power_off", "crash", "kill corosync", "kill dlm_controld")
_MAYBE = (*STORAGE_LOSS, "kill pacemakerd", "kill sbd")
# Faults that move or restart a VM without the loss of a node.
_MOVING = ("kill_guest", "migrate")


@immutable
class Action:
    """A fault to inject on ``node``, or on all nodes if that is empty, with resolved arguments.

    ``answered`` is True if the node confirmed the injection. ``wait`` is the step's configured wait
    in seconds, or 0 for the default.
    """

    fault: str
    node: str
    arguments: Mapping[str, Any] = field(default_factory=dict)
    cuts: tuple[Cut, ...] = ()
    answered: bool = True
    wait: float = 0.0

    @property
    def label(self) -> str:
        """The fault's name; for ``kill`` with the daemon, such as ``kill corosync``."""
        return f"kill {self.arguments.get('daemon')}" if self.fault == "kill" else self.fault

    @property
    def effect(self) -> str:
        """The fault's effect on the node, as one of four constants.

        CUTS means that cluster links are cut. LOST means that the node goes down, and MAYBE that it
        may go down. NOTHING means that the membership is not affected.
        """
        if self.cuts:
            return CUTS
        if self.label in _LOST or not self.answered:
            return LOST
        return MAYBE if self.label in _MAYBE else NOTHING

    @property
    def moves(self) -> bool:
        """True if the fault may move or restart VMs."""
        return self.effect != NOTHING or self.label in _MOVING

    def text(self) -> str:
        """Return a description such as ``cut on ha-host1 (peers ha-host3)``."""
        arguments = ", ".join(f"{key} {_text(value)}" for key, value in self.arguments.items())
        return f"{self.fault} on {self.node or 'all nodes'}{f' ({arguments})' if arguments else ''}"


@immutable
class Standing:
    """The active faults (cut links and lost nodes), and the membership before them."""

    cuts: tuple[Cut, ...] = ()
    lost: tuple[str, ...] = ()
    before: Before = field(default_factory=Before)


def resolve(step: DrillStep, spec: ClusterSpec, snapshot: Snapshot) -> Action:
    """Return the action for ``step``, with its node and VM selectors resolved by ``snapshot``.

    Raises KvmhaError if a selector matches nothing, for example if there is no DC.
    """
    node = "" if step.fault in EVERYWHERE else node_of(step.node, spec, snapshot)
    peers = tuple(node_of(peer, spec, snapshot) for peer in step.peers)
    arguments: dict[str, Any] = dict(step.arguments)
    if peers:
        arguments["peers"] = list(peers)
    if step.links:
        arguments["links"] = list(step.links)
    if "vm" in arguments:
        arguments["vm"] = vm_of(str(arguments["vm"]), spec)
    cuts = _cuts(step, node, peers, spec)
    return Action(step.fault, node, arguments, cuts, wait=(step.wait or ZERO).total_seconds())


def node_of(text: str, spec: ClusterSpec, snapshot: Snapshot) -> str:
    """Return the name of the node that the selector ``text`` matches: see ``model.drills``."""
    selection, names = selector(text), [node.name for node in spec.nodes]
    if selection.kind == "dc":
        match = next((part.dc for part in snapshot.partitions if part.quorate and part.dc), "")
        why = "no partition with quorum has a DC"
    elif selection.kind == "host":
        vm = vm_of(selection.value, spec)
        match = next(iter(snapshot.hosts(vm)), "")
        why = f"no responding node reports {vm} as running"
    elif selection.kind == "place" and selection.value not in names:
        match = names[int(selection.value) - 1] if 1 <= int(selection.value) <= len(names) else ""
        why = f"the cluster has {len(names)} nodes"
    else:
        match = selection.value if selection.value in names else ""
        why = f"nodes are {', '.join(names)}"
    if not match:
        raise KvmhaError(f"no node matches '{text}': {why}")
    return next(name for name in names if name != match) if selection.negated else match


def vm_of(text: str, spec: ClusterSpec) -> str:
    """Return the name of the VM that ``text`` selects, by name or by position (from 1).

    Two keywords are accepted too. ``migrating`` selects the first VM that can migrate live, and
    ``block`` selects the first VM with a block device.
    """
    names = [vm.name for vm in spec.vms]
    if text in names:
        return text
    if text == "migrating":
        names, text = spec.migrating_vms, "1"
    if text == "block":
        names, text = [vm.name for vm in spec.vms if any(d.is_block for d in vm.disks)], "1"
    if text.isdecimal() and 1 <= int(text) <= len(names):
        return names[int(text) - 1]
    raise KvmhaError(f"no VM matches '{text}'", hint=f"VMs are {', '.join(names) or 'none'}")


def following(
    rules: Rules, standing: Standing, action: Action
) -> tuple[Standing, tuple[Outcome, ...]]:
    """Return the active faults after ``action``, and all outcomes that the quorum rules allow."""
    if action.effect == CUTS:
        standing = replace(standing, cuts=tuple(dict.fromkeys((*standing.cuts, *action.cuts))))
        return standing, outcomes(rules, standing)
    untouched = outcomes(rules, standing)
    if action.effect == NOTHING:
        return standing, untouched
    standing = replace(standing, lost=tuple(dict.fromkeys((*standing.lost, action.node))))
    gone = outcomes(rules, standing)
    both = (*untouched, *gone) if action.effect == MAYBE else gone
    return standing, tuple(dict.fromkeys(both))


def outcomes(rules: Rules, standing: Standing) -> tuple[Outcome, ...]:
    """Return the possible partitions and fenced nodes, given the active faults in ``standing``."""
    alive = tuple(name for name in rules.votes if name not in standing.lost)
    return quorum.predict(rules, Graph(alive, standing.cuts), standing.before)


def _cuts(step: DrillStep, node: str, peers: tuple[str, ...], spec: ClusterSpec) -> tuple[Cut, ...]:
    """Return the pairs of nodes that ``step`` disconnects.

    There are none if they keep another link, or if corosync waits until the step is over.
    """
    names = [member.name for member in spec.nodes]
    if step.fault == NETWORK_LOSS:
        is_short = (step.wait or ZERO) <= desired_network_wait.OUTAGE
        is_waited_out = is_short and not desired_network_wait.obstacle(spec)
        return () if is_waited_out else tuple(permutations(names, 2))
    if step.fault == "cut":
        others = peers
    elif step.fault in ("isolate", "link_down"):
        others = tuple(name for name in names if name != node)
    else:
        return ()
    count = len(next(member.links for member in spec.nodes if member.name == node))
    if step.links and set(step.links) < set(range(count)):
        return ()
    return tuple((node, other) for other in others)


def _text(value: Any) -> str:
    return ", ".join(map(str, value)) if isinstance(value, list) else str(value)

"""The backend of drills over Salt: which function each node is asked to run."""

from __future__ import annotations

from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from kvmha.drills.backend import NO_ANSWER, NoAnswer
from kvmha.drills.record import Record
from kvmha.drills.schema import ARRAY_RETURN
from kvmha.health.snapshot import Snapshot
from kvmha.salt_adapter.call_minions import Answers

_JOINING = 180.0  # seconds from the end of faults until fencing: nodes have to have joined
_MOVE = "migrate"  # done by Pacemaker, not by a fault on a node


@dataclass
class OverSalt:
    """A backend (see ``drills.backend``): the nodes of ``cluster``, which ``call`` reaches.

    ``call`` gets a function of the minions, its arguments and the nodes (none: all), and returns
    their answers. ``call_within`` asks all nodes, and waits for some seconds at most. ``drill`` is
    the record's id. ``names`` are all nodes, ``pillar`` is the digest of their common document.
    """

    drill: str
    names: Sequence[str]
    cluster: str
    call: Callable[[str, dict[str, Any], Collection[str]], Answers]
    call_within: Callable[[str, dict[str, Any], float], Answers]
    observe: Callable[..., Snapshot]
    clock: Callable[[], float]
    pause: Callable[[float], None]
    say: Callable[[str], None]
    keep: Callable[[Record], None]
    pillar: str = ""
    _moved: set[str] = field(default_factory=set)
    _suspended: bool = False

    def arm(self, seconds: float) -> Mapping[str, str]:
        """Set the dead-man timers of every node: first faults end, then fencing comes back."""
        kwargs = {"drill": self.drill, "seconds": max(seconds, 10.0)}
        problems = _problems(self._order("kvmha_fault.arm", kwargs))
        return (self._arm_orders(seconds) if self._suspended else {}) | problems

    def inject(self, node: str, fault: str, arguments: Mapping[str, Any]) -> str:
        """Make a fault on ``node``, return its disks to it, or have Pacemaker move a VM there."""
        if fault == ARRAY_RETURN:
            healed = self.call("kvmha_fault.heal", {"drill": self.drill}, (node,))
            return "; ".join(_problems(healed).values())
        if fault == _MOVE:
            vm = str(arguments["vm"])
            self._moved.add(vm)
            return self._order_any("kvmha_drill_cluster.move", {"vm": vm, "node": node})
        kwargs = {"drill": self.drill, "fault": fault, "spec": self.pillar, **arguments}
        answers = self._order("kvmha_fault.inject", kwargs, (node,))
        if None in answers.values():
            raise NoAnswer
        return "; ".join(_problems(answers).values())

    def inject_everywhere(self, fault: str, seconds: float) -> Mapping[str, str]:
        """Make a fault on all nodes with one job, and wait for ``seconds`` at most."""
        kwargs = {"drill": self.drill, "fault": fault, "spec": self.pillar, "confirm": self.cluster}
        return _problems(self.call_within("kvmha_fault.inject", kwargs, seconds))

    def heal(self) -> Mapping[str, str]:
        """Take the faults of this drill away, from all nodes."""
        if self._moved:
            self._order_any("kvmha_drill_cluster.clear", {"vms": sorted(self._moved)})
        return _problems(self.call("kvmha_fault.heal", {"drill": self.drill}, ()))

    def in_force(self) -> list[str]:
        """Return the faults of any drill that nodes still have; a silent one has none to tell."""
        faults = []
        for node, answer in self.call("kvmha_fault.status", {}, ()).items():
            for fault in (answer or {}).get("faults", ()):
                if fault.get("in_force") is not False:
                    faults.append(f"{node}: {fault['fault']} is still active")
        return faults

    def stop_all(self, seconds: float) -> str:
        """Set the timers that undo it, then stop all resources."""
        self._suspended = True
        problems = self._arm_orders(seconds)
        if problems:
            return "; ".join(f"{node}: {why}" for node, why in problems.items())
        return self._order_any("kvmha_drill_cluster.stop_all", {})

    def fencing_off(self, seconds: float) -> str:
        """Set the timers anew, then have nobody fenced."""
        problems = self._arm_orders(seconds)
        if problems:
            return "; ".join(f"{node}: {why}" for node, why in problems.items())
        return self._order_any("kvmha_drill_cluster.disable_fencing", {})

    def resume(self) -> str:
        """Switch fencing on and let resources start; the timers stay where that failed."""
        why = self._order_any("kvmha_drill_cluster.enable_fencing", {})
        if why:
            return (
                f"fencing may still be off: {why}"
                f" (hint: salt NODE kvmha_drill_cluster.enable_fencing confirm={self.cluster})"
            )
        self._order("kvmha_drill_cluster.disarm", {})
        return ""

    def forget(self, resources: Sequence[str]) -> str:
        """Have Pacemaker forget the failures of ``resources``."""
        return self._order_any("kvmha_drill_cluster.cleanup", {"resources": list(resources)})

    def _arm_orders(self, seconds: float) -> dict[str, str]:
        kwargs = {"seconds": seconds + _JOINING}
        return _problems(self._order("kvmha_drill_cluster.arm", kwargs))

    def _order(
        self, function: str, kwargs: Mapping[str, Any], nodes: Sequence[str] = ()
    ) -> Answers:
        """Have nodes (none: all) do what interrupts: the user confirmed it for this cluster."""
        return self.call(function, {**kwargs, "confirm": self.cluster}, nodes)

    def _order_any(self, function: str, kwargs: dict[str, Any]) -> str:
        """Have one node do it, the first that can; return why none could."""
        why = ""
        for name in self.names:
            why = "; ".join(_problems(self._order(function, kwargs, (name,))).values())
            if not why:
                return ""
        return why


def _problems(answers: Answers) -> dict[str, str]:
    problems = {}
    for node, answer in answers.items():
        if answer is None:
            problems[node] = NO_ANSWER
        elif "error" in answer:
            problems[node] = str(answer["error"])
    return problems

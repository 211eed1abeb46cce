"""The backend of drills on a real cluster."""

from __future__ import annotations

import time
from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Any, Concatenate, NamedTuple

from kvmha.core.errors import KvmhaError
from kvmha.core.unknown import Unknown
from kvmha.jobs.nodes import C, Nodes, P, R, Wait, is_silent
from kvmha.model.drills import ARRAY_RETURN
from kvmha.observing.facts.snapshot import Snapshot
from kvmha.operations.drills import fast_failover, on_node, orders
from kvmha.operations.drills.backend import NO_ANSWER, NoAnswer
from kvmha.operations.drills.faults.fault import Moment
from kvmha.operations.drills.record import DrillRecord, Takeover
from kvmha.stack.node_calls import NodeContext

_JOINING = 180.0  # seconds from the end of faults until fencing: nodes have to have joined
_MOVE = "migrate"  # done by Pacemaker, not by a fault on a node


def for_all(_answers: object) -> Mapping[str, Wait]:
    """Return no shortened timeouts, so that a call waits the full time for every node.

    A node that has left the cluster may still be up, and may still have an injected fault.
    """
    return {}


class _Late(NamedTuple):
    """A member that has been silent ``since`` that time, and last ``missed`` a poll then."""

    since: float
    missed: float

    def is_due(self, now: float) -> bool:
        return now - self.missed >= self.missed - self.since


@dataclass
class OverSalt:
    """The drill ``Backend`` for a real cluster, which calls the nodes through Salt.

    ``drill`` is the ID of the drill's record, and ``poll`` takes a snapshot by asking some nodes.

    A call normally waits for a busy node as long as other kvmha commands do. The shorter timeout
    ``deadlines.check`` applies to a node that did not respond to the last poll, or that a fault may
    take down. A longer wait for such a node would distort the measured times.
    """

    drill: str
    nodes: Nodes
    poll: Callable[..., Snapshot]
    clock: Callable[[], float]
    pause: Callable[[float], None]
    say: Callable[[str], None]
    keep: Callable[[DrillRecord], None]
    _moved: set[str] = field(default_factory=set)
    _deaths: dict[str, float] = field(default_factory=dict)  # by each node's own clock
    _suspended: bool = False
    _silent: Collection[str] = ()
    _late: Mapping[str, _Late] = field(default_factory=dict)

    def observe(self, *, disks_hang: bool = False) -> Snapshot:
        """Return a new snapshot of all nodes.

        A member that has missed a poll is probably overloaded, and still works on it. So it is left
        alone for as long as it has been silent: polls that pile up can exhaust its memory.
        """
        began = self.clock()
        asked = [
            name for name in self._all if name not in self._late or self._late[name].is_due(began)
        ]
        snapshot = self.poll(asked, disks_hang=disks_hang)
        self._silent = [node.name for node in snapshot.nodes if not node.answered]
        new = _Late(began, self.clock())
        late = {it: self._late.get(it, new) for it in self._silent if snapshot.is_member(it)}
        self._late = {
            name: it._replace(missed=new.missed) if name in asked else it
            for name, it in late.items()
        }
        return snapshot

    def arm(self, seconds: float) -> Mapping[str, str]:
        """Set every node's dead-man timers, which first remove faults and then enable fencing."""
        arm, delay = on_node.arm_healing, max(seconds, 10.0)
        problems = _problems(self._order(self._all, arm, self.drill, delay))
        return (self._arm_orders(seconds) if self._suspended else {}) | problems

    def inject(self, node: str, fault: str, arguments: Mapping[str, Any], *, may_end: bool) -> str:
        """Inject a fault on ``node``, restore its disks, or have Pacemaker move a VM to it."""
        if fault == ARRAY_RETURN:
            return self._heal([node]).get(node, "")
        if fault == _MOVE:
            vm = str(arguments["vm"])
            self._moved.add(vm)
            return self._on_any(orders.move, vm, node)
        if may_end:
            self._silent = [*self._silent, node]
        self._deaths.pop(node, None)
        answers = self._order([node], on_node.inject, self.drill, fault, arguments)
        if is_silent(answers[node]):
            raise NoAnswer
        if isinstance(death := answers[node], float):
            self._deaths[node] = death
        return _problems(answers).get(node, "")

    def inject_everywhere(self, fault: str, seconds: float, lead: float) -> Mapping[str, str]:
        """Inject ``fault`` on all nodes in ``lead`` seconds, and wait for ``seconds`` at most."""
        nodes, inject = replace(self.nodes, patience=seconds).within(seconds), on_node.inject
        moment = Moment(time.time() + lead, lead)
        return _problems(nodes.try_until(for_all, self._all, inject, self.drill, fault, {}, moment))

    def takeover(self, node: str, vms: Sequence[str]) -> Takeover:
        """Return the reaction to the death of ``node``, from the logs of all other nodes."""
        if node not in self._deaths:
            hint = "run the drill again; on slow hosts, add silent=15"
            raise KvmhaError(f"{node} did not report the time of its death", hint=hint)
        others = [name for name in self._all if name != node]
        answers = self._order(others, on_node.takeover, node, vms, self._deaths[node])
        if problems := _problems(answers):
            reasons = "; ".join(f"{name}: {why}" for name, why in problems.items())
            raise KvmhaError(f"cannot read Pacemaker's log: {reasons}", hint="run the drill again")
        parts = [it for it in answers.values() if isinstance(it, Takeover)]
        return fast_failover.merged(node, parts)

    def heal(self) -> Mapping[str, str]:
        """Remove this drill's faults and move constraints from all nodes."""
        if self._moved:
            self._on_any(orders.clear, sorted(self._moved))
        return self._heal(self._all)

    def in_force(self) -> list[str]:
        """Return a line for each fault that is still active; unreachable nodes are skipped."""
        lines = []
        for node, faults in self._order(self._all, on_node.in_force).items():
            if not isinstance(faults, Unknown):
                lines += [f"{node}: {fault} is still active" for fault in faults]
            elif not is_silent(faults):
                lines.append(f"{node}: cannot check its faults: {faults.reason}")
        return lines

    def stop_all(self, seconds: float) -> str:
        """Stop all resources, after setting the dead-man timers that start them again."""
        self._suspended = True
        return self._with_timers(seconds, orders.stop_all)

    def fencing_off(self, seconds: float) -> str:
        """Disable fencing, after resetting the dead-man timers that enable it again."""
        return self._with_timers(seconds, orders.disable_fencing)

    def resume(self) -> str:
        """Enable fencing and let resources start; if that fails, the dead-man timers stay set."""
        if why := self._on_any(orders.enable_fencing):
            hint = f"salt NODE kvmha_drill_cluster.enable_fencing confirm={self.nodes.cluster}"
            return f"fencing may still be off: {why} (hint: {hint})"
        self._order(self._all, orders.disarm)
        return ""

    def forget(self, resources: Sequence[str]) -> str:
        """Clean up the failures of ``resources`` in Pacemaker."""
        return self._on_any(orders.cleanup, resources)

    @property
    def _all(self) -> Collection[str]:
        return self.nodes.minions

    def _order(
        self,
        names: Collection[str],
        function: Callable[Concatenate[C, P], R],
        /,
        *args: P.args,
        **kwargs: P.kwargs,
    ) -> dict[str, R | Unknown]:
        waits = dict.fromkeys(self._silent, Wait.BRIEFLY)
        return self.nodes.try_until(lambda _: waits, names, function, *args, **kwargs)

    def _heal(self, names: Collection[str]) -> dict[str, str]:
        return _problems(self._order(names, on_node.heal, self.drill))

    def _arm_orders(self, seconds: float) -> dict[str, str]:
        return _problems(self._order(self._all, orders.arm, seconds + _JOINING))

    def _with_timers(self, seconds: float, order: Callable[[NodeContext], None]) -> str:
        if problems := self._arm_orders(seconds):
            return "; ".join(f"{node}: {why}" for node, why in problems.items())
        return self._on_any(order)

    def _on_any(
        self, function: Callable[Concatenate[C, P], object], /, *args: P.args, **kwargs: P.kwargs
    ) -> str:
        """Run ``function`` on each node until one succeeds; return the last error if none does."""
        why = ""
        for name in self._all:
            if not (why := _problems(self._order([name], function, *args, **kwargs)).get(name, "")):
                break
        return why


def _problems(answers: Mapping[str, object]) -> dict[str, str]:
    return {
        node: NO_ANSWER if is_silent(answer) else answer.reason or "it has failed"
        for node, answer in answers.items()
        if isinstance(answer, Unknown)
    }

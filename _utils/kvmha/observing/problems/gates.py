"""Gates: the health checks that must pass after each stage of a deployment.

The status uses the same checks: see ``kvmha.observing.problems.checks``.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence
from dataclasses import replace
from datetime import timedelta

from kvmha.core.errors import KvmhaError, Problem
from kvmha.core.immutable import immutable
from kvmha.model.cluster import ClusterSpec
from kvmha.observing.facts.aspects import Aspect
from kvmha.observing.facts.snapshot import Snapshot
from kvmha.observing.problems import guests
from kvmha.observing.problems.checks import needs_of, problems
from kvmha.observing.problems.status import combined
from kvmha.observing.problems.vms import NOT_DEPLOYED
from kvmha.stack.resources import migration_time
from kvmha.stack.resources.retries import GIVEN_UP


@immutable
class Gate:
    """Health checks that must pass before a deployment continues.

    ``checks`` are keys of ``checks.CHECKS``. ``deadline`` returns how long to wait for them, and
    ``waits_for`` describes the condition in messages.
    """

    checks: tuple[str, ...]
    deadline: Callable[[ClusterSpec], timedelta]
    waits_for: str
    is_validation: bool = False

    @property
    def needs(self) -> frozenset[Aspect]:
        """The kinds of facts to query from the nodes for this gate's checks.

        If ``is_validation`` is set, they include the facts about the guests' health.
        """
        return needs_of(self.checks) | (guests.NEEDS if self.is_validation else frozenset())

    @property
    def is_thorough(self) -> bool:
        """Whether the gate includes the slow ``examination`` check."""
        return "examination" in self.checks

    @property
    def quick(self) -> Gate:
        """A copy of this gate without the slow ``examination`` check, which a plan skips."""
        return replace(self, checks=tuple(it for it in self.checks if it != "examination"))

    def interval(self, spec: ClusterSpec) -> float:
        """Return the polling interval in seconds.

        The interval grows with the number of VMs, because each poll slows down the VMs that are
        starting. A gate with ``is_validation`` has a fixed interval.
        """
        return 2 if self.is_validation else min(max(2, len(spec.vms) / 10), 15)

    def problems(self, spec: ClusterSpec, snapshot: Snapshot) -> tuple[Problem, ...]:
        """Return the problems that keep the gate from passing.

        A problem of a single VM counts only if the gate checks VMs, and not if the VM is exempt
        (``Snapshot.is_excused``).
        """
        return tuple(
            problem
            for problem in problems(spec, combined(spec, snapshot), self.checks)
            if not problem.resource
            or ("vms" in self.checks and not snapshot.is_excused(problem.resource))
        )

    def problems_among(
        self, spec: ClusterSpec, snapshot: Snapshot, names: Sequence[str]
    ) -> list[Problem]:
        """Return the gate's problems, using only the facts from the nodes listed in ``names``.

        VMs that are not deployed yet are ignored. If all the listed nodes are cluster members, the
        absence of other nodes is ignored too.
        """
        snapshot = replace(snapshot, nodes=tuple(map(snapshot.node, names)))
        expected = {NOT_DEPLOYED, *["NODE_AWAY"] * all(map(snapshot.is_member, names))}
        return [item for item in self.problems(spec, snapshot) if item.code not in expected]


# Each stage depends on the earlier ones, so each gate repeats their checks.
_MEMBERS = ("answers", "membership")
_FENCING = (*_MEMBERS, "fencing", "resources")
_STORAGE = (*_FENCING, "disks", "storage")
_VMS = (*_STORAGE, "vms", "twice")

GATES = {
    "disks": Gate(
        ("answers", "disks"),
        lambda spec: spec.deadlines.answer,
        "every shared disk to be visible on every node",
    ),
    "quorate": Gate(
        _MEMBERS,
        lambda spec: spec.deadlines.membership,
        "all nodes to be members and online in Pacemaker",
    ),
    "fencing": Gate(
        _FENCING,
        lambda spec: spec.deadlines.resources,
        "the fencing resource to run and every node to have a slot on the SBD disks",
    ),
    "storage": Gate(
        _STORAGE,
        lambda spec: spec.deadlines.resources,
        "every filesystem to be mounted and responding on every node",
    ),
    "vms": Gate(
        _VMS,
        lambda spec: migration_time.to_empty(spec) + spec.deadlines.resources,
        "every virtual machine to run on exactly one node",
    ),
    "guests": Gate(
        (*_VMS, "reserve"),
        lambda spec: spec.deadlines.heartbeat,
        "output from each guest with a serial heartbeat",
        is_validation=True,
    ),
    "validated": Gate(
        (*_VMS, "reserve", "examination"),
        lambda spec: spec.deadlines.heartbeat,
        "checksums from all nodes and output from each guest with a serial heartbeat",
        is_validation=True,
    ),
}


def is_final(problems: Iterable[Problem]) -> bool:
    """Return True if waiting is pointless: Pacemaker has no node left to try for a resource."""
    return any(problem.code == GIVEN_UP for problem in problems)


def gate(name: str) -> Gate:
    """Return the gate called ``name``; raise KvmhaError for any other name."""
    try:
        return GATES[name]
    except KeyError:
        raise KvmhaError(f"unknown check {name!r}", hint=", ".join(GATES)) from None

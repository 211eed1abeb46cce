"""Gates: the checks that have to pass after a stage of the main job.

They are those of the status, see ``kvmha.observing.problems.checks``.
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
    """Names from ``checks.CHECKS``, and the time until the gate is given up."""

    checks: tuple[str, ...]
    deadline: Callable[[ClusterSpec], timedelta]
    waits_for: str
    is_validation: bool = False

    @property
    def needs(self) -> frozenset[Aspect]:
        """The aspects to ask for; a validation also reports on the guests."""
        return needs_of(self.checks) | (guests.NEEDS if self.is_validation else frozenset())

    @property
    def is_thorough(self) -> bool:
        """Whether nodes have to look at what takes longer to see."""
        return "examination" in self.checks

    @property
    def quick(self) -> Gate:
        """This gate without the examination, which a plan does not ask for."""
        return replace(self, checks=tuple(it for it in self.checks if it != "examination"))

    def interval(self, spec: ClusterSpec) -> float:
        """Return the seconds between two looks, which slow down hosts that start many VMs."""
        return 2 if self.is_validation else min(max(2, len(spec.vms) / 10), 15)

    def problems(self, spec: ClusterSpec, snapshot: Snapshot) -> tuple[Problem, ...]:
        """Return the problems that keep the gate closed.

        The problem of a single VM counts only at a gate for VMs, and unless the VM is excused.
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
        """Return the same for the nodes ``names``; other nodes and undeployed VMs may be absent."""
        snapshot = replace(snapshot, nodes=tuple(map(snapshot.node, names)))
        expected = {NOT_DEPLOYED, *["NODE_AWAY"] * all(map(snapshot.is_member, names))}
        return [item for item in self.problems(spec, snapshot) if item.code not in expected]


# What one stage has brought, the next one needs: a gate looks at all that came before.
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
    """Tell whether a gate with these ``problems`` should fail now: no node is left to try."""
    return any(problem.code == GIVEN_UP for problem in problems)


def gate(name: str) -> Gate:
    """Return the gate called ``name``; raise KvmhaError for any other name."""
    try:
        return GATES[name]
    except KeyError:
        raise KvmhaError(f"unknown check {name!r}", hint=", ".join(GATES)) from None

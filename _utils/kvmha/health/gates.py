"""Gates: which aspects of a cluster have to be well after a stage of the main job.

What that means is judged as for the status, see ``kvmha.health.problems``.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass, replace

from kvmha.core.errors import KvmhaError, Problem
from kvmha.health.problems import problems
from kvmha.health.problems_vms import NOT_DEPLOYED
from kvmha.health.snapshot import Snapshot
from kvmha.health.status import combined
from kvmha.pacemaker.retries import GIVEN_UP
from kvmha.spec.cluster import ClusterSpec
from kvmha.vms import stop_time


@dataclass(frozen=True)
class Gate:
    """Names from ``problems.ASPECTS``, and the time until the gate is given up."""

    aspects: tuple[str, ...]
    deadline: Callable[[ClusterSpec], int]
    waits_for: str
    is_validation: bool = False

    @property
    def is_thorough(self) -> bool:
        """Whether nodes have to look at what takes longer to see."""
        return "examination" in self.aspects

    def problems(self, spec: ClusterSpec, snapshot: Snapshot) -> tuple[Problem, ...]:
        """Return what keeps the gate closed: what is wrong, where, and what to do.

        The problem of a single VM counts only at a gate for VMs, and unless the VM is excused.
        """
        return tuple(
            problem
            for problem in problems(spec, combined(spec, snapshot), self.aspects)
            if not problem.resource
            or ("vms" in self.aspects and not snapshot.is_excused(problem.resource))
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
        lambda spec: stop_time.of_cluster(spec) + spec.deadlines.resources,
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

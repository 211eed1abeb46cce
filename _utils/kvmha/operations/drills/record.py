"""The record of a drill run, as data for reports and for CI."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import field

from kvmha.core.immutable import immutable
from kvmha.observing.facts.snapshot import Snapshot
from kvmha.observing.facts.timeline import Sample
from kvmha.stack.corosync.quorum import Cut, Outcome

# Verdicts of a step.
AS_PREDICTED, NOT_PREDICTED, BROKEN = "as predicted", "not predicted", "broken"
WRONG = frozenset({NOT_PREDICTED, BROKEN})


@immutable
class Takeover:
    """The reaction to the death of ``node``, according to Pacemaker's logs on the other nodes.

    ``devices`` are the resources that fenced it. Pacemaker issued the first start of one of its VMs
    ``seconds`` after the death: that of ``vm`` on ``host``. ``vm`` is empty if it issued none.
    """

    node: str
    devices: tuple[str, ...] = ()
    vm: str = ""
    host: str = ""
    seconds: float = 0.0

    def text(self) -> str:
        """Return the devices and the seconds in one line."""
        fencing = f"{self.node} was fenced by {' and '.join(self.devices) or 'no logged device'}"
        if not self.vm:
            return f"{fencing}, and no start of its VMs on another host is logged"
        start = f"the start of {self.vm} on {self.host} was issued {self.seconds:.1f} s"
        return f"{fencing}, and {start} after the death"


@immutable
class StepRecord:
    """The record of one drill step: its action, the predicted outcomes, and the observed result.

    ``at`` is its start in seconds since the drill began, ``seconds`` the time until the cluster
    settled. ``cuts`` are the links that are cut after the step. ``predicted`` are all allowed
    outcomes, if any. ``verdict`` is ``as predicted``, ``not predicted``, ``broken`` (an invariant)
    or ``observed`` (nothing was predicted); ``why`` has the reasons. ``takeover`` is measured only
    in a step with ``fast_failover``.
    """

    name: str
    action: str
    at: float
    seconds: float
    snapshot: Snapshot
    cuts: tuple[Cut, ...] = ()
    predicted: tuple[Outcome, ...] = ()
    verdict: str = "observed"
    why: tuple[str, ...] = ()
    takeover: Takeover | None = None


@immutable
class Breach:
    """A violation of an invariant, ``at`` seconds after the drill began, with its ``evidence``.

    ``about`` lists the nodes, VMs or disks involved. These names identify the same violation in
    later snapshots.
    """

    invariant: str
    at: float
    evidence: str
    about: tuple[str, ...] = ()


@immutable
class Absence:
    """The longest downtime of a VM or address, and the ``worst`` case that the timeouts allow.

    ``worst`` is 0.0 if the timeouts imply no limit.
    """

    name: str
    seconds: float
    worst: float = 0.0
    parts: Mapping[str, float] = field(default_factory=dict)  # token, fencing, start, ...


@immutable
class DrillRecord:
    """The record of one drill run: its steps, observations and verdict.

    ``began`` is an ISO 8601 time in UTC; ``id`` is ``SCENARIO-BEGAN``, usable as a file name.
    ``watched`` has a sample for each poll, whose ``time`` counts from the beginning. ``invariants``
    are the names of those that were checked, ``breaches`` their violations. ``verdict`` is
    ``passed``, ``failed``, ``broken`` or ``interrupted``; ``healed`` means that the cluster had
    recovered at the end. ``settings`` are the relevant cluster settings (token, fencing, quorum
    policy, ...), as name -> value.
    """

    id: str
    scenario: str
    proves: str
    cluster: str
    began: str
    seconds: float
    verdict: str
    healed: bool
    steps: tuple[StepRecord, ...] = ()
    watched: tuple[Sample, ...] = ()
    invariants: tuple[str, ...] = ()
    breaches: tuple[Breach, ...] = ()
    absences: tuple[Absence, ...] = ()
    problems: tuple[str, ...] = ()
    versions: Mapping[str, str] = field(default_factory=dict)
    settings: Mapping[str, str] = field(default_factory=dict)

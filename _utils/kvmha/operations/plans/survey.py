"""Defines the types for the facts and plans that the nodes report before a deployment.

An answer may be incomplete, or come from older code. It is parsed once, so that an invalid one is a
problem of its node, and not an error in whichever function reads it. Give a field a default only if
a node may omit it, or if its absence permits nothing dangerous.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from dataclasses import KW_ONLY, field, replace
from typing import Any

from kvmha.core.errors import Problem
from kvmha.core.immutable import immutable
from kvmha.core.plan import Plan
from kvmha.core.serialize import from_dict
from kvmha.observing.facts.host_facts import HostFacts
from kvmha.observing.facts.snapshot import ObservedNode, Snapshot
from kvmha.stack.fencing.desired_disk_change import SbdSetup
from kvmha.stack.stages.steps import NodeStep


@immutable
class StepPlan:
    """A node's plan for one step, or the reason why there is none.

    ``later`` is set if the step can be planned only later, because its disks cannot be read yet.
    ``error`` is set if the planning failed.
    """

    plan: Plan = field(default_factory=Plan)
    later: str | None = None
    error: str | None = None
    is_refused: bool = False


@immutable
class Answer(HostFacts):
    """One node's response to the query before a deployment: its host facts, status and plans.

    ``is_able`` is True on the leader, the node that also plans the steps that run once for the
    whole cluster. ``code`` is the fingerprint of the node's copy of kvmha. ``plans`` maps step IDs
    to plans, and omits the empty plans. ``is_recorded`` is True if the stored description of the
    host's hardware was checked, and is up to date.
    """

    _: KW_ONLY
    code: str
    node: ObservedNode
    plans: Mapping[str, StepPlan]
    cluster_wide: StepPlan
    is_able: bool
    busy: tuple[str, ...] = ()
    is_recorded: bool = False
    ssh: Mapping[str, Any] = field(default_factory=dict)
    kept: tuple[str, ...] = ()
    sbd_setup: SbdSetup | None = None

    def of(self, step: NodeStep) -> StepPlan:
        """Return the plan of ``step``."""
        return self.plans.get(step.id, _NOTHING)


_NOTHING = StepPlan()
Answers = Mapping[str, Answer]


@immutable
class Survey:
    """The facts and plans collected from the nodes before a deployment.

    Each queried node is in either ``answers`` or ``failures``. ``window`` is the number of seconds
    within which all responded.
    """

    answers: Answers
    failures: tuple[Problem, ...]
    snapshot: Snapshot
    window: float

    def without(self, nodes: Collection[str]) -> Survey:
        """Return the survey as if ``nodes`` had not been asked."""
        answers = {node: answer for node, answer in self.answers.items() if node not in nodes}
        failures = tuple(problem for problem in self.failures if problem.place not in nodes)
        return replace(self, answers=answers, failures=failures)

    @property
    def in_use(self) -> list[str]:
        """The signs that hosts were in use before the run: something may be in production."""
        return [f"{problem.place}: state unknown" for problem in self.failures] + [
            f"{node}: {line}" for node, answer in self.answers.items() for line in answer.in_use
        ]


def answer_of(steps: Sequence[NodeStep], report: Mapping[str, Any]) -> Answer:
    """Convert a node's ``report``, the plain results of Salt's functions, into an ``Answer``."""
    pairs = zip(steps, report["plans"], strict=True)
    return from_dict(
        Answer,
        report,
        plans={step.id: _step(data) for step, data in pairs if _has_content(data)},
        cluster_wide=_step(report.get("cluster_wide", {})),
    )


def _has_content(data: Mapping[str, Any]) -> bool:
    parts = ("changes", "notes", "placement", "impact", "pending", "advice")
    return "later" in data or "error" in data or any(map(data.get, parts))


def _step(data: Mapping[str, Any]) -> StepPlan:
    return from_dict(StepPlan, data, plan=Plan.from_dict(data) if "changes" in data else Plan())

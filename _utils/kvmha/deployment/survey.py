"""The nodes' answers to ``kvmha_observe.plan``, parsed once: docs/adr/0049-typed-answers.md."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Any

from kvmha.core.errors import KvmhaError, Problem
from kvmha.core.plan import Plan
from kvmha.core.serialize import from_dict
from kvmha.deployment.stages import steps
from kvmha.deployment.steps import Step
from kvmha.health.answers import NONSENSE, Observations, broken, invalid, silent
from kvmha.health.facts import HostFacts
from kvmha.health.snapshot import EVERYTHING, ObservedNode, Snapshot
from kvmha.spec.cluster import ClusterSpec
from kvmha.spec.devices import paths


@dataclass(frozen=True)
class StepPlan:
    """A node's plan of one step, or what it waits for (``later``), or why there is none."""

    plan: Plan
    later: str | None = None
    error: str | None = None
    is_refused: bool = False


@dataclass(frozen=True, kw_only=True)
class Answer(HostFacts):
    """``plans`` are by the ID of their step. A node that ``is_able`` plans for the cluster."""

    plans: Mapping[str, StepPlan]
    cluster_wide: StepPlan
    is_able: bool
    is_quorate: bool
    ssh: Mapping[str, Any] = field(default_factory=dict)
    kept: tuple[str, ...] = ()


Answers = Mapping[str, Answer]


@dataclass(frozen=True)
class Survey:
    """Each node that was asked has one of the ``answers``, or one of the ``failures``.

    ``window`` are the seconds within which all answered.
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
        """What shows that hosts were in use before the run: something may be in production."""
        return [f"{problem.place}: state unknown" for problem in self.failures] + [
            f"{node}: {line}" for node, answer in self.answers.items() for line in answer.in_use
        ]


def parse(spec: ClusterSpec, returned: Observations, snapshot: Snapshot, window: float) -> Survey:
    """Return the survey; an invalid answer is its node's failure, and hides no other answer."""
    listed, answers, errors = steps(spec), {}, dict(returned)
    for node, data in returned.items():
        if data is not None and "error" not in data:
            try:
                answers[node] = _answer(spec, listed, data, snapshot.node(node))
            except (*NONSENSE, KvmhaError) as error:
                errors[node] = invalid(error)
    return Survey(answers, (*silent(errors), *broken(errors)), snapshot, window)


def _answer(
    spec: ClusterSpec, listed: Sequence[Step], data: Mapping[str, Any], view: ObservedNode
) -> Answer:
    if not view.answered or EVERYTHING in view.errors:
        raise ValueError(f"node: {view.errors.get(EVERYTHING, 'missing')}")
    answer = from_dict(
        Answer,
        data,
        plans={step.id: _step(plan) for step, plan in zip(listed, data["plans"], strict=True)},
        cluster_wide=_step(data.get("cluster_wide", {})),
        is_quorate=view.quorate,
    )
    return replace(answer, devices={path: answer.devices[path] for path in paths(spec)})


def _step(data: Mapping[str, Any]) -> StepPlan:
    return from_dict(StepPlan, data, plan=Plan.from_dict(data) if "changes" in data else Plan())

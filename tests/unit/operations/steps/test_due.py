"""A deployment skips no step that its plan has changes for."""

from __future__ import annotations

from kvmha.core.plan import Change, Plan
from kvmha.observing.facts.snapshot import Snapshot
from kvmha.operations.plans.cluster_plan import CLUSTER, Part
from kvmha.operations.steps.due import due
from kvmha.operations.steps.stages import MasterStep, rows
from kvmha.stack.pillar import load
from tests.support.observed import observed


def test_each_step_of_the_master_runs_if_it_alone_has_a_change(example):
    spec, part = load(example("lab")), Part({CLUSTER: Plan((Change.between("master:a", 1, 2),))})
    up = [observed(it.name, answered=True, pacemaker=True, quorate=True) for it in spec.nodes]
    for step in (row for row in rows(spec) if isinstance(row, MasterStep)):
        todo = due(spec, {step.id: part}, Snapshot(0, tuple(up)), "ha-host1", ())
        assert bool(todo.steps) is not step.affects_all and step.id not in todo.idle, step.id

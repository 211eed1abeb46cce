"""The rows of the table and the states of a deployment have the same handlers, in one order."""

from __future__ import annotations

import inspect
from typing import Any

import pytest

from kvmha.observing.readers import host
from kvmha.operations.steps.stages import rows, steps
from kvmha.stack.corosync.corosync import CONF
from kvmha.stack.handlers import Handler, StepContext
from kvmha.stack.handlers.corosync import Conf
from kvmha.stack.node_calls import Minion
from kvmha.stack.pillar import load_own
from kvmha.stack.pillar.document import PLANNED, digest
from kvmha.stack.stages.node_steps import with_drift
from kvmha.stack.stages.steps import Kind, NodeSls
from tests.salt.test_sls import EXAMPLES, compiled, minions_of
from tests.support.check_all import check_all

# States that wait or check, and plan nothing.
CHECKS = {"members_present", "disks_present", "header_present", "host_recorded"}


class Planned(BaseException):
    """Ends a state when its handler begins to plan."""


def described(handler: Handler) -> tuple[type, dict[str, Any]]:
    """Return the class and the arguments of ``handler``, without those that only a preview has."""
    arguments = {key: it for key, it in vars(handler).items() if key not in ("here", "available")}
    return type(handler), arguments | ({"path": CONF} if isinstance(handler, Conf) else {})


def planned_by_states(made: Any, names: list[str]) -> list[tuple[Any, str]]:
    """Return the handler and ``allow`` of each state in these SLS files."""
    listed = []
    for name in names:
        _, chunks = compiled(made, name)
        made.building_highstate.clear()
        for chunk in sorted(chunks, key=lambda chunk: chunk["order"]):
            if chunk["fun"] in CHECKS:
                continue
            function = made.state.states[f"{chunk['state']}.{chunk['fun']}"]
            parameters = inspect.signature(function).parameters
            with pytest.raises(Planned) as planned:
                function(**{key: chunk[key] for key in parameters if key in chunk})
            listed.append((described(planned.value.args[0]), parameters["allow"].default))
    return listed


@check_all("name", EXAMPLES)
def test_steps_are_those_of_the_states(name, example, compiler, monkeypatch):
    def plan(handler):
        raise Planned(handler)

    monkeypatch.setattr(host, "disks_awaited", lambda _: [])  # as if all were there
    document = example(name)
    pillar = {"kvmha": document, "kvmha_locking": "virtlockd"}
    made, spec = compiler(minions_of(document)[0], pillar), load_own(pillar)
    files = [row.sls for row in rows(spec) if isinstance(row, NodeSls) and row.name != "migration"]
    listed = [step for step in steps(spec) if step.kind is not Kind.RESTART]
    handlers = [(step.handler(StepContext(Minion())), step.allow) for step in listed]
    for handler, _ in handlers:
        monkeypatch.setattr(type(handler), "plan", plan)
    assert planned_by_states(made, files) == [(described(it), allow) for it, allow in handlers]


@check_all("name", EXAMPLES)
def test_drift_compares_all_steps_that_have_a_name_for_it(name, example):
    spec = load_own({"kvmha": example(name)})
    assert [step.id for step in with_drift(spec)] == [step.id for step in steps(spec) if step.drift]


def test_a_node_renders_only_its_due_steps_and_the_leader_what_is_done_once(example, compiler):
    document = example("lab")
    header, names = "SBD disks are initialized", "The hosts file lists all nodes"

    def rendered(minion, **planned):
        pillar = {"kvmha": document, PLANNED: {"pillar": digest(document), **planned}}
        return set(compiled(compiler(minion, pillar), "kvmha.node.configured")[0])

    assert header in rendered("ha-host2", leader="ha-host2")
    assert header not in rendered("ha-host1", leader="ha-host2")
    assert rendered("ha-host2", leader="ha-host1", due={names: ["ha-host2"]}) == {names}
    assert rendered("ha-host3", leader="ha-host1", due={names: ["ha-host2"]}) == set()

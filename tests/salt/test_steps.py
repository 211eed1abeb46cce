"""A plan of the cluster asks for exactly what the states of a deployment do, in their order."""

from __future__ import annotations

import inspect
from typing import Any

from kvmha.core.plan import Plan
from kvmha.observing.readers import host
from kvmha.operations.deployment.stages import RESTART, rows, steps
from kvmha.stack.pillar import load_own
from kvmha.stack.pillar.document import PLANNED, digest
from kvmha.stack.stages.steps import NodeSls
from tests.salt.test_sls import EXAMPLES, compiled, minions_of
from tests.support.check_all import check_all

# States that wait or check, and plan nothing.
CHECKS = {"members_present", "disks_present", "header_present", "host_recorded"}


class Asked(dict):
    """Execution modules that note who is asked, and plan nothing."""

    def __init__(self) -> None:
        super().__init__()
        self.calls: list[tuple[str, Any]] = []

    def __contains__(self, _name: object) -> bool:
        return True

    def __missing__(self, name: str) -> Any:
        def call(*args: Any, **kwargs: Any) -> dict[str, Any]:
            values = [value for value in (*args, *kwargs.values()) if value not in (None, False)]
            self.calls.append((name, values))
            return Plan().to_dict()

        return call


def planned_by_states(made: Any, names: list[str]) -> list[tuple[str, tuple[str, ...], str]]:
    """Return function, arguments and ``allow`` of what the states of these SLS files plan."""
    asked, listed = Asked(), []
    for name in names:
        _, chunks = compiled(made, name)
        made.building_highstate.clear()
        for chunk in sorted(chunks, key=lambda chunk: chunk["order"]):
            if chunk["fun"] in CHECKS:
                continue
            function = made.state.states[f"{chunk['state']}.{chunk['fun']}"]
            module = inspect.unwrap(function.func if hasattr(function, "func") else function)
            keys = [key for key in inspect.signature(function).parameters if key in chunk]
            asked.calls.clear()
            module.__globals__["__salt__"] = asked
            function(**{key: chunk[key] for key in keys})
            allow = inspect.signature(function).parameters["allow"].default
            listed.append((asked.calls[0][0], tuple(asked.calls[0][1]), allow))
    return listed


@check_all("name", EXAMPLES)
def test_steps_are_those_of_the_states(name, example, compiler, monkeypatch):
    monkeypatch.setattr(host, "disks_awaited", lambda _: [])  # as if all were there
    document = example(name)
    pillar = {"kvmha": document, "kvmha_locking": "virtlockd"}
    made, spec = compiler(minions_of(document)[0], pillar), load_own(pillar)
    files = [row.sls for row in rows(spec) if isinstance(row, NodeSls) and row.name != "migration"]
    expected = [
        (step.function, tuple(text for text in step.arguments.values() if text is not True), allow)
        for step in steps(spec)
        if (allow := step.allow) and step.function != RESTART
    ]
    assert planned_by_states(made, files) == expected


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

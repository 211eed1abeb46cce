"""What a scenario can type on the master. Only this file knows how jobs are entered."""

from __future__ import annotations

import shlex
from dataclasses import dataclass, replace
from types import SimpleNamespace
from typing import Any
from unittest.mock import patch

import yaml

from kvmha.core.wait import eventually
from kvmha.jobs import lock
from kvmha.jobs.salt_adapter.master import Master
from kvmha.operations.plans import report
from kvmha.operations.steps import sls
from kvmha.stack.pillar import load
from tests.conftest import ROOT
from tests.simulated.real_modules import salt_module
from tests.simulated.simulated_world import SimulatedWorld

_RUNNERS = [f"_runners/{path.stem}" for path in sorted(ROOT.glob("_runners/kvmha*.py"))]


@dataclass(frozen=True)
class Outcome:
    """A command's exit status and problems, and the data or text that it returned."""

    status: int
    problems: list[str]
    answer: dict[str, Any]


def execute(world: SimulatedWorld, opts: dict[str, Any], command: str) -> Outcome:
    """Do what ``salt-run kvmha.COMMAND`` does, in a master that knows nothing of earlier ones."""
    name, *words = shlex.split(command)
    args = [word for word in words if "=" not in word]
    pairs = (word.split("=", 1) for word in words if "=" in word)
    kwargs = {key: yaml.safe_load(value) for key, value in pairs}
    try:
        if name == "deploy" and "name" not in kwargs:
            with patch.dict(eventually.__kwdefaults__, clock=world.clock, pause=world.pause):
                return _deploy(world, opts, **kwargs)
        (runner,) = (module for module in map(salt_module, _RUNNERS) if hasattr(module, name))
        vars(runner).update(__opts__=opts, __context__={})

        def compiled(*_: Any, **__: Any) -> Master:
            return Master(opts, world.rendered(), source=kwargs.get("minion", ""), simulation=world)

        with patch.object(Master, "load", compiled):
            answer = getattr(runner, name)(*args, **kwargs)
        if "comment" in answer:  # in the form of a state's result
            problems = [answer["comment"]] if answer["result"] is False else []
            return Outcome(answer["retcode"], problems, {"text": answer["comment"]})
        return Outcome(answer["retcode"], answer.get("problems", []), answer)
    finally:
        lock.release()
        world.log_backups()


def _deploy(
    world: SimulatedWorld, opts: dict[str, Any], *, allow: Any = None, test: bool = False
) -> Outcome:
    document = world.rendered()["kvmha"]
    salt = {
        "__opts__": opts | {"test": test},
        "__pillar__": {"kvmha": document, "kvmha_allow": allow},
        "__context__": {},
        "Master": SimpleNamespace(
            of_state=lambda *salt: replace(Master.of_state(*salt), simulation=world)
        ),
    }
    table, results = sls.orchestration(load(document), allow), {}
    for name, high in {"planned": {"kvmha.planned": []}, **table}.items():
        ((state, arguments),) = high.items()
        module_name, _, function = state.partition(".")
        module = salt_module(f"_states/{module_name}")
        vars(module).update(salt)
        given = {key: item[key] for item in arguments for key in item if key != "require"}
        result = getattr(module, function)(**{"name": name} | given)
        results[f"{module_name}_|-{name}_|-{name}_|-{function}"] = result
        if result["result"] is False:
            return Outcome(
                1,
                list(report.failures({"__id__": name} | result))
                if result["changes"]
                else [result["comment"]],
                {},
            )
        if name == "planned" and (test or not result["changes"]):
            break
    told = report.of_run(results, seconds=0)
    answer = {"text": result["comment"], "changed": told["changed"], "notes": told["notes"]}
    return Outcome(0, [], answer)

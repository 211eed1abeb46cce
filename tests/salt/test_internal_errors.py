"""An unexpected exception in a runner function is a failure, also for the shell."""

from __future__ import annotations

import inspect

import pytest
import salt.loader

from tests.salt.conftest import MASTER
from tests.salt.test_unknown_arguments import public


@pytest.mark.parametrize("error", [TypeError, KeyError])
def test_each_runner_function_fails_on_an_internal_error(make_opts, monkeypatch, error):
    def broken(*_args, **_kwargs):
        raise error("a bug")

    context = {}
    runners = salt.loader.runner(make_opts(MASTER, {}), context=context)
    for name in public("_runners"):
        function = inspect.unwrap(runners[name].func)
        for used in function.__code__.co_names:  # whatever it calls first
            if callable(function.__globals__.get(used)):
                monkeypatch.setitem(function.__globals__, used, broken)
        required = [
            p for p in inspect.signature(function).parameters.values() if p.default is p.empty
        ]
        context.clear()
        answer = runners[name](*("x" for p in required if p.kind is p.POSITIONAL_OR_KEYWORD))
        monkeypatch.undo()
        assert answer["retcode"] == context["retcode"] == 1, name
        assert "internal error" in answer["problems"][0], name


@pytest.mark.parametrize(
    ("arguments", "problem"),
    [(["db1"], "missing a required argument: 'to'"), (["x"] * 9, "too many positional arguments")],
)
def test_a_call_with_too_few_or_too_many_arguments_fails(make_opts, arguments, problem):
    context = {}
    answer = salt.loader.runner(make_opts(MASTER, {}), context=context)["kvmha.move_vm"](*arguments)
    assert answer["retcode"] == context["retcode"] == 1
    assert answer["problems"] == [f"{problem} (hint: salt-run -d kvmha.move_vm)"]

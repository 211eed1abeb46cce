"""A typing mistake in an argument (``tets=True``) is refused by every public function."""

from __future__ import annotations

import ast
import inspect
import re
from collections.abc import Callable
from typing import Any

import pytest
import salt.loader
from salt.exceptions import SaltException, SaltInvocationError
from salt.minion import load_args_and_kwargs

from tests.salt.conftest import MASTER, ROOT
from tests.salt.test_loading import OF_THE_MASTER
from tests.simulated.real_modules import salt_module

# It takes the arguments of the fault that it makes, so it has to refuse others itself.
TAKING_ANY = {"_modules kvmha_fault.inject": ("friday", "cut")}


def public(folder: str) -> list[str]:
    """Return the public functions of the modules in a folder, by the names that Salt gives them."""
    names = []
    for path in sorted((ROOT / folder).glob("*.py")):
        text = path.read_text(encoding="utf-8")
        named = re.search(r'^__virtualname__ = "(\w+)"', text, re.MULTILINE)
        module = named[1] if named else path.stem
        functions = (node for node in ast.parse(text).body if isinstance(node, ast.FunctionDef))
        names += [f"{module}.{node.name}" for node in functions if not node.name.startswith("_")]
    return names


def runner_parameters() -> dict[str, dict[str, inspect.Parameter]]:
    """Return the parameters of each runner function, without the one for unknown keywords."""
    modules = [salt_module(f"_runners/{path.stem}") for path in ROOT.glob("_runners/kvmha*.py")]
    return {
        name: {key: it for key, it in inspect.signature(call).parameters.items() if key != "more"}
        for module in modules
        for name, call in inspect.getmembers(module, inspect.isfunction)
        if call.__module__ == module.__name__ and not name.startswith("_")
    }


@pytest.fixture
def functions(make_opts, example) -> dict[str, Callable[..., Any]]:
    """Return every public function of ours, as Salt loads it, by folder and name."""
    pillar = {"kvmha": example("three_node")}
    node, master = (
        salt.loader.minion_mods(make_opts(minion, pillar), context={})
        for minion in ("ha-host1", MASTER)
    )
    states = salt.loader.states(make_opts("ha-host1", {}), node, {}, None)
    runners = salt.loader.runner(make_opts(MASTER, {}), context={})
    by_name = {}
    for name in public("_modules"):
        loaded = master if name.partition(".")[0] in OF_THE_MASTER else node
        by_name[f"_modules {name}"] = loaded[name]
    by_name |= {f"_states {name}": states[name] for name in public("_states")}
    by_name |= {f"_runners {name}": runners[name] for name in public("_runners")}
    return by_name


def is_refused(function: Callable[..., Any]) -> bool:
    """Tell whether Salt itself refuses the mistake."""
    try:
        load_args_and_kwargs(function, [{"__kwarg__": True, "tets": True}])
    except SaltInvocationError as error:
        return "tets=True" in str(error)
    return False


def test_no_public_function_takes_an_argument_that_it_does_not_know(functions):
    assert {"_modules pacemaker.apply", "_states pacemaker.configured"} <= functions.keys()
    passing = {name for name, function in functions.items() if not is_refused(function)}
    assert passing == {*TAKING_ANY, *(f"_runners {name}" for name in public("_runners"))}
    for name, arguments in TAKING_ANY.items():
        with pytest.raises(SaltException, match="tets"):
            functions[name](*arguments, tets=True, test=True, __pub_user="root")


def test_each_runner_function_fails_and_names_the_nearest_argument(functions):
    for name, parameters in runner_parameters().items():
        function = functions[f"_runners kvmha.{name}"]
        for key in (key for key, it in parameters.items() if it.kind is not it.VAR_POSITIONAL):
            typo = key + key[-1]
            _, kwargs = load_args_and_kwargs(function, [f"{typo}=x"], {"user": "kim", "jid": "1"})
            problem = f"kvmha.{name} has no argument {typo!r} (hint: did you mean {key!r}?)"
            assert function(**kwargs) == {"retcode": 1, "problems": [problem]}
        assert f"salt-run -d kvmha.{name}" in function(qqq=1)["problems"][0]


def test_adopting_takes_the_word_from(functions):
    answer = functions["_runners kvmha.adopt_vm"]("web9", form="ha-host2", **{"from": "ha-host1"})
    assert answer["problems"] == [
        "kvmha.adopt_vm has no argument 'form' (hint: did you mean 'from'?)"
    ]


@pytest.mark.parametrize(("program", "fails"), [("salt-run", True), ("salt-master", False)])
def test_only_a_remote_call_may_have_the_keys_of_salt_api(make_opts, program, fails):
    opts = make_opts(MASTER, {})
    opts["__cli"] = program
    runners = salt.loader.runner(opts, context={})
    assert ("problems" in runners["kvmha.schema"](timeout=60)) is fails

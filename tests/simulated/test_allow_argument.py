"""Every command that can interrupt a VM takes ``allow``."""

from __future__ import annotations

import inspect

import pytest

from tests.conftest import ROOT
from tests.simulated.real_modules import salt_module

INTERRUPT_NO_VM = {"adopt", "take_over", "network_work", "delete_snapshot", "delete_backup"}


def test_each_runner_that_needs_a_confirmation_accepts_allow():
    modules = [salt_module(f"_runners/{path.stem}") for path in ROOT.glob("_runners/kvmha*.py")]
    arguments = {
        name: inspect.signature(function).parameters
        for module in modules
        for name, function in inspect.getmembers(module, inspect.isfunction)
        if function.__module__ == module.__name__ and not name.startswith("_")
    }
    lacking = {name for name, it in arguments.items() if "confirm" in it and "allow" not in it}
    assert lacking == INTERRUPT_NO_VM


@pytest.mark.parametrize(
    ("words", "stops"),
    [
        ("allow=resource_restart", True),
        ("allow='{resource_restart: [db1]}'", True),
        ("allow='{resource_restart: [web1]}'", False),
        ("allow=reload confirm=db1", False),
        ("allow=resource_restart confirm=web1", False),
        ("", False),
    ],
)
def test_only_the_commands_own_allow_replaces_confirm(site_with, words, stops):
    site = site_with()
    site.document = site.document | {"allow": "resource_restart"}
    assert (site.type(f"stop_vm db1 {words}").status == 0) is stops
    assert any("db1" in host.domains for host in site.cluster.hosts.values()) is not stops


def test_a_refusal_proposes_the_least_permission(site_with):
    (problem,) = site_with().type("stop_vm db1 allow='{resource_restart: [web1]}'").problems
    assert problem.endswith("with allow='{resource_restart: [db1]}')")

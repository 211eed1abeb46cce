"""Applying a plan by hand: only as it was shown, and never in test mode.

This file is a module as Salt sees one: it has ``__opts__``, ``plan`` and ``apply``.
"""

from __future__ import annotations

import re

import pytest
from salt.exceptions import CommandExecutionError
from salt.utils.functools import call_function

from kvmha.core.errors import KvmhaError
from kvmha.core.plan import Action, Change, Disruption, Plan
from kvmha.jobs.salt_adapter.modules import user_errors
from kvmha.stack.pillar import load

__opts__: dict = {}
__pillar__: dict = {}
STOP = Change(Action.UPDATE, "corosync.conf:nodelist", "3", "2", Disruption.CLUSTER_STOP)


@pytest.fixture(autouse=True)
def applied():
    """Return the digests with which ``apply`` went on to act."""
    apply.calls = []
    return apply.calls


@user_errors
def plan():
    return Plan((STOP,), "seen").to_dict()


@user_errors
def apply(expect=None, allow="data_loss"):
    apply.calls.append(expect)
    return plan()


@user_errors
def look(text="a tool said hunter2"):
    return Plan((), "seen", (text,)).to_dict()


@user_errors
def read(spec):
    return load(spec)


@user_errors
def fail(text="error: hunter2"):
    raise KvmhaError(text)


@user_errors
def secret_apply(confirm="", text="error: hunter2"):
    raise KvmhaError(text)


def test_neither_errors_nor_notes_quote_a_secret(monkeypatch):
    monkeypatch.setitem(__pillar__, "kvmha_secrets", {"board": "hunter2"})
    assert look()["notes"] == ["a tool said (secret)"]
    with pytest.raises(CommandExecutionError, match=r"error: \(secret\)\Z"):
        fail()
    with pytest.raises(CommandExecutionError, match=r"error: \(secret\)\Z"):
        secret_apply(text="error: hunter2")


def test_a_document_without_end_is_one_message():
    deep = {}
    for _ in range(5000):
        deep = {"vms": deep}
    with pytest.raises(CommandExecutionError, match="nested too deep"):
        read(deep)


def test_who_only_looks_is_not_told_that_his_word_is_a_secret(monkeypatch):
    monkeypatch.setitem(__pillar__, "kvmha_secrets", {"board": "hunter2"})
    assert look("hunter2 hunter3")["notes"] == ["hunter2 hunter3"]
    with pytest.raises(CommandExecutionError, match=r"there is no hunter2\Z"):
        fail(text="there is no hunter2")


def test_disruptive_plan_is_applied_only_as_it_was_shown(applied):
    with pytest.raises(CommandExecutionError, match=r"the plan is cluster_stop") as refused:
        apply()
    assert applied == []
    digest = re.search(r"expect=(\w+)", str(refused.value))[1]
    apply(expect=digest)
    assert applied == [plan()["digest"]]


def test_salt_that_gives_each_default_has_not_agreed(applied):
    """As its state ``module.run`` does."""
    with pytest.raises(CommandExecutionError, match=r"the plan is cluster_stop"):
        call_function(apply)
    assert applied == []


@pytest.mark.parametrize("arguments", [{}, {"expect": "0123"}])
def test_preview_shows_the_plan_and_changes_nothing(arguments, applied):
    shown = apply(**arguments, test=True)
    assert applied == []
    assert shown["digest"] == plan()["digest"]
    assert shown["notes"][-1] == "test mode: nothing was changed"


def test_a_time_may_begin_with_a_hyphen_but_no_name_may():
    @user_errors
    def shift(**arguments):
        return arguments

    assert shift(seconds="-90s") == {"seconds": "-90s"}
    for name in ("--force", "-1", "-90s", ["web1", "-f"]):
        with pytest.raises(CommandExecutionError, match="could be read as an option"):
            shift(vm=name)

"""The hints of the command on the master have the form that was typed."""

from __future__ import annotations

import shlex

import pytest

from kvmha.core.plan import restart_command
from kvmha.jobs import progress
from kvmha.jobs.salt_adapter import notices
from kvmha.jobs.salt_adapter.screen import for_people
from kvmha.observing.views.text import wrapped
from kvmha.operations.cli import arguments, main, salt_run
from kvmha.operations.cli.dispatch import all_verbs, read_verb
from kvmha.operations.cli.hints import Hints

VERBS = all_verbs()


def reworded(text: str, typed: str = "status", *, asks: bool = True) -> str:
    hints = Hints(typed, lambda name: read_verb(name, VERBS) if name in VERBS else None, asks)
    return hints.reword(text)


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("(hint: salt-run kvmha.restart_vm app1 confirm=app1)", "(hint: kvmha restart-vm app1)"),
        (
            "salt-run kvmha.maintenance h2 end=True confirm=h2, then salt-run kvmha.status.",
            "kvmha maintenance h2 --end, then kvmha status.",
        ),
        (
            "salt-run kvmha.deploy allow='{data_loss: [a, b]}'; or in the pillar",
            "kvmha deploy --allow '{data_loss: [a, b]}'; or in the pillar",
        ),
        ("salt-run kvmha.stop_vm a,b confirm=a,b.", "kvmha stop-vm a,b."),
        ("(kvmha.plan details=True lists each change)", "(kvmha plan --details lists each change)"),
        ("salt-run kvmha.stop, then kvmha.start", "kvmha stop, then kvmha start"),
        ("salt-run -d kvmha.move_vm", "kvmha move-vm --help"),
        ("salt-run kvmha.backup reason=-1", "kvmha backup reason=-1"),
        ("salt-run kvmha.plan\nweb1 allow=x", "kvmha plan\nweb1 allow=x"),
    ],
)
def test_a_runner_function_becomes_its_verb(text, expected):
    assert reworded(text) == expected


@pytest.mark.parametrize(
    "text",
    [
        "salt NODE state.apply kvmha.node.running, or salt NODE kvmha.plan",
        "salt-run saltutil.sync_all",
        "see kvmha.sls (kvmha.schema.json)",
        "a resource with migrate=True",
    ],
)
def test_all_else_stays(text):
    assert reworded(text) == text


def test_without_a_terminal_a_hint_keeps_its_confirmation():
    assert reworded(restart_command("app1"), asks=False) == "kvmha restart-vm app1 --confirm app1"


def test_advice_names_the_options_of_the_typed_verb():
    text = "repeat the command with confirm=db1; with test=True nothing is changed"
    expected = "repeat the command with --confirm db1; with --test nothing is changed"
    assert reworded(text, "stop-vm") == expected


def test_a_hint_that_the_status_has_wrapped_is_reworded_at_any_break():
    hint = "salt-run kvmha.maintenance ha-host2 end=True confirm=ha-host2"
    for width in range(20, 92):
        text = "\n".join(wrapped(f"{'x' * width} {hint}", "  ! ", "    "))
        assert reworded(text).split()[2:] == ["kvmha", "maintenance", "ha-host2", "--end"]


def test_a_description_stays_as_its_user_wrote_it():
    row = "web1  s1  before salt-run kvmha.patch\n"
    shown = reworded(f"{row}failed (hint: salt-run kvmha.status)", "snapshots")
    assert shown == f"{row}failed (hint: kvmha status)"


def test_each_example_does_the_same_when_it_is_reworded(monkeypatch):
    calls = []
    for name in ("run", "look"):
        monkeypatch.setattr(salt_run, name, lambda words, _: calls.append(words))
    for name in VERBS.keys() - {"check"}:
        for example in verb.examples if (verb := read_verb(name, VERBS)) else ():
            words = example.partition("|")[0]
            program, *new = shlex.split(
                reworded(f"salt-run kvmha.{verb.function}{words}", asks=False)
            )
            assert program == "kvmha" and main(new) == main([name, *shlex.split(words)]) == 0
            assert calls[-1] == calls[-2]


def test_results_progress_and_warnings_are_reworded_only_within_the_command(monkeypatch, capsys):
    def run(*_):
        progress.say(restart_command("a"), 0)
        notices.tell(restart_command("b"))
        print(for_people({"retcode": 0, "status": restart_command("c")}, {}))

    for name in ("run", "look"):
        monkeypatch.setattr(salt_run, name, run)
    monkeypatch.setattr(arguments, "is_on_terminal", lambda: True)
    assert main(["status"]) == 0
    shown = capsys.readouterr()
    assert shown.err == "[   0.0 s] kvmha restart-vm a\nwarning: kvmha restart-vm b\n"
    assert shown.out == "kvmha restart-vm c\n"
    run()
    assert capsys.readouterr().out == "salt-run kvmha.restart_vm c confirm=c\n"

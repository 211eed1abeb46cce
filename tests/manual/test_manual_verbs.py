"""Each ``kvmha VERB`` of the manual is accepted by the command's own parser."""

from __future__ import annotations

import pytest

from kvmha.operations.cli import arguments, dispatch
from kvmha.operations.cli.arguments import Parser, WrongUsage
from tests.manual.pages import PAGES, verb_commands
from tests.support.check_all import check_all

VERBS = dispatch.all_verbs()
COMMANDS = {
    f"{name}: {command.function} {' '.join(command.arguments)}": command
    for name, path in PAGES.items()
    if not name.startswith("docs/adr/")
    for command in verb_commands(path.read_text(encoding="utf-8"))
}


def check(command):
    """Raise KeyError for an unknown verb, WrongUsage for wrong arguments."""
    name, words = command.function, [it for it in command.arguments if it != "--help"]
    verb = dispatch.read_verb(name, VERBS)
    parser = dispatch._declared(Parser(f"kvmha {name}"), name, verb, VERBS)
    try:
        if verb:
            arguments.parse(parser, verb, words, VERBS)
        else:
            parser.parse_args(words)
    except WrongUsage as error:
        is_short = any(text in str(error) for text in ("is missing", "are required"))
        if command.is_complete or not is_short:
            raise


@check_all("command", COMMANDS)
def test_commands_fit_their_verbs(command):
    check(command)


@check_all(
    "page",
    [
        "Run `kvmha deplyo`.",
        "| a |\n| - |\n| `kvmha deploy --tets` |",
        "```console\n# kvmha explain    # which VM?\n```",
        "```console\n# kvmha poweroff --witin 5min\n```",
    ],
)
def test_planted_mistakes_are_found(page):
    (command,) = verb_commands(page)
    with pytest.raises((KeyError, WrongUsage)):
        check(command)


def test_commands_are_found():
    assert len(COMMANDS) > 150

"""The words after a verb: their help, and their translation for ``salt-run``."""

from __future__ import annotations

import argparse
import difflib
import json
import re
import shlex
import sys
import textwrap
from collections.abc import Collection, Mapping, Sequence
from itertools import takewhile
from typing import Any, NoReturn

from kvmha.core.errors import KvmhaError
from kvmha.operations.cli.runner_verbs import WIDTH, Parameter, Verb, dashed
from kvmha.unattended.command.verbs import HostVerb

VM, HOST, MINION, FILE = "VM", "HOST", "MINION", "FILE"  # completion goes by these placeholders
_NAMED = re.compile(r"([a-z][\w-]*)=(.*)", re.DOTALL)


class WrongUsage(KvmhaError):
    """A command line that is not valid; nothing has run."""


class Parser(argparse.ArgumentParser):
    """The parser of one verb. It takes no abbreviation, which a new option could make ambiguous."""

    def __init__(self, prog: str, **more: Any) -> None:
        more |= {"allow_abbrev": False, "formatter_class": argparse.RawDescriptionHelpFormatter}
        super().__init__(prog, **more)

    def error(self, message: str) -> NoReturn:
        """Raise WrongUsage."""
        raise WrongUsage(message, hint=f"{self.prog} --help")

    @property
    def actions(self) -> Sequence[argparse.Action]:
        """The declared arguments."""
        return self._actions


def is_on_terminal() -> bool:
    """Return True if the command can ask its user."""
    return all(stream and stream.isatty() for stream in (sys.stdin, sys.stderr))


def declare(parser: Parser, verb: Verb) -> None:
    """Give ``parser`` the help and the arguments of a runner function."""
    paragraphs = verb.description.splitlines()
    parser.description = "\n\n".join(textwrap.fill(it, WIDTH) for it in paragraphs)
    parser.epilog = "\n  ".join(["examples:", *(parser.prog + it for it in verb.examples)])
    usage = [parser.prog]
    for parameter in verb.parameters:
        text, shown = parameter.help.replace("%", "%%"), _placeholder(parameter)
        if parameter.is_positional:
            parser.add_argument(f"bare_{parameter.name}", nargs="?", metavar=shown, help=text)
            usage.append(shown if parameter.is_required else f"[{shown}]")
            text = argparse.SUPPRESS
        kind: dict[str, Any] = {"action": "append", "metavar": shown}
        if parameter.types == {"bool"}:
            kind = {"action": "append_const", "const": "True"}
        parser.add_argument(f"--{dashed(parameter.name)}", help=text, **kind)
    if verb.files is not None:
        parser.add_argument("files", nargs="*", metavar=FILE, help=verb.files)
        usage.append(f"[{FILE}...]")
    if any(it.name in ("confirm", "allow") for it in verb.parameters) and verb.function != "plan":
        text = "Confirm without a question. Does not replace --allow."
        parser.add_argument("--yes", action="store_true", help=text)
    text = "Print previews, questions, progress and the result as lines of JSON."
    parser.add_argument("--json-lines", action="store_true", help=text)
    parser.usage = " ".join([*usage, "[--OPTION [VALUE] | OPTION=VALUE]..."])
    _declare_for_salt(parser)


def declare_of_host(parser: Parser, verb: HostVerb) -> None:
    """Do the same for a verb that the master passes to the hosts."""
    parser.description = verb.summary
    verb.declare(parser)
    parser.add_argument("--minion", default="", metavar=MINION, help="a node whose pillar is used")
    _declare_for_salt(parser)


def _declare_for_salt(parser: Parser) -> None:
    add = parser.add_argument
    add("--json", dest="out", action="store_const", const="json", help="Print the result as JSON.")
    for names in (["--out"], ["-c", "--config-dir"], ["-l", "--log-level"]):
        add(*names, help=argparse.SUPPRESS)


def _placeholder(parameter: Parameter) -> str:
    if parameter.name in ("name", "vm") and re.search(r"(?<!new )\bVM", parameter.help):
        return VM
    if parameter.name in ("node", "from") or re.match(r"(?i)(the )?node\b", parameter.help):
        return HOST
    return FILE if parameter.name == "path" else parameter.name.upper()


def parse(
    parser: Parser, verb: Verb, words: Sequence[str], verbs: Collection[str]
) -> tuple[dict[str, str], argparse.Namespace]:
    """Return the function's arguments as typed, and all options; raise WrongUsage."""
    named, rest = _split(parser, words)
    options, extra = parser.parse_known_intermixed_args(rest)
    known = [parameter.name for parameter in verb.parameters]
    unknown = [f"{key}=" for key, _ in named if key not in known]
    if wrong := unknown or [word for word in extra if word.startswith("-")] or extra:
        raise WrongUsage(f"unexpected argument {wrong[0]!r}", hint=_hint(parser, wrong[0], verbs))
    given = {}
    for parameter in verb.parameters:
        name = parameter.name
        values = {getattr(options, f"bare_{name}", None), *(getattr(options, name) or ())} - {None}
        values |= {value for key, value in named if key == name}
        if len(values) > 1:
            parser.error(f"{name} is given twice")
        if values:
            given[name] = str(values.pop())
        elif parameter.is_required:
            parser.error(f"{_placeholder(parameter)} is missing")
    return given, options


def _split(parser: Parser, words: Sequence[str]) -> tuple[list[tuple[str, str]], list[str]]:
    """Return the words of the form ``KEY=VALUE`` that are no option's value, and the others."""
    with_value = {name for it in parser.actions if it.nargs != 0 for name in it.option_strings}
    named, rest = [], []
    for previous, word in zip(["", *words], words, strict=False):
        if previous not in with_value and (pair := _NAMED.fullmatch(word)):
            named.append((pair[1].replace("-", "_"), pair[2]))
        else:
            rest.append(word)
    return named, rest


def _hint(parser: Parser, word: str, verbs: Collection[str]) -> str:
    name = parser.prog.split()[-1]
    if word.startswith("-") or word.endswith("="):
        options = [option for it in parser.actions for option in it.option_strings]
        typed = f"--{word.lstrip('-').partition('=')[0]}"
        if close := difflib.get_close_matches(typed, options, n=1, cutoff=0.7):
            return f"did you mean {close[0]}?"
    elif for_vm := [it for it in (f"{name}-vm", f"vm-{name}") if it in verbs]:
        return f"{name} is for the whole cluster; for a VM: kvmha {for_vm[0]} {shlex.quote(word)}"
    return f"{parser.prog} --help"


def for_salt(verb: Verb, given: Mapping[str, str], options: argparse.Namespace) -> list[str]:
    """Return the arguments of ``salt-run`` with which each text arrives as it was typed.

    Bare words go by position, so that the function notices a VM in the wrong place.
    """

    def is_bare(parameter: Parameter) -> bool:
        word = getattr(options, f"bare_{parameter.name}", None) or ""
        is_safe = word.isprintable() and "=" not in word  # Salt finds keywords even in quotes
        return bool(word) and is_safe and parameter.is_text(word)

    bare = [given[it.name] for it in takewhile(is_bare, verb.parameters)]
    by_position = map(_quoted, [*bare, *getattr(options, "files", ())])
    words, texts = [f"kvmha.{verb.function}", *by_position], []
    for parameter in (it for it in verb.parameters[len(bare) :] if it.name in given):
        value = given[parameter.name]
        if not parameter.is_text(value):
            value = value.replace("\n", " ").lstrip("=")
        elif value.startswith("=") or "\n" in value:  # Salt would pass the word by position
            value = _quoted(value)
        else:
            texts.append(parameter.name)
        words.append(f"{parameter.name}={value}")
    return [f"--no-parse={','.join(texts)}", *words]


def _quoted(text: str) -> str:
    """Return ``text`` as YAML. Salt leaves the quotes on a word that has a ``#``."""
    return json.dumps(text, ensure_ascii=False).replace("#", r"\x23")

"""Rewrites the ``salt-run`` commands in a text for the command ``kvmha``. See ADR 99."""

from __future__ import annotations

import re
from collections.abc import Callable

from kvmha.core.immutable import immutable
from kvmha.operations.cli.runner_verbs import Verb, dashed

_GAP = r"(?:\x20|\n\x20{4})"  # the status wraps its sentences
_VALUE = r"(?:'[^'\n]*'|[^\s;)']*[^\s;)',.:])"
_PAIR = re.compile(rf"(?P<gap>{_GAP})(?P<key>[a-z_]+)=(?P<value>{_VALUE})")
_PAIRS = rf"(?:{_GAP}[a-z_]+={_VALUE})+"
_WORDS = rf"(?:{_GAP}[\w.,:/*@-]*[\w*]){{0,2}}"
# After other words, such as "salt NODE", the name is that of an execution function or a state.
_MENTION = "|".join(f"(?<={it})" for it in (r"\(", " by ", " or ", " see ", " then ", " until "))
_COMMAND = re.compile(
    rf"(?:salt-run(?P<gap>{_GAP})(?P<help>-d )?|{_MENTION})kvmha\.(?P<name>\w+)(?![.-]?\w)"
    rf"(?P<arguments>{_WORDS}{_PAIRS})?"
)
_ADVICE = re.compile(rf"\b(?:add|leave out|omit|with){_PAIRS}")
# These verbs print text that users wrote, or that goes into a file.
_QUOTING = ("adopt", "backups", "diff", "history", "init", "schema", "snapshots", "support")


@immutable
class Hints:
    """The hints of the verb ``typed``; ``verb_named`` returns None for a name that is no verb.

    If the command ``asks`` on a terminal, a hint drops ``confirm``, which would skip the preview.
    """

    typed: str
    verb_named: Callable[[str], Verb | None]
    asks: bool

    def reword(self, text: str) -> str:
        """Return ``text`` with verbs for runner functions, and options for their arguments."""
        if self.typed in _QUOTING:
            return re.sub(r"\(hint: .*", lambda hint: self._reword(hint[0]), text)
        return self._reword(text)

    def _reword(self, text: str) -> str:
        text = _COMMAND.sub(self._command, text)
        return _ADVICE.sub(lambda it: _options(it[0], self.verb_named(self.typed)), text)

    def _command(self, found: re.Match[str]) -> str:
        name = dashed(found["name"])
        if not (verb := self.verb_named(name)):
            return found[0]
        rest = _options(found["arguments"] or "", verb, without="confirm" if self.asks else "")
        return f"kvmha{found['gap'] or ' '}{name}{' --help' if found['help'] else ''}{rest}"


def _options(text: str, verb: Verb | None, without: str = "") -> str:
    """Return ``text`` with an option for each ``KEY=VALUE`` of ``verb`` that can be one."""
    types = {it.name: it.types for it in verb.parameters} if verb else {}

    def option(pair: re.Match[str]) -> str:
        key, value = pair["key"], pair["value"]
        if key == without:
            return ""
        if types.get(key) == frozenset({"bool"}):
            return f"{pair['gap']}--{dashed(key)}" if value == "True" else pair[0]
        if key not in types or value.lstrip("'").startswith("-"):
            return pair[0]
        return f"{pair['gap']}--{dashed(key)} {value}"

    return _PAIR.sub(option, text)

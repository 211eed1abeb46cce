"""LVM's ``lvm.conf``: ``section { key = value }``, comments behind ``#``.

A setting is named by its path, ``global/use_lvmlockd``. Everything that is not edited stays
letter for letter. Source: lvm.conf(5), "Syntax".
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping

from kvmha.core.errors import KvmhaError
from kvmha.core.immutable import immutable
from kvmha.core.settings_file import split_lines

_TOKEN = re.compile(
    r"""(?P<comment>\#[^\n]*)
      | (?P<string>"(?:\\.|[^"\\])*"|'[^']*')
      | (?P<word>[^\s{}=\[\],\#"']+)
      | (?P<mark>[{}=\[\],])
      | (?P<space>\s+)""",
    re.VERBOSE | re.DOTALL,
)
_MARKS = frozenset("{}=[]")
_INDENT = " " * 4


@immutable
class Setting:
    """One ``key = value``: its path, its value as written, and where in the text they stand."""

    path: str
    value: str
    start: int
    value_start: int
    end: int


@immutable
class _Token:
    text: str
    start: int
    end: int


def parse(text: str) -> dict[str, str]:
    """Return the settings by their paths, values as written; of equal paths the last counts.

    Raises KvmhaError with the line that cannot be read.
    """
    return {setting.path: setting.value for setting in _settings(text)}


def edit(text: str, desired: Mapping[str, str | None]) -> str:
    """Return ``text`` with the settings of ``desired``; a value None takes a setting out.

    A setting that is missing comes below its commented-out default, or else first in its
    section, or else in a section of its own at the end.
    """
    for path, value in desired.items():
        settings = [setting for setting in _settings(text) if setting.path == path]
        for setting in reversed(settings):
            if value is None:
                text = _without(text, setting)
            else:
                text = text[: setting.value_start] + value + _apart(text[setting.end :])
        if value is not None and not settings:
            text = _with(text, path, value)
    return text


def _settings(text: str) -> Iterator[Setting]:
    tokens = list(_tokens(text))
    inside: list[str] = []
    index = 0
    while index < len(tokens):
        token = tokens[index]
        following = tokens[index + 1].text if index + 1 < len(tokens) else ""
        if token.text == "}" and inside:
            inside.pop()
            index += 1
        elif token.text in _MARKS:
            raise _unreadable(text, token.start)
        elif following == "{":
            inside.append(token.text)
            index += 2
        elif following == "=" and index + 2 < len(tokens):
            last = _value_ends(text, tokens, index + 2)
            start, end = tokens[index + 2].start, tokens[last].end
            yield Setting("/".join([*inside, token.text]), text[start:end], token.start, start, end)
            index = last + 1
        else:
            raise _unreadable(text, token.start)
    if inside:
        raise KvmhaError(f"lvm.conf: section {'/'.join(inside)} has no closing brace")


def _tokens(text: str) -> Iterator[_Token]:
    at = 0
    while at < len(text):
        match = _TOKEN.match(text, at)
        if match is None:
            raise _unreadable(text, at)
        if match.lastgroup not in ("comment", "space"):
            yield _Token(match[0], match.start(), match.end())
        at = match.end()


def _value_ends(text: str, tokens: list[_Token], index: int) -> int:
    """Return the index of the last token of the value that begins at ``index``."""
    last = index
    if tokens[index].text == "[":
        ends = (at for at in range(index + 1, len(tokens)) if tokens[at].text in _MARKS)
        last = next(ends, index)
    if tokens[last].text in _MARKS and (last == index or tokens[last].text != "]"):
        raise _unreadable(text, tokens[index].start)
    return last


def _unreadable(text: str, at: int) -> KvmhaError:
    line = text.count("\n", 0, at)
    return KvmhaError(f"lvm.conf cannot be parsed: line {line + 1}: {split_lines(text)[line]!r}")


def _without(text: str, setting: Setting) -> str:
    """Take a setting out, with its line if it stands there alone."""
    start = text.rfind("\n", 0, setting.start) + 1
    stop = text.find("\n", setting.end)
    stop = len(text) if stop < 0 else stop + 1
    around = text[start : setting.start] + text[setting.end : stop]
    return text[:start] + ("" if not around.strip() else around) + text[stop:]


def _with(text: str, path: str, value: str) -> str:
    section, _, key = path.rpartition("/")
    line = f"{_INDENT}{key} = {value}\n"
    # The file as shipped explains every setting above a line such as "# use_lvmlockd = 0".
    default = re.search(rf"^([ \t]*)#[ \t]*{re.escape(key)}[ \t]*=[^\n]*\n", text, re.MULTILINE)
    braces = list(_braces(text))
    if default and _is_between_statements(text, default.end()):
        entered = ["", *(inside for brace, inside in braces if brace.start < default.end())]
        if entered[-1] == section:
            return f"{text[: default.end()]}{default[1]}{key} = {value}\n{text[default.end() :]}"
    for brace, inside in braces:
        if brace.text == "{" and inside == section:
            return f"{text[: brace.end]}\n{line.rstrip()}{_apart(text[brace.end :])}"
    gap = "\n" if text and not text.endswith("\n") else ""
    return f"{text}{gap}{section} {{\n{line}}}\n"


def _apart(rest: str) -> str:
    """Return what follows a value, so that it does not become a part of it."""
    return f" {rest}" if rest[:1].strip() else rest


def _is_between_statements(text: str, at: int) -> bool:
    following = next((token.text for token in _tokens(text) if token.start >= at), "")
    return following != "{" and not any(it.start < at < it.end for it in _settings(text))


def _braces(text: str) -> Iterator[tuple[_Token, str]]:
    """Yield each brace with the path of the section that is open behind it."""
    inside: list[str] = []
    before = ""
    for token in _tokens(text):
        if token.text in ("{", "}"):
            inside = [*inside, before] if token.text == "{" else inside[:-1]
            yield token, "/".join(inside)
        before = token.text

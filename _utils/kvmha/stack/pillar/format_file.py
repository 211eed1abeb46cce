"""Describes the errors in a pillar file, and locates them by line and column.

Works on the tree that ``yaml.compose`` returns: its nodes have an ``id`` (mapping, sequence,
scalar), a ``value`` and a ``start_mark``. The caller runs PyYAML.
"""

from __future__ import annotations

import re
from collections import deque
from collections.abc import Collection, Iterable, Iterator
from typing import Any

from kvmha.core import limits, values
from kvmha.core.errors import Problem
from kvmha.core.immutable import immutable

KEY = "kvmha"
# Hints, by a pattern in PyYAML's error message.
_HINTS = {
    "a single document": "remove the line with ---: a pillar file has one document",
    "alias|anchor|tag": "put a value that begins with *, & or ! in quotes",
    "character #x": "remove the character",
}
_MERGE = "tag:yaml.org,2002:merge"
_JINJA = re.compile(r"\{[{%#]")
_SHEBANG = re.compile(r"\A#!\s*(\S+)")
_INDEX = re.compile(r"\[(\d+)\]")
_HUGE_NUMBER = re.compile(r"\d{4000}")  # Python reads no number that is much longer
# An alias, anchor or tag in an error message may be a password that begins with *, & or !.
_QUOTED_TOKEN = re.compile(r"\b(alias|anchor|tag|handle) '[^']*'")


@immutable
class Finding:
    """A mistake in a file; lines and columns count from 1. Line 0 is the file as a whole."""

    line: int
    column: int
    problem: Problem

    def __str__(self) -> str:
        return f"{self.line}:{self.column}: {self.problem}" if self.line else f" {self.problem}"


def unrendered(text: str) -> Finding | None:
    """Return a finding if ``text`` uses Jinja or another renderer, which only Salt can run.

    A first line ``#!yaml`` means that Salt does not render Jinja; without one it does.
    """
    shebang = _SHEBANG.match(text)
    renderers = shebang.group(1).split("|") if shebang else ["jinja", "yaml"]
    hint = "check the rendered pillar on the master: salt-run kvmha.validate_pillar"
    if renderers[-1] not in ("yaml", "json") or set(renderers) - {"jinja", "yaml", "json"}:
        message = f"uses the renderer {'|'.join(renderers)}; only YAML can be checked"
        return Finding(1, 1, Problem("file", message, hint, "NOT_YAML"))
    jinja = _JINJA.search(text) if "jinja" in renderers else None
    if jinja is None:
        return None
    message = "contains Jinja; only plain YAML can be checked"
    where = _line_and_column(text, jinja.start())
    return Finding(*where, Problem("file", message, hint, "JINJA"))


def not_utf8(valid: str) -> Finding:
    """Return the finding for a file that is UTF-8 only up to the end of the text ``valid``."""
    problem = Problem("file", "is not valid UTF-8", "save it as UTF-8", "NOT_UTF8")
    return Finding(*_line_and_column(valid, len(valid)), problem)


def wide(text: str) -> Finding | None:
    """Return a finding if ``text`` comes from a UTF-16 or UTF-32 file without a byte order mark.

    Such a file can decode as UTF-8 without an error, so it is recognized by its NUL characters.
    """
    return not_utf8("") if "\0" in text[:4] else None


def beyond_python(error: Exception, text: str) -> Finding:
    """Return the finding for well-formed YAML that Python cannot load, such as an invalid date."""
    if isinstance(error, RecursionError):
        return Finding(1, 1, limits.problem("file", limits.PILLAR_DEPTH))
    endless = _HUGE_NUMBER.search(text)
    if endless is None:
        message = "is not valid YAML: a value is not a valid number, date or boolean"
        return Finding(1, 1, Problem("file", message, "put the value in quotes", "NOT_YAML"))
    problem = Problem(
        "file", "contains a number that is too long", "shorten the number", "TOO_LONG"
    )
    return Finding(*_line_and_column(text, endless.start()), problem)


def not_yaml(error: Any, text: str) -> Finding:
    """Convert PyYAML's ``error`` in parsing ``text`` to a finding with a position and a hint."""
    mark = getattr(error, "problem_mark", None)
    parts = (getattr(error, "context", ""), getattr(error, "problem", ""))
    message = "; ".join(filter(None, parts)) or str(error).partition("\n")[0]
    message = _QUOTED_TOKEN.sub(r"\1", message)
    if mark is None:  # an error of its reader: a character that YAML does not allow
        offset = max(text.find(chr(error.character)), 0)  # libyaml's position counts bytes
        line, column = _line_and_column(text, offset)
    else:
        line, column = mark.line + 1, mark.column + 1
    if "nesting depth" in message:  # newer libyaml, which looks ahead, has a limit of its own
        return Finding(line, column, limits.problem("file", limits.PILLAR_DEPTH))
    lines = ["", *text.split("\n"), ""]
    hint = _advice(
        message, "".join(lines[line - 1 : line]), "".join(lines[line : line + 1])[:column]
    )
    return Finding(line, column, Problem("file", f"is not valid YAML: {message}", hint, "NOT_YAML"))


def without_key(root: Any) -> Finding | None:
    """Return the finding for a file that does not hold the key ``kvmha``, or None."""
    if root is not None and root.id == "mapping" and any(key.value == KEY for key, _ in root.value):
        return None
    keys = [key.value for key, _ in _pairs(root)] if root is not None else []
    misspelt = next((key for key in keys if values.nearest(key, [KEY], cutoff=0.8)), "")
    hint = f"rename {misspelt} to {KEY}" if misspelt else f"put the document below a line '{KEY}:'"
    problem = Problem("file", f"has no top-level key {KEY}", hint, "MISSING")
    return Finding(*position(root), problem) if root is not None else Finding(1, 1, problem)


def misplaced(root: Any, names: Collection[str]) -> Iterator[Finding]:
    """Yield a warning for each top-level key of a file that seems to belong below ``kvmha``.

    ``names`` has the keys that are valid below ``kvmha``. Such a top-level key may belong to
    another program, or it may have lost its indentation. kvmha ignores it in either case.
    """
    for key, _ in root.value:
        for problem in beside([key.value], names):
            yield Finding(*position(key), problem)


def beside(keys: Iterable[str], names: Collection[str]) -> Iterator[Problem]:
    """Yield a warning for each top-level pillar key that seems to belong below ``kvmha``.

    ``keys`` has the top-level keys, and ``names`` has the keys that are valid below ``kvmha``.
    """
    for key in keys:
        if key in names:
            message = f"is at the same level as {KEY}, so kvmha ignores it"
            yield Problem(key, message, "indent it if it belongs to kvmha", "BESIDE")


def located(root: Any, problems: Iterable[Problem]) -> list[Finding]:
    """Return ``problems`` as findings with the line and column of their pillar keys.

    A key that is missing from the file gets the position of its nearest existing parent.
    """
    return [Finding(*position(_deepest(root, problem.place)[0]), problem) for problem in problems]


def located_in_item(root: Any, problem: Problem) -> Finding:
    """Return ``problem`` as a finding in a file whose keys are not below ``kvmha``."""
    return Finding(*position(_descend(root, problem.place)[0]), problem)


def unmatched(root: Any, place: str) -> str:
    """Return the trailing part of the key path ``place`` that does not exist in the file."""
    return _deepest(root, place)[1]


def repeated_keys(root: Any) -> Iterator[Finding]:
    """Yield keys that occur twice in one mapping: YAML keeps the last, Salt refuses the file."""
    for node, place in nodes(root):
        yield from _repeated(node, place)


def nodes(root: Any, top: str = "") -> Iterator[tuple[Any, str]]:
    """Yield each YAML node with its key path below ``top``; a node with aliases only once."""
    visited: set[int] = set()
    waiting = deque([(root, top)] if root is not None else [])
    while waiting:
        node, place = waiting.popleft()
        if id(node) not in visited:
            visited.add(id(node))
            yield node, place
            waiting += [(below, _join(place, step)) for step, below in _children(node)]


def _repeated(node: Any, place: str) -> Iterator[Finding]:
    first: dict[tuple[str, str], Any] = {}
    for key, _ in node.value if node.id == "mapping" else ():
        if key.id != "scalar":
            continue
        earlier = first.setdefault((key.tag, key.value), key)
        if earlier is not key:
            line, column = position(key)
            message = f"is already defined on line {position(earlier)[0]}"
            hint = "keep only one: Salt rejects duplicate keys, and other parsers use the last"
            where = _join(place, key.value).removeprefix(f"{KEY}.")
            yield Finding(line, column, Problem(where, message, hint, "KEY_REPEATED"))


def _deepest(root: Any, place: str) -> tuple[Any, str]:
    """Return the key or list item that is nearest to ``place``, and the rest of ``place``."""
    return _descend(root, place if place == KEY else f"{KEY}.{place}")


def _descend(root: Any, rest: str) -> tuple[Any, str]:
    marker, node = root, root
    while rest and node is not None:
        marker, node, rest = _step(node, rest, marker)
    return marker, rest


def _step(node: Any, rest: str, marker: Any) -> tuple[Any, Any, str]:
    """Descend from the YAML ``node`` by the first key or index of the key path ``rest``.

    Returns the key or list item that was found, the node of its value, and the remaining path. If
    nothing matches, returns ``marker`` (the previous match), None, and the unchanged path.
    """
    index = _INDEX.match(rest)
    if index and node.id == "sequence" and int(index.group(1)) < len(node.value):
        item = node.value[int(index.group(1))]
        return item, item, rest[index.end() :].lstrip(".")
    fitting = [
        (key, value)
        for key, value in _pairs(node)
        if rest == key.value or rest.startswith((f"{key.value}.", f"{key.value}["))
    ]
    if not fitting:
        return marker, None, rest
    # Keys may hold dots; of equal ones YAML takes the last.
    key, value = max(reversed(fitting), key=lambda pair: len(pair[0].value))
    return key, value, rest[len(key.value) :].lstrip(".")


def _pairs(node: Any) -> list[tuple[Any, Any]]:
    """Return the (key, value) pairs of a YAML mapping, including those merged in with ``<<``.

    The merged pairs come first, so that the last pair for a key is the one in effect.
    """
    pairs: list[tuple[Any, Any]] = []
    waiting, visited = [node], set()
    while waiting:
        mapping = waiting.pop()
        if mapping.id != "mapping" or id(mapping) in visited:
            continue
        visited.add(id(mapping))
        for key, value in reversed(mapping.value):
            if key.tag == _MERGE:  # of several mappings the first counts
                waiting += reversed(value.value) if value.id == "sequence" else [value]
            elif key.id == "scalar":
                pairs.append((key, value))
    return pairs[::-1]


def _children(node: Any) -> Iterator[tuple[str, Any]]:
    if node.id == "sequence":
        yield from ((f"[{index}]", item) for index, item in enumerate(node.value))
    elif node.id == "mapping":
        yield from ((key.value if key.id == "scalar" else "?", value) for key, value in node.value)


def _join(place: str, step: str) -> str:
    return f"{place}.{step}" if place and not step.startswith("[") else f"{place}{step}"


def position(node: Any) -> tuple[int, int]:
    """Return line and column of a node or an event of PyYAML."""
    return node.start_mark.line + 1, node.start_mark.column + 1


def _line_and_column(text: str, offset: int) -> tuple[int, int]:
    return text.count("\n", 0, offset) + 1, offset - text.rfind("\n", 0, offset)


def _advice(message: str, above: str, start: str) -> str:
    """Choose a hint from PyYAML's message, the previous line, and this line up to the error."""
    if start.endswith("\t"):
        return "indent with spaces, not tabs"
    if start == "`":
        return "remove the lines with ```: they are Markdown"
    if "\xa0" in above + start:
        return "replace the no-break spaces (U+00A0) on this line and above with ordinary spaces"
    hints = (hint for words, hint in _HINTS.items() if re.search(words, message))
    return next(hints, "check the indentation, colons, quotes and brackets on this line and above")

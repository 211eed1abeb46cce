"""Parses, edits and renders ``corosync.conf``, and gives every value a dotted address.

Source: corosync.conf(5) and coroparse.c of corosync 3.1.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass, field

from kvmha.core import limits
from kvmha.core.errors import InvalidInput, Problem
from kvmha.core.values import canonical

BOM = "\ufeff"
FILE = "corosync.conf"

# Sections that can be repeated, and their identifying keys: the first key that is set counts.
REPEATED = {
    "nodelist.node": ("name", "nodeid", "ring0_addr"),
    "totem.interface": ("linknumber", "ringnumber"),
    "totem.interface.member": ("memberaddr",),
    "logging.logger_subsys": ("subsys",),
    "logging.logging_daemon": ("name", "subsys"),
    "logging.logger": ("ident",),
    "uidgid": ("uid", "gid"),
    "service": ("name",),
}
# corosync merges repeated sections of these kinds if they have the same identity.
_MERGED = frozenset({"totem.interface", "logging.logger_subsys"})


@dataclass
class Entry:
    """One ``key: value`` line of corosync.conf; a comment is an entry with the key ``#``.

    ``line`` is the line number in the parsed file, or 0 for an entry that was added later.
    """

    key: str
    value: str
    line: int = field(default=0, compare=False)


@dataclass
class Section:
    """``name { ... }``; the document itself is the section without a name."""

    name: str = ""
    items: list[Entry | Section] = field(default_factory=list)

    def sections(self, name: str) -> list[Section]:
        """Return the sections directly below that are called ``name``."""
        return [item for item in self.items if isinstance(item, Section) and item.name == name]

    def section(self, name: str) -> Section:
        """Return the last section called ``name``; append one when there is none."""
        sections = self.sections(name)
        if not sections:
            sections = [Section(name)]
            self.items.append(sections[0])
        return sections[-1]

    def get(self, key: str) -> str | None:
        """Return the value of ``key``, the last one as corosync does, or None."""
        values = [item.value for item in self.items if isinstance(item, Entry) and item.key == key]
        return values[-1] if values else None

    def set(self, key: str, value: str | None) -> None:
        """Set ``key`` to ``value`` without moving it; None removes it.

        An equivalent value keeps its spelling.
        """
        put(self, key, value, ())

    def drop(self, item: Entry | Section) -> None:
        """Remove ``item``, compared by identity and not by equality."""
        self.items = [other for other in self.items if other is not item]


def parse(text: str) -> Section:
    """Parse the text of a corosync.conf; unknown sections and keys are kept as they are.

    Raises InvalidInput, which lists every line that corosync 3 would refuse. It also lists lines
    with invalid UTF-8, unless they are comments. Such bytes appear in ``text`` as the surrogates of
    Python's ``surrogateescape``.
    """
    limits.COROSYNC_CONF.check(len(text), FILE)
    refuse_encoding(text, FILE)
    root = Section()
    open_sections = [root]
    problems = []
    for number, raw in enumerate(text.split("\n"), 1):
        line = raw.strip(" \t\r")
        if not line:
            continue
        if line.startswith("#"):
            open_sections[-1].items.append(Entry("#", line[1:].strip(), number))
        elif reason := _syntax_error(line, len(open_sections)):
            hint = "replace all no-break spaces (U+00A0) in the file" if "\xa0" in line else ""
            problems.append(Problem(f"{FILE}:{number}", reason, hint))
        elif "{" in line:
            section = Section(line[:-1].strip(" \t\r"))
            open_sections[-1].items.append(section)
            limits.DEPTH.check(len(open_sections), FILE)
            open_sections.append(section)
        elif ":" in line:
            key, value = line.split(":", 1)
            entry = Entry(key.strip(" \t\r"), value.strip(" \t\r"), number)
            open_sections[-1].items.append(entry)
        else:
            open_sections.pop()
    problems += [Problem(FILE, f"section {left.name} is not closed") for left in open_sections[1:]]
    if problems:
        raise InvalidInput(FILE, problems)
    return root


def refuse_encoding(text: str, name: str) -> None:
    """Raise InvalidInput for UTF-16, UTF-32 or a byte order mark, which corosync cannot read."""
    if "\0" in text[:4]:
        message = "is encoded in UTF-16 or UTF-32"
        raise InvalidInput(name, [Problem(f"{name}:1", message, "save it as UTF-8")])
    if text.startswith(BOM):
        message = "begins with a byte order mark (BOM), which corosync cannot read"
        raise InvalidInput(name, [Problem(f"{name}:1", message, "save it as UTF-8 without BOM")])


def _syntax_error(line: str, depth: int) -> str:
    """Return the syntax error in ``line``, or "". The checks are in the order of coroparse.c."""
    if odd := re.search(r"[\0\ud800-\udfff]", line):
        return "contains a NUL byte" if odd[0] == "\0" else "is not valid UTF-8"
    if "{" in line:
        name, _, rest = line.partition("{")
        if rest:
            return "extra characters after an opening brace"
        return "" if name.strip() else "opening brace without a section name"
    if ":" in line:
        return ""
    if line != "}":
        return f"{line!r} is neither a section nor `key: value`"
    return "closing brace without an open section" if depth == 1 else ""


def render(document: Section) -> str:
    """Return the text of ``document``, which ``parse`` reads back unchanged."""
    return "\n".join(_lines(document, 0)) + "\n"


def _lines(section: Section, depth: int) -> Iterator[str]:
    indent = "    " * depth
    for item in section.items:
        if isinstance(item, Section):
            yield f"{indent}{item.name} {{"
            yield from _lines(item, depth + 1)
            yield f"{indent}}}"
        elif item.key == "#":
            yield f"{indent}# {item.value}".rstrip()
        else:
            yield f"{indent}{item.key}: {item.value}"


def flatten(document: Section, labels: Mapping[int, str] | None = None) -> dict[str, str]:
    """Map each setting's address, such as ``nodelist.node[ha-host1].ring0_addr``, to its value.

    ``labels`` overrides the label in brackets for some sections, keyed by their ``id()``.
    """
    return {address: entry.value for address, entry in walk(document, labels or {})}


def walk(document: Section, labels: Mapping[int, str]) -> Iterator[tuple[str, Entry]]:
    """Yield the address and entry of every setting, skipping comments; see ``flatten``."""
    yield from _walk(document, labels, "", "", {})


def _walk(
    section: Section, labels: Mapping[int, str], path: str, prefix: str, used: dict[str, int]
) -> Iterator[tuple[str, Entry]]:
    for item in section.items:
        if isinstance(item, Entry):
            if item.key != "#":
                yield f"{prefix}{item.key}", item
            continue
        below = f"{path}{item.name}"
        address = f"{prefix}{item.name}"
        if below in REPEATED:
            index = used[address] = used.get(address, -1) + 1
            label = labels.get(id(item)) or identity(below, item) or str(index)
            if f"{address}[{label}]" in used and below not in _MERGED:
                label = f"{label}#{index}"
            address = f"{address}[{label}]"
            used[address] = 0
        yield from _walk(item, labels, f"{below}.", f"{address}.", used)


def identity(path: str, section: Section) -> str:
    """Return the value that identifies a repeatable section, such as a node's name, or "".

    An interface without a number is that of link 0.
    """
    label = next((value for key in REPEATED[path] if (value := section.get(key))), "")
    return label or ("0" if path == "totem.interface" else "")


def entries(
    scope: Section, repeated: Collection[str], prefix: str = ""
) -> Iterator[tuple[str, Section, Entry]]:
    """Yield the dotted path, section and entry of every setting in ``scope``, skipping comments.

    Sections whose path is in ``repeated`` are skipped: each is a separate scope.
    """
    for item in scope.items:
        if isinstance(item, Section):
            if f"{prefix}{item.name}" not in repeated:
                yield from entries(item, repeated, f"{prefix}{item.name}.")
        elif item.key != "#":
            yield f"{prefix}{item.key}", scope, item


def put(scope: Section, path: str, value: str | None, repeated: Collection[str]) -> Entry | None:
    """Set the key at ``path`` to ``value`` without moving it; None removes it.

    If the key occurs several times, the last counts, as in corosync, and the others are removed.
    """
    matches = [(home, entry) for at, home, entry in entries(scope, repeated) if at == path]
    for home, entry in matches if value is None else matches[:-1]:
        home.drop(entry)
    if value is None:
        return None
    *parents, key = path.split(".")
    if not matches:
        home = scope
        for name in parents:
            home = home.section(name)
        added = Entry(key, value)
        home.items.append(added)
        return added
    entry = matches[-1][1]
    if canonical(entry.value) != canonical(value):
        entry.value = value
    return entry


def at(scope: Section, path: str) -> list[Section]:
    """Return the sections at ``path``, in the order of the file."""
    sections = [scope]
    for name in path.split("."):
        sections = [below for section in sections for below in section.sections(name)]
    return sections


def nodes(document: Section) -> list[Section]:
    """Return the ``node`` sections of every nodelist."""
    return at(document, "nodelist.node")


def same_node(candidates: list[Section], desired: Section) -> Section | None:
    """Return the section among ``candidates`` that describes the node ``desired``, or None.

    Nodes match if their name, id or first address is equal. A node with none of these keys matches
    the first candidate that has none either.
    """
    keys = REPEATED["nodelist.node"]
    for key in keys:
        value = desired.get(key)
        matches = [node for node in candidates if value and node.get(key) == value]
        if matches:
            return matches[0]
    if any(desired.get(key) for key in keys):
        return None
    return next((node for node in candidates if not any(node.get(key) for key in keys)), None)


def is_placeholder(document: Section) -> bool:
    """Return True for a package's default file: one node with the loopback address."""
    addresses = [node.get("ring0_addr") or "" for node in nodes(document)]
    return bool(addresses) and all(
        address.startswith("127.") or address in ("::1", "localhost") for address in addresses
    )


def node_names(conf: str | None) -> dict[str, str]:
    """Return the nodes' names by their ids, from the text of a ``corosync.conf``."""
    listed = nodes(parse(conf)) if conf is not None else []
    return {node.get("nodeid") or "": name for node in listed if (name := node.get("name"))}

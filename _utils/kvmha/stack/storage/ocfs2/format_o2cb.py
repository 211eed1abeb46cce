"""cluster.conf of OCFS2's classic stack: stanzas of parameters, ocfs2.cluster.conf(5).

A stanza begins in the first column and ends with a colon, its parameters follow after a tab, a
blank line ends it. A file can hold several clusters; what is not of ours is kept byte for byte.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace

from kvmha.core import settings_file
from kvmha.core.immutable import immutable
from kvmha.core.plan import Action, Change
from kvmha.core.settings_file import Statement, split_lines

_HEAD = re.compile(r"^(\w+):\s*$")
_PARAMETER = re.compile(r"^\s+(\w+)\s*=\s*(.*?)\s*$")

# Name of a node -> its parameters; the cluster's own stand beside them.
Parameters = Mapping[str, str]


@immutable
class Stanza:
    """One stanza with its lines; ``kind`` is empty for what stands between stanzas."""

    kind: str
    lines: tuple[str, ...]

    def get(self, key: str) -> str | None:
        """Return the value of a parameter, None where it is not said."""
        return {item.key: item.value for item in _parameters(self.lines)}.get(key)

    def set(self, values: Parameters) -> Stanza:
        """Return the stanza with ``values``; other parameters and their order are kept."""
        lines = settings_file.edit(self.lines, values, _parameters, "\t{} = {}".format)
        return replace(self, lines=tuple(lines))


@immutable
class DesiredCluster:
    """A cluster as it should stand in the file; ``nodes`` are parameters by name."""

    name: str
    nodes: Mapping[str, Parameters]


def parse(text: str) -> tuple[Stanza, ...]:
    """Return the stanzas of ``text``; together their lines are the text again."""
    stanzas: list[Stanza] = []
    for line in split_lines(text):
        head = _HEAD.match(line)
        inside = stanzas and stanzas[-1].kind and line.strip() and line[:1].isspace()
        if head:
            stanzas.append(Stanza(head.group(1), (line,)))
        elif inside or (stanzas and not stanzas[-1].kind):
            stanzas[-1] = replace(stanzas[-1], lines=(*stanzas[-1].lines, line))
        else:
            stanzas.append(Stanza("", (line,)))
    return tuple(stanzas)


def _parameters(lines: Sequence[str]) -> Iterator[Statement]:
    for number, line in enumerate(lines):
        if match := _PARAMETER.match(line):
            yield Statement(match[1], match[2], number, number + 1)


def render(stanzas: tuple[Stanza, ...]) -> str:
    """Return the text, with a blank line between two stanzas that have none."""
    lines: list[str] = []
    before = ""
    for stanza in stanzas:
        if stanza.kind and before and lines[-1].strip():
            lines.append("")
        lines += stanza.lines
        before = stanza.kind
    return settings_file.text_of(lines)


def diff(stanzas: tuple[Stanza, ...], desired: DesiredCluster) -> tuple[Change, ...]:
    """Return what differs from ``desired``: addresses are ``cluster.conf:NAME:node/NODE``."""
    base = f"cluster.conf:{desired.name}"
    standing = _nodes(stanzas, desired.name)
    changes = []
    for name, values in desired.nodes.items():
        stanza = standing.get(name)
        old = _current_text(stanza, values) if stanza else None
        if old != _text(values):
            changes.append(Change.between(f"{base}:node/{name}", old, _text(values)))
    for name in standing.keys() - desired.nodes.keys():
        number = standing[name].get("number")
        changes.append(Change(Action.DELETE, f"{base}:node/{name}", f"number = {number}"))
    cluster = _cluster(stanzas, desired.name)
    values = {"node_count": str(len(desired.nodes))}
    old = _current_text(cluster, values) if cluster else None
    if old != _text(values):
        changes.append(Change.between(base, old, _text(values)))
    return tuple(changes)


def changed(stanzas: tuple[Stanza, ...], desired: DesiredCluster) -> tuple[Stanza, ...]:
    """Return the file with the cluster as ``desired``; the stanzas of others are kept."""
    missing, updated = dict(desired.nodes), []
    for stanza in stanzas:
        name = stanza.get("name") or ""
        if _is_node(stanza, desired.name):
            values = missing.pop(name, None)
            if values is not None:
                updated.append(stanza.set(values))
        elif _is_cluster(stanza, desired.name):
            updated.append(stanza.set({"node_count": str(len(desired.nodes))}))
        else:
            updated.append(stanza)
    for name, values in missing.items():
        updated.append(
            Stanza("node", ("node:",)).set({**values, "name": name, "cluster": desired.name})
        )
    if _cluster(stanzas, desired.name) is None:
        head = {"node_count": str(len(desired.nodes)), "name": desired.name}
        updated.append(Stanza("cluster", ("cluster:",)).set(head))
    return tuple(updated)


def without(stanzas: tuple[Stanza, ...], name: str) -> tuple[Stanza, ...]:
    """Return the file without the cluster ``name`` and all that belongs to it."""
    return tuple(
        stanza
        for stanza in stanzas
        if not (_is_cluster(stanza, name) or (stanza.kind and stanza.get("cluster") == name))
    )


def _is_node(stanza: Stanza, cluster: str) -> bool:
    return stanza.kind == "node" and stanza.get("cluster") == cluster


def _is_cluster(stanza: Stanza, name: str) -> bool:
    return stanza.kind == "cluster" and stanza.get("name") == name


def _nodes(stanzas: tuple[Stanza, ...], cluster: str) -> dict[str, Stanza]:
    return {stanza.get("name") or "": stanza for stanza in stanzas if _is_node(stanza, cluster)}


def _cluster(stanzas: tuple[Stanza, ...], name: str) -> Stanza | None:
    return next((stanza for stanza in stanzas if _is_cluster(stanza, name)), None)


def _current_text(stanza: Stanza, values: Parameters) -> str:
    return _text({key: stanza.get(key) or "" for key in values})


def _text(values: Parameters) -> str:
    return ", ".join(f"{key} = {value}" for key, value in values.items())

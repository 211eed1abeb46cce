"""From a ``corosync.conf`` to the pillar document that describes it."""

from __future__ import annotations

from typing import Any

from kvmha.core.errors import InvalidInput, Problem
from kvmha.model.corosync import CorosyncPart
from kvmha.model.schema.fields import class_of
from kvmha.stack.corosync import format_conf
from kvmha.stack.corosync.format_conf import FILE, Entry, Section
from kvmha.stack.corosync.keys import lists, options, pillar_value


def export(document: Section) -> dict[str, Any]:
    """Return ``{"corosync": {...}}``, which ``load_part`` reads and ``build`` turns back.

    Nothing but comments is lost: what has no word, or a value that its word cannot hold,
    stands in the section's ``more`` as it is written. Raises InvalidInput, naming the lines,
    for what cannot be said: ``totem.key``, since a secret does not belong into a pillar that
    everybody sees; two values of one key that both count.
    """
    exporter = _Exporter()
    settings = exporter.scope(document, CorosyncPart)
    if exporter.problems:
        raise InvalidInput(FILE, exporter.problems)
    return {"corosync": settings}


class _Exporter:
    def __init__(self) -> None:
        self.problems: list[Problem] = []

    def scope(self, section: Section, scope: type) -> dict[str, Any]:
        """Return what ``section`` says in the words of ``scope``."""
        values = self._values(section, scope)
        settings: dict[str, Any] = {}
        for option in options(scope):
            if inner := class_of(option.meta):
                sections = format_conf.at(section, option.path)
                items = [self.scope(subsection, inner) for subsection in sections]
                if items:
                    _set_at(settings, option.place, items)
            elif option.path in values:
                value = pillar_value(option, values[option.path])
                if value is not None:
                    _set_at(settings, option.place, value)
                    del values[option.path]
        free = sorted(
            (item for item in options(scope) if item.free), key=lambda item: -len(item.prefix)
        )
        for path, text in values.items():
            option = next(mapping for mapping in free if path.startswith(mapping.prefix))
            _set_at(settings, (*option.place, path.removeprefix(option.prefix)), text)
        return settings

    def _values(self, section: Section, scope: type) -> dict[str, str]:
        """Return the values of a scope by their paths."""
        known = {option.path for option in options(scope) if not option.free}
        last: dict[str, Entry] = {}
        for path, _, entry in format_conf.entries(section, lists(scope)):
            earlier = last.get(path)
            differs = earlier is not None and earlier.value != entry.value
            if path == "totem.key" and scope is CorosyncPart:
                self._secret(entry)
            elif any(f"{path}.".startswith(f"{repeated}.") for repeated in lists(scope)):
                self._fail(entry, f"{path} is the name of a section", "write it as a section")
            elif earlier and differs and (path not in known or path in ("uid", "gid")):
                message = f"{path} is also set on line {earlier.line}, to a different value"
                self._fail(
                    entry, message, "keep one value; for uidgid, write one section per value"
                )
            # Of a key that corosync knows the last one counts.
            last[path] = entry
        return {path: entry.value for path, entry in last.items()}

    def _secret(self, entry: Entry) -> None:
        hint = (
            "move the key to /etc/corosync/authkey on every node and remove the line; corosync "
            "reads the key at startup"
        )
        self._fail(entry, "totem.key is a secret and is not exported", hint)

    def _fail(self, entry: Entry, message: str, hint: str) -> None:
        self.problems.append(Problem(f"{FILE}:{entry.line}", message, hint, "NOT_EXPORTABLE"))


def _set_at(settings: dict[str, Any], place: tuple[str, ...], value: Any) -> None:
    *parents, last = place
    for name in parents:
        settings = settings.setdefault(name, {})
    settings[last] = value

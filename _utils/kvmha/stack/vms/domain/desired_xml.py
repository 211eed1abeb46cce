"""Between the pillar's words for a domain and its XML; what has no word is kept as it is.

To find such XML, each object is written back after it is read, and compared. See ADR 8.
"""

from __future__ import annotations

from typing import Any

from kvmha.core import values
from kvmha.core.errors import InvalidInput, Problem
from kvmha.model.domain import Domain
from kvmha.model.reader import read_part
from kvmha.model.schema.xml_codec import Encoder, Reader, as_text, elements
from kvmha.model.schema.xml_fields import Field, fields_of, scalar
from kvmha.model.vms import Vm
from kvmha.stack.vms.domain import defaults
from kvmha.stack.vms.domain import format as domain


def encode(settings: Domain) -> domain.Element:
    """Return the part of a domain XML that ``settings`` describe."""
    return _Encoder().element(settings, "domain")


def export(root: domain.Element) -> dict[str, Any]:
    """Return the item of the pillar's ``vms`` that describes the domain XML ``root``.

    What is true only of a running domain is left out, and so are passwords of screens. Planned
    against the same XML it changes nothing. Raises InvalidInput where the domain cannot be one
    of ``vms``: its name, its memory.
    """
    root = defaults.lasting(root)
    problems: list[Problem] = []
    item: dict[str, Any] = {"name": root.findtext("name") or ""}
    memory = root.find("memory")
    size = None if memory is None else defaults.size_of(memory)
    if size is None:
        problems.append(Problem("memory", "is missing or not a valid size", "specify it in KiB"))
    item["memory"] = values.size(size or 1024)
    item["vcpus"] = scalar((root.findtext("vcpu") or "1").strip().lstrip("+0") or "0")
    kind = root.get("type", "kvm")
    if kind in kinds_of_vm():
        item["type"] = kind
        root.attrib.pop("type", None)
    for tag in ("name", "memory", "vcpu"):
        for element in root.findall(tag):
            element.text = None
            if not element.attrib or set(element.attrib) == {"unit"}:
                root.remove(element)
            else:
                element.attrib.pop("unit", None)
    settings = _Reader().object(Domain, root)
    item["domain"] = {"whole": True, **settings}
    _, more = read_part(Vm, item)
    if problems := [*problems, *more]:
        raise InvalidInput("the domain to export", problems)
    return item


def kinds_of_vm() -> tuple[str, ...]:
    """Return the hypervisors that a VM of the pillar can have."""
    meta = Vm.__dataclass_fields__["type"].metadata["field"]
    return tuple(meta.choices)


class _Encoder(Encoder):
    def spelt(self, name: str, value: Any) -> str:
        return defaults.spelt(name, value)

    def text(self, element: Any, field: Field, value: Any) -> None:
        if field.meta.kind == "size":
            defaults.set_size(element, value)
        else:
            element.text = value


class _Reader(Reader):
    """Reads a domain; keeps raw what the words would not write back as it was."""

    def object(self, cls: type, element: Any, kind: str = "") -> dict[str, Any]:
        data = super().object(cls, element, kind)
        fields = fields_of(cls)
        if not any(field.name == "raw" for field in fields):
            return data
        item, problems = read_part(cls, data)
        refused = {problem.place.partition(".")[0].partition("[")[0] for problem in problems}
        if refused:
            item, _ = read_part(
                cls, {key: value for key, value in data.items() if key not in refused}
            )
        again = _Encoder().element(item, element.tag)
        odd = _different(element, again)
        if odd:
            for field in fields:
                if field.tags and any(path[0] in odd for path in field.paths):
                    data.pop(field.name, None)
            unsupported = [as_text(child) for child in elements(element) if child.tag in odd]
            data["raw"] = [*data.get("raw", []), *unsupported]
        return data

    def text(self, element: Any, field: Field) -> Any:
        if field.meta.kind != "size":
            return element.text
        size = defaults.size_of(element)
        return None if size is None else values.size(size)


def _different(element: Any, again: Any) -> set[str]:
    """Return the tags of those children that are not the same in ``again``."""
    tags = dict.fromkeys(child.tag for child in elements(element))
    return {tag for tag in tags if _canonical(element, tag) != _canonical(again, tag)}


def _canonical(element: Any, tag: str) -> list[Any]:
    return [defaults.canonical(child) for child in element.iterfind(tag)]

"""Between the pillar's words for the CIB and its XML: ids, secrets, sequence of elements."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from typing import Any

from lxml import etree

from kvmha.core.errors import InvalidInput, Problem
from kvmha.core.secrets import REFERENCE
from kvmha.model.cib import Cib
from kvmha.model.cib.parts import NvSet, Pair
from kvmha.model.schema.fields import class_of
from kvmha.model.schema.xml_codec import Encoder, Reader, elements
from kvmha.model.schema.xml_fields import Field, fields_of, scalar_text
from kvmha.stack.pacemaker.cib.address import shown_pair
from kvmha.stack.pacemaker.cib.document import KEPT, SECRET
from kvmha.stack.pacemaker.cib.ids import derived_id, repeated

BASE_SECTIONS = ("crm_config", "nodes", "resources", "constraints")


# --- pillar to XML -----------------------------------------------------------------------------


def encode(item: Any, tag: str, secrets: Mapping[str, str] | None = None) -> Any:
    """Return ``item`` as an element; ids that are not said are left out.

    ``secrets`` are the values that NvSet.secrets name. A secret without a value becomes a pair
    that is marked with ``KEPT``.
    """
    return _Encoder(secrets or {}).element(item, tag)


class _Encoder(Encoder):
    def __init__(self, secrets: Mapping[str, str]) -> None:
        self.secrets = secrets

    def finished(self, element: Any, item: Any) -> Any:
        if isinstance(item, NvSet):
            element[len(element.findall("rule")) : 0] = list(self._pairs(item))
        if isinstance(item, Pair) and (key := item.secret or _reference(item.value)):
            _give_secret(element, self.secrets.get(key))
        return _arrange(element, item)

    def _pairs(self, nvset: NvSet) -> Iterator[Any]:
        for name, value in nvset.values.items():
            pair = etree.Element("nvpair", name=name, value=scalar_text(value))
            if key := _reference(value):
                _give_secret(pair, self.secrets.get(key))
            yield pair
        for name, named in nvset.secrets.items():
            pair = etree.Element("nvpair", name=name)
            _give_secret(pair, self.secrets.get(scalar_text(named)))
            yield pair


def _reference(value: Any) -> str:
    """Return ``value`` where it names a secret, ``secret:NAME``, else nothing."""
    return value if isinstance(value, str) and value.startswith(REFERENCE) else ""


def _give_secret(pair: Any, value: str | None) -> None:
    if value is None:
        pair.attrib.pop("value", None)
        pair.set(KEPT, "1")
    else:
        pair.set("value", value)
        pair.set(SECRET, "1")


def _arrange(element: Any, item: Any) -> Any:
    """Return ``element`` with its children in the order that ``item`` asks for."""
    order = getattr(item, "order", ())
    if not order:
        return element
    left = list(element)
    arranged = []
    for tag in order:
        child = next((candidate for candidate in left if candidate.tag == tag), None)
        if child is not None:
            left.remove(child)
        elif any(tag in field.wrappers[:1] for field in fields_of(item.__class__)):
            child = etree.Element(tag)  # it is there, and empty
        if child is not None:
            arranged.append(child)
    element[:] = [*arranged, *left]
    return element


# --- XML to pillar -----------------------------------------------------------------------------


def export(root: Any, secrets: Mapping[str, str] | None = None) -> dict[str, Any]:
    """Return what the pillar's key ``cib`` has to say to get the configuration of ``root``.

    A value that is one of ``secrets`` is said by its key there.
    """
    return decode(Cib, root.find("configuration"), secrets)


def decode(cls: type, element: Any, secrets: Mapping[str, str] | None = None) -> dict[str, Any]:
    """Return the pillar's words for ``element``, which is of the vocabulary class ``cls``.

    Ids that would be derived again are left out. Values that are ``secrets``, or look like some,
    are replaced by references. Raises InvalidInput with everything that has no word.
    """
    reader = _Reader(secrets or {})
    data = reader.object(cls, element)
    for duplicate in repeated(element):
        reader.fail(duplicate, "has the id of another element")
    if reader.problems:
        raise InvalidInput("the CIB to export", reader.problems)
    return data


class _Reader(Reader):
    def __init__(self, secrets: Mapping[str, str]) -> None:
        self.problems: list[Problem] = []
        self.keys = {value: key for key, value in secrets.items() if value}

    def object(self, cls: type, element: Any, kind: str = "") -> dict[str, Any]:
        fields = fields_of(cls, kind)
        attributes = dict(element.attrib)
        if _goes_without_id(cls, element, attributes):
            attributes.pop("id")
        if element.get("id") == "":
            self.fail(element, "has an empty id")
        data = self.read_fields(cls, element, attributes, kind)
        for field in fields:
            if field.meta.required and data.get(field.name) in (None, ""):
                self.fail(element, f"has no {field.attribute}")
        self.check(fields, element, (), attributes)
        order = _order(cls, fields, element)
        if order:
            data["order"] = order
        if cls is Pair:
            _hide_secret(data, element, self.keys)
        if cls is NvSet:
            _fold_pairs(data)
        return data

    def many(self, field: Field, items: list[Any]) -> Any:
        return _shorten(field, items)

    def check(
        self, fields: tuple[Field, ...], element: Any, path: tuple[str, ...], left: Iterable[str]
    ) -> None:
        """Note what no field takes: the attributes ``left``, text, and what is below ``path``."""
        for name in left:
            self.fail(element, f"has the unsupported attribute {name!r}")
        if any((text or "").strip() for text in (element.text, *(child.tail for child in element))):
            self.fail(element, "has unsupported text content")
        tags: set[str] = set()
        for child in elements(element):
            child_path = (*path, child.tag)
            targets = [
                (field, target)
                for field in fields
                for target in field.paths
                if target[: len(child_path)] == child_path
            ]
            if not targets:
                self.fail(child, "is an unsupported element")
            if not targets or any(
                target == child_path and class_of(field.meta) for field, target in targets
            ):
                continue
            if child.tag in tags and not any(
                target == child_path and field.meta.many for field, target in targets
            ):
                self.fail(child, "occurs twice")
            tags.add(child.tag)
            named = {field.attribute for field, target in targets if target == child_path}
            self.check(fields, child, child_path, set(child.attrib) - named)

    def fail(self, element: Any, message: str) -> None:
        steps = [
            f"{ancestor.tag}[{ancestor.get('id')}]" if ancestor.get("id") else ancestor.tag
            for ancestor in (element, *element.iterancestors())
            if ancestor.tag not in ("cib", "configuration")
        ]
        place = "cib:" + "/".join(reversed(steps))
        hint = (
            "remove it from a copy of the CIB and export that copy; the cluster keeps it unchanged"
        )
        self.problems.append(Problem(place, message, hint, "CIB_UNSAYABLE"))


def _goes_without_id(cls: type, element: Any, attributes: dict[str, str]) -> bool:
    """Tell whether the id need not be said; one that is not there is said to be empty.

    One of several sets is always named: which of them a plain mapping means would be a guess.
    """
    derived = derived_id(element)
    if derived is None or attributes.setdefault("id", "") != derived:
        return False
    return cls is not NvSet or len(element.getparent().findall(element.tag)) == 1


def _order(cls: type, fields: tuple[Field, ...], element: Any) -> list[str]:
    """Return the children's tags where the fields would not give them, or not in this order."""
    ranks: dict[str, int] = {}
    for rank, field in enumerate(fields):
        for path in field.paths:
            ranks.setdefault(path[0], rank)
    children = elements(element)
    tags = [child.tag for child in children]
    usual = sorted(tags, key=lambda tag: ranks.get(tag, 0))
    wrappers = {field.wrappers[0] for field in fields if field.wrappers}
    silent = BASE_SECTIONS if cls is Cib else ()
    empty = any(
        not elements(child) and not child.attrib
        for child in children
        if child.tag in wrappers and child.tag not in silent
    )
    return tags if tags != usual or empty else []


def _shorten(field: Field, items: list[dict[str, Any]]) -> Any:
    """Return sets of name-value pairs as a plain mapping where that says it all."""
    is_plain = len(items) == 1 and set(items[0]) == {"values"}
    return items[0]["values"] if field.meta.kind == "nvsets" and is_plain else items


def _hide_secret(data: dict[str, Any], pair: Any, keys: Mapping[str, str]) -> None:
    """Put the name of a secret in the place of its value."""
    value = pair.get("value")
    if "value" in data and (
        value in keys or shown_pair(pair, pair.get("name", ""), value) != value
    ):
        del data["value"]
        data["secret"] = keys.get(value) or secret_key(pair)


def secret_key(pair: Any) -> str:
    """Return the key below ``kvmha_secrets`` that an export gives the value of ``pair``."""
    nvset = pair.getparent()
    alone = len(nvset.getparent().findall(nvset.tag)) == 1
    return f"{(nvset.getparent() if alone else nvset).get('id')}.{pair.get('name')}"


def _fold_pairs(data: dict[str, Any]) -> None:
    """Say pairs as mappings where each has a name of its own, a value and a derived id."""
    pairs = data.pop("pairs", [])
    names = [scalar_text(pair.get("name", "")) for pair in pairs]
    kinds = [tuple(sorted(pair)) for pair in pairs]
    usual = set(kinds) <= {("name", "value"), ("name", "secret")} and kinds == sorted(
        kinds, key=lambda kind: "secret" in kind
    )
    if not usual or len(set(names)) != len(names):
        data["pairs"] = pairs
        return
    for field, key in (("values", "value"), ("secrets", "secret")):
        values = {scalar_text(pair["name"]): pair[key] for pair in pairs if key in pair}
        if values:
            data[field] = values

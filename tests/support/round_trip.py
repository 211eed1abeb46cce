"""What a CIB goes through in tests: exported, loaded, planned against itself, laid into nothing."""

from __future__ import annotations

import json
from typing import Any

from lxml import etree

from kvmha.core import secrets
from kvmha.stack.pacemaker import desired_xml
from kvmha.stack.pacemaker.cib import document as cib
from kvmha.stack.pacemaker.cib import merge as cib_merge
from kvmha.stack.pacemaker.cib.document import DesiredCib
from kvmha.stack.pillar import load_part
from kvmha.stack.resources import desired


def exported(text: str) -> dict[str, Any]:
    """Return the pillar that ``text`` is exported to, as YAML or JSON would carry it."""
    return json.loads(json.dumps({"cib": desired_xml.export(cib.parse(text))}))


def wanted(pillar: dict[str, Any], values: dict[str, str] | None = None) -> DesiredCib:
    """Return what the pillar ``pillar`` wants; ``values`` are its secrets."""
    part = load_part(pillar)
    return desired.of_words(part.cib, unmanaged=part.unmanaged, secrets=values)


def secrets_of(text: str) -> dict[str, str]:
    """Return the secrets in ``text`` by the names that an export gives them."""
    return {
        desired_xml.secret_key(pair): pair.get("value")
        for pair in cib.parse(text).iterfind(".//instance_attributes/nvpair")
        if secrets.is_secret(pair.get("name") or "") and pair.get("value") is not None
    }


def emptied(text: str) -> str:
    """Return a CIB without any configuration that has the root attributes of ``text``."""
    root = cib.parse(cib.EMPTY)
    for name, value in cib.parse(text).items():
        root.set(name, value)
    return etree.tostring(root, encoding="unicode")


def laid_into_nothing(text: str, pillar: dict[str, Any]) -> str:
    """Return the CIB that ``pillar`` makes where there is none, for the cluster of ``text``."""
    return cib_merge.edit(emptied(text), wanted(pillar, secrets_of(text)))[0]


def tree(element: Any) -> tuple[Any, ...]:
    """Return what an element says: all but blanks, comments and the order of attributes."""
    children = [tree(child) for child in element if isinstance(child.tag, str)]
    return (element.tag, sorted(element.items()), children)


def configuration(text: str) -> tuple[Any, ...]:
    """Return what the configuration in ``text`` says; an empty base section is none."""
    tag, attributes, sections = tree(cib.parse(text).find("configuration"))
    base = [(name, [], []) for name in desired_xml.BASE_SECTIONS]
    return (tag, attributes, [section for section in sections if section not in base])

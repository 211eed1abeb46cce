"""XML as text: what other programs and people wrote is read without entities and the network."""

from __future__ import annotations

from typing import Any

from lxml import etree

from kvmha.core.errors import KvmhaError


def parser(**options: Any) -> Any:
    """Return a parser of lxml that follows no references out of the text."""
    return etree.XMLParser(resolve_entities=False, no_network=True, **options)


def parse(text: str | bytes, name: str, *, hint: str = "", **options: Any) -> Any:
    """Return the root element of ``text``; raise KvmhaError, calling it ``name``, if it is no XML.

    ``options`` are those of lxml's XMLParser.
    """
    data = text.encode() if isinstance(text, str) else text
    try:
        return etree.fromstring(data, parser(**options))
    except (etree.XMLSyntaxError, UnicodeError) as error:
        why = getattr(error, "msg", None) or error
        raise KvmhaError(f"{name} is not valid XML: {why}", hint=hint) from None


def text_of(element: Any) -> str:
    """Return ``element`` as text."""
    return str(etree.tostring(element, encoding="unicode"))


def indented(root: Any) -> str:
    """Return ``root`` as text, two blanks a level, with a newline at its end; it is changed."""
    etree.indent(root, space="  ")
    return text_of(root) + "\n"

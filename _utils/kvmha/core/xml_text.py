"""The one reader of XML, which follows neither entities nor the network; and XML as text."""

from __future__ import annotations

import functools
import re
from typing import Any

from lxml import etree

from kvmha.core import limits, saved_text
from kvmha.core.errors import KvmhaError
from kvmha.core.limits import Limit

_REMARKS = "//comment() | //processing-instruction()"
_REMARK_TAGS = (etree.Comment, etree.PI)
_TOO_DEEP = "/*" * (limits.DEPTH.most + 1)
_BEFORE_DECLARATION = re.compile(r"\s+(?=<\?xml\s)")
_compiled: Any = functools.cache(functools.partial(etree.XPath, regexp=False, smart_strings=False))


class NotXml(KvmhaError):
    """Text that is not well-formed; ``reason`` is the parser's."""

    def __init__(self, name: str, reason: str, hint: str) -> None:
        super().__init__(f"{name} is not valid XML: {reason}", hint=hint)
        self.reason = reason


def parse(
    text: str | bytes, name: str, *, hint: str = "", limit: Limit = limits.CIB, **options: Any
) -> Any:
    """Return the root element of ``text``; raise KvmhaError, calling it ``name``, if it is no XML.

    Bytes may have any encoding. The ``text`` of an element is its whole value, even if a comment
    stood in it. ``options`` are those of lxml's XMLParser.
    """
    limit.check(len(text), name)
    if isinstance(text, str):
        text = saved_text.as_saved(text)
        saved_text.refuse_wide(text, name)
    decoded = saved_text.decode(text, name)
    if blanks := _BEFORE_DECLARATION.match(decoded):
        decoded = decoded[blanks.end() :]
    parser = etree.XMLParser(encoding="utf-8", resolve_entities=False, no_network=True, **options)
    try:
        root = etree.fromstring(saved_text.as_saved(decoded), parser)
    except etree.XMLSyntaxError as error:
        if not str(error.msg).startswith("Excessive depth"):
            raise NotXml(name, str(error.msg).replace("\n", ""), hint) from None
        root = None
    if root is None or select(root, _TOO_DEEP):
        raise KvmhaError(f"{name} {limits.DEPTH.excess}", hint=limits.DEPTH.hint)
    if "<!--" in decoded or "<?" in decoded:
        _join_values(root)
    return root


def _join_values(root: Any) -> None:
    """Move comments out of values, to before their element: lxml ends ``text`` at the first."""
    for element in dict.fromkeys(remark.getparent() for remark in root.xpath(_REMARKS)):
        if element is None or any(child.tag not in _REMARK_TAGS for child in element):
            continue
        value = "".join([element.text or "", *(remark.tail or "" for remark in element)])
        if value.strip():
            for remark in list(element):
                remark.tail = None
                element.addprevious(remark)
            element.text = value


def select(element: Any, path: str, /, **variables: str) -> Any:
    """Return ``element.xpath(path)`` for a constant ``path``, which is compiled only once."""
    return _compiled(path)(element, **variables)


def text_of(element: Any) -> str:
    """Return ``element`` as text."""
    return str(etree.tostring(element, encoding="unicode"))


def indented(root: Any) -> str:
    """Return ``root`` as text, two blanks a level, with a newline at its end; it is changed."""
    etree.indent(root, space="  ")
    return text_of(root) + "\n"

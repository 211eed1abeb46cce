"""The only XML parser, with entities and network access disabled; and XML serialization."""

from __future__ import annotations

import functools
import json
import re
from typing import Any

from lxml import etree

from kvmha.core import limits
from kvmha.core.errors import KvmhaError
from kvmha.core.limits import Limit

_REMARKS = "//comment() | //processing-instruction()"
_REMARK_TAGS = (etree.Comment, etree.PI)
_TOO_DEEP = "/*" * (limits.DEPTH.most + 1)
_BEFORE_DECLARATION = re.compile(rb"\s+<\?xml\s")
_AS_UTF8 = "save it as UTF-8"
_ENCODING_ERRORS = ("ERR_INVALID_CHAR", "ERR_INVALID_ENCODING", "ERR_UNSUPPORTED_ENCODING")
_compiled: Any = functools.cache(functools.partial(etree.XPath, regexp=False, smart_strings=False))


class NotXml(KvmhaError):
    """A text is not well-formed XML; ``reason`` is the parser's message."""

    def __init__(self, name: str, reason: str, hint: str) -> None:
        super().__init__(f"{name} is not valid XML: {reason}", hint=hint)
        self.reason = reason


def parse(
    text: str | bytes, name: str, *, hint: str = "", limit: Limit = limits.CIB, **options: Any
) -> Any:
    """Parse XML and return its root element; raise KvmhaError, citing ``name``, if it is invalid.

    Bytes may be in a Unicode encoding, or in the one that they declare. The ``text`` of an element
    is its whole value, even if a comment interrupted it. ``options`` are passed to lxml's
    XMLParser.
    """
    limit.check(len(text), name)
    data = text if isinstance(text, bytes) else _bytes_of(text, name)
    try:  # Unicode overrides the declaration, which an editor leaves when it converts a file
        data, encoding = data.decode(json.detect_encoding(data)).encode(), "utf-8"
    except UnicodeDecodeError:
        encoding = None
    if _BEFORE_DECLARATION.match(data):
        data = data.lstrip()
    parser = etree.XMLParser(encoding=encoding, resolve_entities=False, no_network=True, **options)
    try:
        root = etree.fromstring(data, parser)
    except etree.XMLSyntaxError as error:
        if not encoding and any(it.type_name in _ENCODING_ERRORS for it in parser.error_log):
            hint = _AS_UTF8
        if not str(error.msg).startswith("Excessive depth"):
            raise NotXml(name, str(error.msg).replace("\n", ""), hint) from None
        root = None
    if root is None or select(root, _TOO_DEEP):
        raise KvmhaError(f"{name} {limits.DEPTH.excess}", hint=limits.DEPTH.hint)
    if b"<!--" in data or b"<?" in data:
        _join_values(root)
    return root


def _bytes_of(text: str, name: str) -> bytes:
    """Encode ``text`` from ``files.read`` back to bytes; raise NotXml for a bad encoding.

    A bad encoding is one that libvirt cannot read.
    """
    if "\0" in text[:4]:
        raise NotXml(name, "it is encoded in UTF-16 or UTF-32", _AS_UTF8)
    try:
        return text.encode(errors="surrogateescape")
    except UnicodeEncodeError:  # JSON can carry that
        raise NotXml(name, "it has half of a surrogate pair", _AS_UTF8) from None


def _join_values(root: Any) -> None:
    """Move comments in an element's text to before the element: lxml ends ``text`` at a comment."""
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
    """Indent ``root`` in place by two spaces, and return it as text with a final newline."""
    etree.indent(root, space="  ")
    return text_of(root) + "\n"

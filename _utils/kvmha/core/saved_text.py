"""The one reader of text that people saved: its encoding, byte order mark and line ends."""

from __future__ import annotations

import codecs
import re
from contextlib import suppress

from kvmha.core.errors import KvmhaError

BOM = "\ufeff"
# By byte order mark, or by the zeros of a first character in ASCII. UTF-32 begins like UTF-16.
_WIDE = {
    "UTF-32LE": re.compile(rb"(\xff\xfe|[^\0]\0)\0\0"),
    "UTF-32BE": re.compile(rb"\0\0(\xfe\xff|\0[^\0])"),
    "UTF-16LE": re.compile(rb"\xff\xfe|[^\0]\0"),
    "UTF-16BE": re.compile(rb"\xfe\xff|\0[^\0]"),
}
# In XML's declaration, or as a setting of VMware.
_DECLARED = re.compile(
    rb"""^[ \t]*(?:<\?xml\s[^>]{0,99}?|\.?)encoding\s*=\s*["'](?!utf)([\w-]{1,30})""",
    re.IGNORECASE | re.MULTILINE,
)


class NotText(KvmhaError):
    """Bytes in an encoding that cannot be read; ``line`` and ``column`` count from 1."""

    def __init__(self, name: str, reason: str, line: int = 1, column: int = 1) -> None:
        super().__init__(f"{name}, line {line}: {reason}", hint="save it as UTF-8")
        self.reason, self.line, self.column = reason, line, column


def decode(data: bytes, name: str, *, errors: str = "strict", legacy: bool = False) -> str:
    """Return ``data`` as text with Unix line ends and without a byte order mark, or raise NotText.

    UTF-8 comes before a declared encoding: editors change the one and leave the other. Other bytes
    are handled by ``errors``, as in ``bytes.decode``; with ``legacy`` they are Windows-1252.
    """
    if wide := _wide(data):
        return _decoded(data, name, wide, "replace" if legacy else "strict")
    with suppress(NotText):
        return _decoded(data, name, "UTF-8")
    if declared := _DECLARED.search(data):
        with suppress(LookupError, ValueError, NotText):
            return _decoded(data, name, declared[1].decode())
    if legacy:
        return _decoded(data, name, "windows-1252", "replace")
    return _decoded(data, name, "UTF-8", errors)


def utf8(data: bytes, name: str) -> str:
    """Return ``data`` as ``decode`` does, for a program that reads nothing but UTF-8."""
    refuse_wide(data, name)
    return _decoded(data, name, "UTF-8")


def refuse_wide(data: bytes, name: str) -> None:
    """Raise NotText for UTF-16 and UTF-32, which Salt, corosync and libvirt cannot read."""
    if wide := _wide(data):
        raise NotText(name, f"is encoded in {wide[:-2]}")


def as_saved(text: str) -> bytes:
    """Return the bytes of ``text``, with those that ``files.read`` could not decode."""
    try:
        return text.encode(errors="surrogateescape")
    except UnicodeEncodeError:  # half a character, as JSON can carry it: stays invalid
        return text.encode(errors="surrogatepass")


def _wide(data: bytes) -> str:
    return next((encoding for encoding, start in _WIDE.items() if start.match(data)), "")


def _decoded(data: bytes, name: str, encoding: str, errors: str = "strict") -> str:
    data = data.removeprefix(codecs.BOM_UTF8)
    try:
        text = data.decode(encoding, errors)
    except UnicodeDecodeError as error:
        before = _plain(data[: error.start].decode(encoding, "replace"))
        place = before.count("\n") + 1, len(before) - before.rfind("\n")
        raise NotText(name, f"is not valid {encoding}", *place) from None
    return _plain(text)


def _plain(text: str) -> str:
    text = text.removeprefix(BOM)
    return text.replace("\r\n", "\n").replace("\r", "\n") if "\r" in text else text

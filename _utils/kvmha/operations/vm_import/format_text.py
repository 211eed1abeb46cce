"""The text of a descriptor, however an editor has saved it."""

from __future__ import annotations

import codecs
import re
from contextlib import suppress

_DECLARED = re.compile(rb"""encoding\s*=\s*["']([\w-]{1,30})""", re.IGNORECASE)
_SETTING = re.compile(r"""^[ \t]*([\w.:-]+)[ \t]*=[ \t]*(?:"([^"\n]*)"|([^#\n]*))""", re.MULTILINE)


def decode(data: bytes) -> str:
    """Return ``data`` as text with Unix line ends.

    UTF-8 comes before the declared encoding: editors change the one and leave the other.
    """
    if data.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE)):
        encodings = ["utf-16"]
    elif 0 in data[:2]:
        encodings = ["utf-16-le" if data[0] else "utf-16-be"]
    else:
        encodings = ["utf-8-sig", *(name.decode() for name in _DECLARED.findall(data)[:1])]
    for encoding in encodings:
        with suppress(LookupError, ValueError):
            return re.sub(r"\r\n?", "\n", data.decode(encoding))
    return re.sub(r"\r\n?", "\n", data.decode("windows-1252", "replace"))


def settings(text: str) -> dict[str, str]:
    """Return VMware's lines ``key = "value"`` by lower-case key; ``|22`` stands for a character."""
    return {
        key.lower(): re.sub(r"\|([0-7][0-9A-Fa-f])", _unescaped, quoted or bare.strip())
        for key, quoted, bare in _SETTING.findall(text)
    }


def _unescaped(match: re.Match[str]) -> str:
    return chr(int(match[1], 16))

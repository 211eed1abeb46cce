"""The text of exported files, and VMware's settings in a VMX file or a disk's descriptor."""

from __future__ import annotations

import json
import re
from contextlib import suppress

_SETTING = re.compile(r"""^[ \t]*([\w.:-]+)[ \t]*=[ \t]*(?:"([^"\n]*)"|([^#\n]*))""", re.MULTILINE)
# In XML's declaration, or as a setting of VMware.
_DECLARED = re.compile(
    rb"""(?im)^[ \t]*(?:<\?xml\s[^>]{0,99}?|\.?)encoding\s*=\s*["'](?!utf)([\w-]{1,30})"""
)


def decode(data: bytes) -> str:
    """Return ``data`` with Unix line ends, in the first encoding of limits.md that fits."""
    declared = [name.decode() for name in _DECLARED.findall(data)[:1]]
    for encoding in (json.detect_encoding(data), *declared):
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

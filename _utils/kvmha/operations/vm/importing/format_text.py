"""Decoding exported text files, and parsing the settings of VMX files and VMDK descriptors."""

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
    """Decode ``data``, and convert its line ends to Unix.

    The detected Unicode encoding is tried first, then the declared one, then Windows-1252, as
    limits.md documents.
    """
    declared = [name.decode() for name in _DECLARED.findall(data)[:1]]
    for encoding in (json.detect_encoding(data), *declared):
        with suppress(LookupError, ValueError):
            return re.sub(r"\r\n?", "\n", data.decode(encoding))
    return re.sub(r"\r\n?", "\n", data.decode("windows-1252", "replace"))


def settings(text: str) -> dict[str, str]:
    """Parse VMware's ``key = "value"`` lines, with lower-case keys and ``|22`` escapes decoded."""
    return {
        key.lower(): re.sub(r"\|([0-7][0-9A-Fa-f])", _unescaped, quoted or bare.strip())
        for key, quoted, bare in _SETTING.findall(text)
    }


def _unescaped(match: re.Match[str]) -> str:
    return chr(int(match[1], 16))

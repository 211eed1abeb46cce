"""VMware's settings, in a VMX file and in the descriptor of a disk."""

from __future__ import annotations

import re

_SETTING = re.compile(r"""^[ \t]*([\w.:-]+)[ \t]*=[ \t]*(?:"([^"\n]*)"|([^#\n]*))""", re.MULTILINE)


def settings(text: str) -> dict[str, str]:
    """Return VMware's lines ``key = "value"`` by lower-case key; ``|22`` stands for a character."""
    return {
        key.lower(): re.sub(r"\|([0-7][0-9A-Fa-f])", _unescaped, quoted or bare.strip())
        for key, quoted, bare in _SETTING.findall(text)
    }


def _unescaped(match: re.Match[str]) -> str:
    return chr(int(match[1], 16))

"""The programs of the top-level folder ``agents``, as they are installed."""

from __future__ import annotations

import re

from kvmha.stack.agents.embedded import SOURCES

_INCLUDE = re.compile(r"^source ([\w/-]+\.sh)\n", re.MULTILINE)


def script(name: str) -> str:
    """Return the program ``name`` with its parts included: one file is replaced atomically."""
    return _INCLUDE.sub(lambda line: script(line[1]), SOURCES[name])

"""Upgrade of old ``authorized_keys`` lines that let a node's migration key run any command."""

from __future__ import annotations

_UNRESTRICTED = "restrict,from="


def without_shell(line: str, options: str) -> str:
    """Restrict an old ``authorized_keys`` line with ``options``, which force libvirt's helper.

    Any other line is returned unchanged.
    """
    if not line.startswith(_UNRESTRICTED):
        return line
    return f"{options},from={line.removeprefix(_UNRESTRICTED)}"

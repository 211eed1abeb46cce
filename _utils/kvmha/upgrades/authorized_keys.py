"""Lines in root's ``authorized_keys`` with which a node's migration key could run any command."""

from __future__ import annotations

_UNRESTRICTED = "restrict,from="


def without_shell(line: str, options: str) -> str:
    """Give such a line the ``options`` that force libvirt's helper; leave any other unchanged."""
    if not line.startswith(_UNRESTRICTED):
        return line
    return f"{options},from={line.removeprefix(_UNRESTRICTED)}"

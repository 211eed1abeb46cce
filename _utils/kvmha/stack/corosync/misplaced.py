"""Known keys of corosync.conf in a section where corosync accepts and ignores them."""

from __future__ import annotations

from collections.abc import Iterator

from kvmha.stack.corosync.format_conf import FILE, Section, entries
from kvmha.stack.corosync.keys import every_option

_KNOWN = tuple(path for path, meta in every_option() if meta.kind != "scalars")
_OWN_KEYS = "logging.logger"  # of corosync 1: it shares names with logging


def notes(document: Section) -> Iterator[str]:
    """Yield a note with the right section for each misplaced key of ``document``."""
    for path in dict.fromkeys(path for path, _, _ in entries(document, ())):
        if sections := _right_sections(path):
            yield (
                f"{FILE}: {path} has no effect in that section (hint: move it to the section "
                f"{' or '.join(sections)})"
            )


def _right_sections(path: str) -> list[str]:
    """Return where the key at ``path`` belongs; nothing if it is in place or unknown."""
    section, _, key = path.rpartition(".")
    if path in _KNOWN or section == _OWN_KEYS:
        return []
    homes = [known.removesuffix(f".{key}") for known in _KNOWN if known.endswith(f".{key}")]
    if not section or any(known.startswith(f"{section}.") for known in _KNOWN):
        return homes
    # An unknown section has keys of its own, unless it is a known section in the wrong place.
    return [home for home in homes if home.rpartition(".")[2] == section.rpartition(".")[2]]

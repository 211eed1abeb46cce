"""Each decision record that a file cites exists."""

from __future__ import annotations

import os
import re
from collections.abc import Iterator
from pathlib import Path

from tests.conftest import ROOT

RECORDS = {path.name for path in (ROOT / "docs/adr").glob("[0-9]*.md")}
NUMBERS = {int(name[:4]) for name in RECORDS}
NO_SOURCES = {"build", "cases", "node_modules", "_page", "__pycache__"}
# A number may be on the next line of a comment, and several may follow each other.
BY_NUMBER = re.compile(r"\bADRs?[\s#]+(\d+(?:(?:,|,?\s+and|,?\s+or)\s+\d+)*)")
BY_NAME = re.compile(r"(?:adr/|\]\()(\d{4}-[\w-]+\.md)")


def missing(text: str) -> set[str]:
    """Return the citations in ``text`` that have no record."""
    numbers = {int(it) for cited in BY_NUMBER.findall(text) for it in re.findall(r"\d+", cited)}
    return {*map(str, numbers - NUMBERS), *(set(BY_NAME.findall(text)) - RECORDS)}


def sources() -> Iterator[Path]:
    for folder, below, names in os.walk(ROOT):
        below[:] = [it for it in below if it not in NO_SOURCES and not it.startswith(".")]
        yield from (path for name in names if (path := Path(folder, name)).is_file())


def test_cited_records_exist():
    texts = {path: path.read_text(encoding="utf-8", errors="ignore") for path in sources()}
    del texts[Path(__file__).resolve()]
    found = {path: missing(text) for path, text in texts.items()}
    assert not {str(path.relative_to(ROOT)): cited for path, cited in found.items() if cited}


def test_planted_citations_are_found():
    text = "See ADR 1 and 4, ADR\n# 7, docs/adr/0001-other-name.md and [this](0010-gone.md)."
    assert missing(text) == {"4", "7", "0001-other-name.md", "0010-gone.md"}

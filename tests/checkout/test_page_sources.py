"""The sources of the page for Cockpit pass Biome and tsc, and never turn text into markup."""

from __future__ import annotations

import re
import subprocess
from pathlib import Path

import pytest

PAGE = Path(__file__).parents[2] / "cockpit"


@pytest.mark.parametrize("script", ["lint", "types"])
def test_the_linter_and_the_type_checker(script):
    """``npm run format`` in cockpit/ mends the layout."""
    subprocess.run([PAGE / "build", "--tools"], check=True)
    subprocess.run(["npm", "run", "--silent", script], cwd=PAGE, check=True)


def test_the_build_script():
    subprocess.run(["shellcheck", "--norc", PAGE / "build"], check=True)


def test_no_text_becomes_markup():
    parsing = re.compile(r"(?i)(inner|outer|adjacent)HTML|document\.write|DOMParser|srcdoc")
    sources = sorted(PAGE.glob("src/**/*.ts*"))
    assert sources
    assert [path.name for path in sources if parsing.search(path.read_text())] == []


def test_the_lock_file_names_no_registry():
    assert '"resolved"' not in (PAGE / "package-lock.json").read_text()

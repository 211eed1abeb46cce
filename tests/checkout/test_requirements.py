"""What pip installs for the lab and the tests: exact versions, each file known by its hash."""

from __future__ import annotations

import re
from pathlib import Path

from lab import recipe
from tests.conftest import ROOT
from tests.support.check_all import check_all

LOCKED = {path.name: path for path in sorted(recipe.REQUIREMENTS.glob("*.txt"))}
LOCKED["docs"] = ROOT / "docs/requirements.txt"


def blocks(path: Path) -> list[str]:
    """Return each requirement with the lines that belong to it."""
    return re.split(r"\n(?=\S)", re.sub(r"^#.*\n", "", path.read_text(), flags=re.MULTILINE))


def wanted(path: Path) -> set[str]:
    """Return what an .in file, and those that it includes, ask for."""
    lines = set()
    for line in path.read_text().splitlines():
        requirement = line.partition("#")[0].strip().lower().replace("_", "-")
        lines |= (
            wanted(path.with_name(requirement[3:]))
            if requirement.startswith("-r ")
            else {requirement} - {""}
        )
    return lines


@check_all("path", LOCKED)
def test_each_requirement_has_a_version_and_hashes(path):
    exact = re.compile(r"[\w.-]+==\S+( ;.*)? \\\n +--hash=sha256:[0-9a-f]{64}")
    assert not [block for block in blocks(path) if not exact.match(block)]
    assert "://" not in path.read_text()


@check_all("path", LOCKED)
def test_what_is_locked_is_what_is_asked_for(path):
    locked = dict(block.split()[0].lower().split("==") for block in blocks(path))
    for line in wanted(path.with_suffix(".in")):
        name, _, version = line.partition("==")
        name = name.partition("<")[0]
        assert name in locked, f"{line}: run scripts/lock"
        assert version in ("", locked[name]), f"{line}: run scripts/lock"


def test_the_lab_knows_the_versions_of_salt():
    assert [version.partition(".")[0] for version in recipe.SALT_VERSIONS.values()] == [
        *recipe.SALT_VERSIONS
    ]


def test_pip_compares_hashes_wherever_it_takes_something_from_an_index():
    scripts = [path for kind in ("*.py", "*.sh") for path in (ROOT / "lab").rglob(kind)]
    lines = [
        f"{path.name}: {line.strip()}"
        for path in [*scripts, ROOT / "scripts/setup.sh"]
        for line in path.read_text().replace("\\\n", " ").splitlines()
        if re.search(r"\bpip\b.*\b(install|wheel|download)\b", line)
    ]
    assert len(lines) >= 4
    assert not [line for line in lines if not re.search("--require-hashes|--no-index", line)]

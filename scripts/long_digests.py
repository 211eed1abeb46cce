"""For each test file, a digest of all in the working tree that its result depends on.

Every file counts for all tests, with two exceptions. Python files in ``tests`` count only for those
that import or name them, and pages of the manual only for those that name them.
"""

from __future__ import annotations

import functools
import re
import subprocess
from collections.abc import Iterable
from pathlib import Path

from lab.cache import digest

_READ_ALL_PAGES = ("tests/manual/", "tests/checkout/")


def digests(root: Path, test_files: Iterable[str]) -> dict[str, str]:
    """Return the digest for each of ``test_files``, which are paths below ``root``."""
    content = {name: digest(root / name) for name in _tree(root)}
    pages = {name for name in content if name.startswith("docs/") or name.endswith(".md")}
    modules = {name for name in content if name.startswith("tests/") and name.endswith(".py")}
    common = digest({name: content[name] for name in content.keys() - pages - modules})

    @functools.cache
    def named_by(module: str) -> set[str]:
        names = _names((root / module).read_text(encoding="utf-8"))
        names |= {f"{folder}/conftest.py" for folder in Path(module).parents}
        names |= {f"{folder}/__init__.py" for folder in Path(module).parents}
        return {name for name in pages | modules if {name, name.rpartition("/")[2]} & names}

    def of_file(test_file: str) -> str:
        used, new = set(pages if test_file.startswith(_READ_ALL_PAGES) else ()), {test_file}
        while new:
            used |= new
            new = {name for module in new & modules for name in named_by(module)} - used
        return digest(common, {name: content.get(name) for name in used})

    return {test_file: of_file(test_file) for test_file in test_files}


def _tree(root: Path) -> list[str]:
    """Return the files that Git does not ignore, committed or not."""
    command = ["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"]
    listed = subprocess.check_output(command, cwd=root, text=True).split("\0")
    return [name for name in listed if (root / name).is_file() or (root / name).is_symlink()]


def _names(source: str) -> set[str]:
    """Return the names of files in ``source``, and the paths of the modules that it may import."""
    dotted = re.findall(r"\btests(?:\.\w+)+", source)
    for package, imported in re.findall(r"from (tests\S*) import (\([^)]*|.*)", source):
        dotted += [f"{package}.{name}" for name in re.findall(r"\w+", imported)]
    named = re.findall(r"[\w-]+\.(?:py|md)\b", source)
    return {*named, *(f"{name.replace('.', '/')}.py" for name in dotted)}

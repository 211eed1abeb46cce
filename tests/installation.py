"""The steps of docs/how-to/install.md, for the tests that follow them."""

from __future__ import annotations

import re
import shutil
import subprocess
import sys
from pathlib import Path

from tests.conftest import ROOT

_FOLDERS = ("_modules", "_states", "_runners", "_pillar", "_executors", "_utils", "salt")


def block(part: str) -> str:
    """Return the page's first code block that contains ``part``."""
    page = (ROOT / "docs/how-to/install.md").read_text(encoding="utf-8")
    return next(code for code in re.findall(r"```\w+\n(.*?)```", page, re.DOTALL) if part in code)


def copy_source(source: Path) -> Path:
    """Copy the files that an installation uses to ``source``, and return that folder."""
    for name in _FOLDERS:
        ignore = shutil.ignore_patterns("__pycache__")
        shutil.copytree(ROOT / name, source / name, symlinks=True, ignore=ignore)
    for name in ("setup.py", "pyproject.toml", "MANIFEST.in", "README.md", "LICENSE"):
        shutil.copy(ROOT / name, source)
    return source


def install_wheel(folder: Path) -> Path:
    """Build the wheel, and install it with ``--target`` as salt-pip does; return the target."""
    pip, offline = [sys.executable, "-m", "pip", "--quiet"], ["--no-index", "--no-deps"]
    build = ["wheel", *offline, "--no-build-isolation", "--wheel-dir", folder]
    subprocess.run([*pip, *build, copy_source(folder / "source")], check=True)
    (wheel,) = folder.glob("*.whl")
    assert wheel.name in block("salt-pip install")
    subprocess.run([*pip, "install", *offline, "--target", folder / "site", wheel], check=True)
    return folder / "site"

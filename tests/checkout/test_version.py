"""The version is written in one place, and every Salt module checks it."""

from __future__ import annotations

import subprocess

import kvmha
from tests.conftest import ROOT

MODULES = [path for kind in ("modules", "states", "runners") for path in ROOT.glob(f"_{kind}/*.py")]


def test_only_the_library_names_the_version():
    places = [
        "_*",
        "salt",
        "packaging",
        "scripts",
        "formulas",
        "pyproject.toml",
        "setup.py",
        "README.md",
        "docs/*.md",
    ]
    search = ["git", "grep", "-lwF", kvmha.__version__, "--", *places]
    assert subprocess.check_output(search, cwd=ROOT, text=True) == "_utils/kvmha/__init__.py\n"


def test_no_module_loads_with_another_version():
    unchecked = {it.stem for it in MODULES if "\n__virtual__ = virtual(" not in it.read_text()}
    assert unchecked == {"cannot_run_kvmha"}

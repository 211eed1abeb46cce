"""The linters are tests: what they find fails the run."""

from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path

import pytest

from tests.checkout.test_layers import CODE
from tests.conftest import ROOT

# The last two have no ending to find them by.
PYTHON = [*CODE, "tests", "scripts/generate", "scripts/pictures"]


@pytest.mark.parametrize(
    "arguments",
    [
        ["-m", "ruff", "check", *(name for name in PYTHON if (ROOT / name).exists())],
        ["-m", "mypy"],
        [str(Path(sys.executable).with_name("lint-imports")), "--no-cache"],
    ],
    ids=["ruff", "mypy", "import-linter"],
)
def test_linter_finds_nothing(arguments):
    env = os.environ | {"PYTHONPATH": "_utils"} if "-m" not in arguments else None
    done = subprocess.run(
        [sys.executable, *arguments], cwd=ROOT, env=env, capture_output=True, text=True, check=False
    )
    assert done.returncode == 0, done.stdout + done.stderr


def test_each_file_of_tests_has_a_name_of_its_own():
    """Names of files repeat, so pytest must import each by its whole path, as other tests do."""
    assert __name__ == "tests.checkout.test_lint"

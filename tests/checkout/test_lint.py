"""The linters are tests: what they find fails the run."""

from __future__ import annotations

import subprocess
import sys

import pytest

from tests.checkout.test_layers import CODE
from tests.conftest import ROOT

# The last two have no ending to find them by.
PYTHON = [*CODE, "tests", "scripts/generate", "scripts/pictures"]


@pytest.mark.parametrize(
    "arguments",
    [["ruff", "check", *(name for name in PYTHON if (ROOT / name).exists())], ["mypy"]],
    ids=["ruff", "mypy"],
)
def test_linter_finds_nothing(arguments):
    done = subprocess.run(
        [sys.executable, "-m", *arguments], cwd=ROOT, capture_output=True, text=True, check=False
    )
    assert done.returncode == 0, done.stdout + done.stderr


def test_each_file_of_tests_has_a_name_of_its_own():
    """Names of files repeat, so pytest must import each by its whole path, as other tests do."""
    assert __name__ == "tests.checkout.test_lint"

"""KEY=value files: only what is ours changes, and shells read what was meant."""

from __future__ import annotations

import subprocess

import pytest
import yaml

from kvmha.stack.host import format_sysconfig as sysconfig
from tests.conftest import ROOT
from tests.support.check_all import check_all

PATH = "/etc/default/sbd"
CASES = sorted((ROOT / "tests/cases/sysconfig").iterdir())


@pytest.mark.parametrize("case", CASES, ids=lambda case: case.name)
def test_case(case):
    before = (case / "before").read_text() if (case / "before").exists() else None
    desired = yaml.safe_load((case / "wanted.yaml").read_text())
    changes = sysconfig.diff(PATH, before, desired)
    assert [change.text() for change in changes] == yaml.safe_load(
        (case / "changes.yaml").read_text()
    )
    after = sysconfig.edit(before, PATH, changes)
    assert after == (case / "after").read_text()
    assert sysconfig.diff(PATH, after, desired) == ()


@pytest.mark.parametrize(
    "text",
    [path.read_text() for path in ROOT.glob("tests/cases/sysconfig/*/before")],
)
def test_a_file_without_changes_is_left_as_it_is(text):
    assert sysconfig.edit(text, PATH, ()) == text


@check_all(
    "value", ["", "plain", "/dev/sda;/dev/sdb", "a b", 'say "hi"', "$HOME `id`", "back\\slash", "'"]
)
def test_a_shell_reads_back_what_was_written(value):
    text = sysconfig.edit(None, PATH, sysconfig.diff(PATH, None, {"KEY": value}))
    script = f'{text}printf %s "$KEY"'
    done = subprocess.run(["sh", "-c", script], capture_output=True, text=True, check=True)
    assert done.stdout == value
    assert sysconfig.parse(text).get("KEY") == value


def test_changes_of_another_file_are_not_applied():
    changes = sysconfig.diff("/etc/default/other", None, {"A": "1"})
    assert sysconfig.edit(None, PATH, changes) == ""

"""``./check --long`` on a checkout of toy tests, each of which notes in a file that it ran."""

from __future__ import annotations

import os
import subprocess
import sys
from dataclasses import dataclass
from pathlib import Path

import pytest

from scripts.long_digests import digests
from scripts.long_parts import PARTS, Traits
from scripts.long_record import Result
from scripts.long_run import due
from tests.conftest import ROOT

CONFTEST = """
import os, pytest

def note(text):
    with open("../ran", "a") as ran:
        print(text, file=ran)

@pytest.fixture(autouse=True)
def noted(request):
    note(request.path.stem)
"""
HEAD = "import os, signal, time, pytest\n"
PASSES = "def test_it(): pass\n"


@dataclass
class Checkout:
    root: Path

    def write(self, name: str, text: str) -> None:
        (self.root / name).parent.mkdir(parents=True, exist_ok=True)
        (self.root / name).write_text(text)

    def long_tests(self, **bodies: str) -> None:
        for name, body in bodies.items():
            self.write(f"tests/long/test_{name}.py", HEAD + body)

    def run(self, *words: str) -> tuple[int, dict[str, str], list[str]]:
        """Return the exit status, the table's result for each file, and the files that ran."""
        ran = self.root.parent / "ran"
        ran.write_text("")
        variables = {
            "PYTHONPATH": f"{ROOT}:{ROOT / '_utils'}",
            "KVMHA_CACHE": str(self.root.parent / "cache"),
            "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1",
            "PYTEST_PLUGINS": "xdist.plugin",
        }
        done = subprocess.run(
            [sys.executable, "-m", "scripts.long_run", *words],
            cwd=self.root,
            env=os.environ | variables,
            capture_output=True,
            text=True,
            check=False,
        )
        print(done.stdout, done.stderr)
        rows = [line.split(" | ") for line in done.stdout.splitlines() if " | tests/" in line]
        verdicts = {Path(row[1]).stem[5:]: row[2] for row in rows}
        return done.returncode, verdicts, [name[5:] for name in ran.read_text().split()]


@pytest.fixture
def checkout(tmp_path) -> Checkout:
    made = Checkout(tmp_path / "checkout")
    made.write("tests/conftest.py", CONFTEST)
    made.write("pytest.ini", "[pytest]\nmarkers = slow")
    made.write(".gitignore", (ROOT / ".gitignore").read_text())
    (made.root / ".venv").symlink_to(sys.prefix)
    subprocess.run(["git", "init", "-q"], cwd=made.root, check=True)
    return made


def test_only_files_that_have_not_passed_run_again(checkout):
    checkout.long_tests(
        a=PASSES + "def test_more(): assert False",
        b="def test_it(): os._exit(1)",
        c=PASSES,
        d="@pytest.mark.skip\n" + PASSES,
        e="@pytest.fixture\ndef lab():\n yield\n raise OSError\ndef test_it(lab): pass",
    )
    verdicts = {"a": "failed", "b": "unfinished", "c": "passed", "d": "skipped", "e": "failed"}
    assert checkout.run() == (1, verdicts, ["a", "a", "b", "c", "e"])
    checkout.long_tests(a=PASSES, b=PASSES, d=PASSES, e=PASSES)
    assert checkout.run() == (0, dict.fromkeys("abcde", "passed"), ["a", "b", "d", "e"])


@pytest.mark.slow
def test_failure_is_shown_though_pytest_dies_later(checkout, capsys):
    checkout.long_tests(a="def test_it(): raise OSError(6 * 7)\ndef test_more(): os._exit(1)")
    assert checkout.run() == (1, {"a": "failed"}, ["a", "a"])
    assert "OSError: 42" in capsys.readouterr().out


@pytest.mark.slow
def test_killed_run_is_continued(checkout):
    kills = "def test_it():\n if not os.path.exists('../killed'):\n  open('../killed', 'w')\n"
    checkout.long_tests(a=PASSES, b=kills + "  os.kill(os.getppid(), 9); time.sleep(600)", c=PASSES)
    assert checkout.run() == (-9, {}, ["a", "b"])
    with (checkout.root.parent / "cache/long-run.jsonl").open("a") as record:
        record.write('\n{"part": "with')
    assert checkout.run("--table") == (1, {"a": "passed", "b": "unfinished", "c": "not run"}, [])
    assert checkout.run() == (0, dict.fromkeys("abc", "passed"), ["b", "c"])


@pytest.mark.slow
def test_part_runs_only_its_own_tests(checkout):
    slow = "@pytest.mark.slow\n" + PASSES + "def test_fast(): assert False"
    checkout.write("tests/unit/test_a.py", HEAD + slow)
    checkout.write("tests/unit/test_b.py", PASSES)
    checkout.long_tests(c=PASSES)
    assert checkout.run("slow") == (0, {"a": "passed"}, ["a"])
    assert checkout.run("slow", "tests/long") == (2, {}, [])


@pytest.mark.slow
def test_file_with_a_deselected_test_has_not_passed(checkout):
    checkout.write(
        "tests/long/conftest.py", "def pytest_collection_modifyitems(items): items.pop()"
    )
    checkout.long_tests(a=PASSES + "def test_more(): pass")
    assert checkout.run() == (1, {"a": "unfinished"}, ["a"])


@pytest.mark.parametrize(("name", "again"), [("sles-16/cluster", "ab"), ("debian-12/breadth", "b")])
def test_files_of_the_main_job_run_together_or_not_at_all(name, again):
    (part,) = (part for part in PARTS if part.name == name)
    passed, new = Result(name, "a", "", True, outcomes={"passed": 1}), Result(name, "b", "")
    assert [each.file for each in due(part, [passed, new])] == list(again)
    assert due(part, [passed]) == []


@pytest.mark.parametrize(
    ("changed", "lost"),
    [
        ("docs/other.md", "m"),
        ("docs/tutorial.md", "cm"),
        ("tests/long/test_a.py", "ab"),
        ("tests/long/test_b.py", "b"),
        ("tests/long/helper.py", "ab"),
        ("tests/long/conftest.py", "abc"),
        ("tests/cases/plan.txt", "abcm"),
        ("_utils/new.py", "abcm"),
        ("build/ignored.py", ""),
    ],
)
def test_change_loses_the_results_that_depend_on_it(checkout, changed, lost):
    checkout.long_tests(
        a="from tests.long import (\n    helper,\n)",
        b="from tests.long.test_a import helper",
        c="PAGE = 'docs/tutorial.md'",
    )
    checkout.write("tests/manual/test_m.py", PASSES)
    names = [str(path.relative_to(checkout.root)) for path in checkout.root.glob("*/*/test_*.py")]
    before = digests(checkout.root, names)
    checkout.write(changed, "# changed")
    after = digests(checkout.root, names)
    assert {name[-4] for name in names if before[name] != after[name]} == set(lost)


@pytest.mark.parametrize(
    ("folder", "marks", "fixtures", "parts"),
    [
        ("unit", [], [], []),
        ("unit", ["slow"], [], ["slow"]),
        ("salt", ["slow"], [], ["slow", "salt-3006"]),
        ("contract", ["slow"], [], ["slow", "contract/trixie", "contract/sid"]),
        ("lab", ["lab"], [], ["debian-12/others"]),
        ("long", [], [], ["without-lab"]),
        ("long", ["lab"], ["story"], ["debian-12/others", "debian-13/others"]),
        ("long", ["lab", "slow"], ["breadth"], ["debian-12/breadth", "debian-13/breadth"]),
        (
            "cluster",
            ["lab", "slow"],
            ["story"],
            ["debian-12/cluster", "sles-15/cluster", "sles-16/cluster", "debian-13/cluster"],
        ),
    ],
)
def test_each_kind_of_test_has_its_parts(folder, marks, fixtures, parts):
    test = Traits(f"tests/{folder}/test_it.py", marks, fixtures)
    assert [part.name for part in PARTS if part.takes(test)] == parts

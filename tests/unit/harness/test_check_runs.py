"""The machinery of ``./check`` on toy tests: shared labs, last lines, signals, the table."""

from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path

import pytest

from kvmha.core.wait import eventually
from scripts import pieces_page, run_piece
from tests.conftest import ROOT
from tests.pieces import catalog
from tests.pieces.piece import Piece

# Stand-ins for the lab and its watch. A test causes an incident by adding it to `story.incidents`.
CONFTEST = """
import contextlib, types
from lab import control
from tests.cluster.promises import Incidents
from tests.pieces import catalog, piece, plugin

def note(word):
    open("events", "a").write(word + " ")

class Site:
    @contextlib.contextmanager
    def opened(self, name):
        story = types.SimpleNamespace(incidents=Incidents(), note=note, is_up=lambda: False)
        story.lab = story
        note("up")
        yield story
        note("down")

class Watch:
    def __init__(self, lab):
        self.lab, self.running = lab, lambda: contextlib.nullcontext(self)
    def take(self, wait):
        taken, self.lab.incidents = self.lab.incidents, Incidents()
        return taken

control.names, plugin.Watch = list, Watch
catalog.ALL = [
    piece.Piece("hosts", "", {"test_a.py": (), "test_b.py": ()}, Site()),
    piece.Piece("guests", "", {"test_b.py": ["other"]}, Site()),
]
"""
HEAD = "import pytest\npytestmark = [pytest.mark.lab]\n"
SUPERVISE = [sys.executable, "-m", "scripts.supervise"]


@pytest.fixture(autouse=True)
def toy_checkout(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("PYTHONPATH", str(ROOT))
    monkeypatch.setenv("KVMHA_CACHE", str(tmp_path / "cache"))
    monkeypatch.setenv("PYTEST_DISABLE_PLUGIN_AUTOLOAD", "1")
    for name in ("PYTEST_XDIST_WORKER", "KVMHA_LAB"):
        monkeypatch.delenv(name, raising=False)


def case(name, body="pass"):
    return f"def test_{name}(story):\n    story.note('{name}'); {body}\n"


def check(*options, **files):
    """Return the exit status, the events, and the last lines."""
    Path("conftest.py").write_text(CONFTEST)
    Path("events").touch()
    for name, text in files.items():
        Path(f"test_{name}.py").write_text(HEAD + text)
    plugins = ["-ptests.pieces.plugin", "-ptests.support.failures"]
    argv = [*SUPERVISE, sys.executable, "-m", "pytest", *plugins, *options]
    done = subprocess.run(argv, stdout=subprocess.PIPE, text=True, check=False)
    print(done.stdout)
    last = done.stdout.partition("\n== Failed\n")[2]
    return done.returncode, Path("events").read_text().strip(), last


def test_the_tests_of_a_piece_share_one_lab():
    result = check(a=case("one"), b=case("two") + case("other"))
    assert result == (0, "up one two down up other down", "")


def test_a_piece_runs_only_its_tests_and_does_not_pass_with_a_skipped_one():
    result = check("--piece=hosts", b=case("two", "pytest.skip()") + case("other"))
    assert result == (1, "up two down", "")


def test_a_failure_and_a_broken_promise_are_named_last_and_renew_the_lab():
    fences = "story.incidents.resets.append('ha-host2')"
    prepared = "@pytest.fixture(scope='module', autouse=True)\ndef it(story): story.note('prep')\n"
    announced = "@pytest.mark.disrupts(hosts=1)\n" + case("three", fences)
    tests = prepared + case("one", "1 / 0") + case("two", fences) + announced + case("four")
    status, events, last = check(a=tests)
    assert (status, events) == (1, "up prep one down up prep two down up prep three four down")
    assert last.splitlines() == [
        "test_a.py::test_one",
        "    ZeroDivisionError: division by zero",
        "test_a.py::test_two",
        "    Failed: broken promises: hosts were reset: ha-host2; announced: 0",
    ]


@pytest.mark.parametrize(
    "files",
    [
        {"c": case("in_no_piece")},
        {"a": "del pytestmark\n" + case("unmarked")},
        {"a": "@pytest.mark.disrupts(host=1)\n" + case("misspelt")},
    ],
)
def test_a_mistake_in_a_lab_test_is_refused_before_its_lab_boots(files):
    assert check(**files)[:2] == (pytest.ExitCode.USAGE_ERROR, "")


def test_a_sequence_ends_at_its_failure():
    sequence = "pytestmark += [pytest.mark.sequence]\n" + case("one", "1 / 0") + case("two")
    assert check(a=sequence, b=case("three"))[1] == "up one down up three down"


def test_a_crashed_worker_and_a_file_that_does_not_load_are_named():
    crash = "import os\ndef test_crash(): os._exit(3)"
    _, _, last = check("-pxdist", "-n1", a=crash, b="import nothing_at_all")
    assert "test_a.py::test_crash\n" in last and "worker 'gw0' crashed" in last
    assert last.count("test_b.py\n") == 1 and "No module named 'nothing_at_all'" in last


def test_sigterm_allows_a_cleanup_and_an_installation_and_ends_every_daemon():
    script = """trap 'touch cleaned; exit' INT
    (setsid sh -c 'trap "" INT TERM; echo $$ >pid; mv pid daemon; exec sleep 600' &)
    KVMHA_UNINTERRUPTED=1 sh -c 'until [ -e daemon ]; do sleep .1; done; touch begun
        while kill -0 $(cat daemon); do sleep .1; done; touch installed' &
    wait"""
    with subprocess.Popen([*SUPERVISE, "bash", "-c", script]) as process:
        eventually(lambda: "" if Path("begun").exists() else "no daemon", timeout=120, interval=0.1)
        process.terminate()
    assert process.returncode == 143
    assert Path("cleaned").exists() and Path("installed").exists()
    with pytest.raises(ProcessLookupError):
        os.kill(int(Path("daemon").read_text()), 0)


def test_a_pass_replaces_its_line_and_a_failure_does_not(tmp_path, monkeypatch):
    def commit():
        author = ["-c", "user.name=test", "-c", "user.email=test@example.com"]
        subprocess.run(["git", "add", "."], check=True)
        subprocess.run(["git", *author, "commit", "-qm", "toy"], check=True)
        return subprocess.check_output(["git", "rev-parse", "HEAD"], text=True)[:8]

    def run(name, status=0):
        monkeypatch.setenv("STATUS", str(status))
        assert run_piece.main([name]) == status
        return {name: at for name, (at, _) in pieces_page.passes_in(table.read_text()).items()}

    table, python = Path(pieces_page.PATH), Path(".venv/bin/python")
    for path in (table, python):
        path.parent.mkdir(parents=True)
        path.touch(mode=0o755)
    python.write_text("#!/bin/sh\nexit $STATUS")
    pieces = [Piece(name, "toy", {}) for name in ("one", "two")]
    monkeypatch.setattr(catalog, "LONG", pieces)
    monkeypatch.setattr(catalog, "CORE", pieces[:1])
    monkeypatch.setattr(pieces_page, "CHECKOUT", tmp_path)
    subprocess.run(["git", "init", "-q"], check=True)
    first = commit()
    assert run("one") == {"one": first}
    assert "| two | toy | Debian 12 | never | - |" in table.read_text()
    assert run("two") == {"one": first, "two": first}
    second = commit()
    assert run("one", 1) == run("tow", 2) == {"one": first, "two": first}
    Path("new.py").touch()
    assert run("one") == {"one": f"{second}+", "two": first}

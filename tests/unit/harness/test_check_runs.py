"""The machinery of ``./check`` on toy tests: shared labs, last lines, signals, the table."""

from __future__ import annotations

import json
import os
import subprocess
import sys
from pathlib import Path
from types import SimpleNamespace

import pytest

from kvmha import __version__
from kvmha.core.wait import eventually
from scripts import pieces_page, run_piece
from tests.conftest import ROOT
from tests.pieces import catalog, record
from tests.pieces.piece import Part, Piece, Site

# Stand-ins for the lab and its watch. A test causes an incident by adding it to `story.incidents`.
CONFTEST = """
import contextlib, os, pathlib, types
from lab import control
from tests.cluster.promises import Incidents
from tests.pieces import catalog, piece, plugin, record

def note(word):
    open("events", "a").write(word + " ")

class Site:
    release, namespaces, installed = "trixie", False, ""
    def fits_kept_lab(self):
        return os.environ.get("KVMHA_LAB") != "foreign"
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
record.PATH, record.LONG_FOLDERS = pathlib.Path("passes.json").absolute(), ("test_",)
record.commit = lambda: "abc"
catalog.QUICK = piece.Piece("check", "", {"test_q.py": ()}, Site())
catalog.LONG = [
    piece.Piece("hosts", "", {"test_a.py": (), "test_b.py": ()}, Site()),
    piece.Piece("guests", "", {"test_b.py": ["other"]}, Site()),
    piece.Piece("vms", "", {"test_d.py": ()}, Site(),
                then=[piece.Part({"test_d.py": ["late"]}, Site())]),
    piece.Piece("slow", "", {"unit_": ()}),
    piece.Piece("tools", "", {"test_e.py": ()}),
]
catalog.ALL = [catalog.QUICK, *catalog.LONG]
"""
HEAD = "import pytest\npytestmark = [pytest.mark.lab]\n"
HOSTS = ("--piece=hosts", "--record=passes.json")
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
    Path("events").write_text("")
    for name, text in files.items():
        Path(f"test_{name}.py").write_text(HEAD + text)
    plugins = ["-ptests.pieces.plugin", "-ptests.support.failures"]
    argv = [*SUPERVISE, sys.executable, "-m", "pytest", *plugins, *options]
    done = subprocess.run(argv, stdout=subprocess.PIPE, text=True, check=False)
    print(done.stdout)
    last = done.stdout.partition("\n== Failed\n")[2]
    return done.returncode, Path("events").read_text().strip(), last


def passed(piece="hosts"):
    """Return the last word of each entry that has a pass."""
    entries = record.read(Path("passes.json")).get(piece, {})
    return sorted(entry.rpartition("_")[2] for entry, commit in entries.items() if commit)


def test_a_killed_piece_keeps_its_passes_and_is_continued():
    check(*HOSTS, a=case("one") + case("two", "__import__('os')._exit(9)"))
    assert passed() == ["one"]
    assert "| hosts |  | Debian 13 | 1 | 1 of 2 |" in Path("README.md").read_text()
    assert check(*HOSTS, a=case("one") + case("two"))[1] == "up two down"
    assert "| 1 | passed |" in Path("README.md").read_text()
    assert check(*HOSTS, "--again")[1] == "up one two down"


def test_a_failure_a_broken_promise_and_a_skip_are_no_pass():
    fences = case("two", "story.incidents.resets.append('ha-host2')")
    check(*HOSTS, a=case("one", "1 / 0") + fences + case("three", "pytest.skip()") + case("four"))
    assert passed() == ["four"]


def test_a_failure_erases_an_earlier_pass(monkeypatch):
    check(*HOSTS, a=case("one") + case("two"))
    assert f"| passed | {__version__} |" in Path("README.md").read_text()
    monkeypatch.setenv("KVMHA_LAB", "foreign")
    check(a=case("one", "1 / 0") + case("two"))
    assert passed() == ["one", "two"]
    monkeypatch.delenv("KVMHA_LAB")
    check(*HOSTS, "--again")
    assert passed() == ["two"] and "| 1 of 2 |" in Path("README.md").read_text()


def test_a_row_has_the_release_of_its_oldest_pass():
    assert pieces_page.oldest({"a": "1.10.0 abc", "b": "1.9.1 def+", "c": ""}) == "1.9.1"
    assert pieces_page.oldest({"c": ""}) == ""


def test_a_long_test_without_a_lab_has_no_pass_if_it_is_skipped():
    tests = "del pytestmark\ndef test_one(): pytest.skip()\ndef test_two(): 1\n"
    check("--piece=tools", "--record=passes.json", e=tests)
    assert passed("tools") == ["two"]


def test_a_sequence_is_repeated_from_its_start():
    start = "pytestmark += [pytest.mark.sequence]\n" + case("one")
    check(*HOSTS, a=start + case("two", "1 / 0"), b=case("three"))
    assert check(*HOSTS, a=start + case("two"))[1] == "up one two down"


def test_a_single_test_counts_but_not_that_of_the_quick_check():
    check("--piece=check", q=case("quick"))
    assert not Path("passes.json").exists()
    check("-k", "two", a=case("one") + case("two"))
    assert passed() == ["two"]


def test_a_kept_lab_of_another_site_does_not_count(monkeypatch):
    monkeypatch.setenv("KVMHA_LAB", "foreign")
    assert check(a=case("one"))[0] == 0
    assert check(*HOSTS)[:2] == (pytest.ExitCode.USAGE_ERROR, "")
    assert passed() == []


def test_each_part_has_its_lab_and_a_kept_lab_serves_one(monkeypatch):
    vms = ("--piece=vms", "--record=passes.json")
    monkeypatch.setenv("KVMHA_LAB", "dev")
    assert check(*vms, d=case("late") + case("early"))[1] == "up early down"
    assert passed("vms") == ["early"]
    monkeypatch.delenv("KVMHA_LAB")
    assert check(*vms, "--again")[1] == "up early down up late down"


def test_a_kept_lab_fits_the_site_that_built_it(tmp_path, monkeypatch):
    lab = SimpleNamespace(is_up=lambda: False, paths=SimpleNamespace(root=tmp_path))
    monkeypatch.setenv("KVMHA_LAB", "dev")
    monkeypatch.setattr("tests.pieces.piece.Lab", lambda _: lab)
    for step in ("_boot", "_prepare"):
        monkeypatch.setattr(Site, step, lambda *_, **__: None)
    with Site({"hour": 1}).opened("tests"):
        lab.is_up = lambda: True
    assert Site({"hour": 2}).fits_kept_lab() and not Site({"hour": 1}, nodes=2).fits_kept_lab()


def test_other_tests_count_by_file_also_side_by_side():
    Path("unit_good.py").write_text("import pytest\ndef test_a(): pytest.skip()\ndef test_b(): 1")
    Path("unit_bad.py").write_text("def test_a(): 1\ndef test_b(): 1 / 0\ndef test_c(): 1")
    slow = ("--piece=slow", "--record=passes.json", "-pxdist", "-n2", "-opython_files=unit_*")
    check(*slow)
    assert passed("slow") == ["good.py"]
    Path("unit_bad.py").write_text("import nothing_at_all")
    assert check(*slow)[0] != 0
    assert pieces_page.result(record.read(Path("passes.json"))["slow"]) == "1 of 2"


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


@pytest.mark.parametrize("chroot", ["", "trixie"])
def test_the_command_writes_the_table_and_names_the_commit(tmp_path, monkeypatch, chroot):
    def run(status, commit):
        monkeypatch.setenv("STATUS", str(status))
        monkeypatch.setenv("PASSES", json.dumps({"one": {"a": "1.0.0 abc", "b": commit}}))
        return run_piece.main(["one"]), record.PATH.with_name("README.md").read_text()

    monkeypatch.setattr(record, "PATH", tmp_path / "tests/pieces/passes.json")
    monkeypatch.setattr(catalog, "LONG", [Piece("one", "toy", {}, chroot=chroot)])
    record.PATH.parent.mkdir(parents=True)
    record.PATH.write_text("{}")
    for program in map(Path, (".venv/bin/python", "check")):
        program.parent.mkdir(parents=True, exist_ok=True)
        program.touch(mode=0o755)
        program.write_text('#!/bin/sh\necho "$PASSES" >"${3#--record=}"; exit $STATUS')
    author = "-c user.name=test -c user.email=test@example.com"
    subprocess.run(["sh", "-c", f"git init -q; git add .; git {author} commit -qm toy"], check=True)
    status, table = run(1, "")
    assert status == 1 and "| 1 of 2 |" in table
    assert run(5, "")[0] == 5
    status, table = run(5, "1.0.0 abc")
    assert status == 0 and "| passed |" in table
    assert run_piece.main(["tow"]) == 2
    clean = record.commit()
    Path("new.py").touch()
    assert record.commit() == f"{clean}+"


def test_merged_pieces_keep_their_passes_and_give_none_to_another(monkeypatch):
    one, two = (f"tests/long/test_{name}.py::test_it" for name in "ab")
    both = {"long/test_a.py": (), "long/test_b.py": ()}
    pieces = [Piece("merged", "", both), Piece("again", "", {"long/test_a.py": ()})]
    before = {"merged": {one: "1 abc"}, "gone": {two: "1 def"}, "again": {one: ""}}
    Path("passes.json").write_text(json.dumps(before))
    monkeypatch.setattr(record, "PATH", Path("passes.json").absolute())
    monkeypatch.setattr(catalog, "LONG", pieces)
    monkeypatch.setattr(run_piece, "long_tests", lambda: [one, two])
    run_piece.collect()
    after = record.read(record.PATH)
    assert (after["merged"], after["again"]) == ({one: "1 abc", two: "1 def"}, {one: ""})
    assert "gone" not in after


KERNELS = ["compiled", "packaged"]


@pytest.mark.parametrize(("again", "built"), [([], ["packaged"]), (["--again"], KERNELS)])
def test_only_the_labs_of_tests_that_will_run_are_built(monkeypatch, again, built):
    first, second = (Part({f"long/test_{it}.py": ()}, Site({}, kernel=it)) for it in KERNELS)
    passes = {"compiled": "1 abc", "packaged": ""}
    passes = {f"tests/long/test_{kernel}.py::test_it": it for kernel, it in passes.items()}
    Path("passes.json").write_text(json.dumps({"one": passes}))
    kernels = []
    monkeypatch.setattr(record, "PATH", Path("passes.json").absolute())
    monkeypatch.setattr(record, "commit", lambda: "abc")
    monkeypatch.setattr(catalog, "LONG", [Piece("one", "", *first, then=[second])])
    monkeypatch.setattr(run_piece.control, "names", list)
    monkeypatch.setattr(run_piece, "build", lambda *asked: kernels.append(asked[3]))
    monkeypatch.setattr(subprocess, "call", lambda _: 0)
    run_piece.main(["one", *again])
    assert kernels == built

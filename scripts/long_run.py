"""Run the tests that ./check leaves out, but for the files that have passed on this tree."""

from __future__ import annotations

import argparse
import fcntl
import json
import os
import signal
import subprocess
import sys
import tempfile
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path

from lab import cache, control
from lab.errors import LabError
from lab.model import paths_of
from scripts.long_digests import digests
from scripts.long_parts import PARTS, Part, Traits
from scripts.long_record import LIST_TO, RUN, Result, record_path, results

from kvmha.core import files  # isort: skip - importing lab has put it on the path

Plan = dict[Part, list[str]]  # the test files of each part

_PLUGIN = ("-p", "scripts.long_record")
_OWNER = "KVMHA_LONG_RECORD"  # a lab's daemon inherits it, and is recognised by it
# These would change which tests run, or where.
_NOT_INHERITED = ("PYTEST_ADDOPTS", "KVMHA_LAB", "KVMHA_LAB_RELEASE")


def plan_of(words: Sequence[str]) -> Plan:
    """Return the parts whose names begin with one of ``words``, with the files that are named."""
    paths = tuple(word for word in words if word.startswith("tests/")) or ("tests/",)
    names = tuple(word for word in words if not word.startswith("tests/")) or ("",)
    tests, plan = _collect(), {}
    for part in PARTS:
        own = sorted({test.file for test in tests if part.takes(test)})
        named = [file for file in own if file.startswith(paths)]
        if named and part.name.startswith(names):
            plan[part] = own if part.runs_whole else named
    found = [name for part, chosen in plan.items() for name in (part.name, *chosen)]
    for word in (*names, *paths):
        if not any(name.startswith(word) for name in found):
            parts = ", ".join(part.name for part in PARTS)
            raise LabError(f"no test matches '{' '.join(words)}'", f"parts: {parts}")
    return plan


def _collect() -> list[Traits]:
    with tempfile.TemporaryDirectory() as folder:
        listing = Path(folder, "tests.json")
        command = [sys.executable, "-m", "pytest", *_PLUGIN, "--collect-only", "-qqq", "tests"]
        environment = _environment({LIST_TO: str(listing)})
        done = subprocess.run(command, env=environment, capture_output=True, text=True, check=False)
        if done.returncode:
            raise LabError(f"pytest cannot load the tests:\n{done.stdout}{done.stderr}")
        return [Traits(*test) for test in json.loads(listing.read_bytes())]


def _environment(more: dict[str, str]) -> dict[str, str]:
    return {name: os.environ[name] for name in os.environ.keys() - _NOT_INHERITED} | more


def current(part: Part, test_files: Sequence[str]) -> list[Result]:
    """Return the newest result of each file on this tree; an empty one where there is none."""
    newest = {(each.file, each.digest): each for each in results() if each.part == part.name}
    return [
        newest.get((file, digest), Result(part.name, file, digest))
        for file, digest in digests(Path.cwd(), test_files).items()
    ]


def due(part: Part, known: list[Result]) -> list[Result]:
    """Return those of a part's results whose files have to run."""
    wanting = [each for each in known if each.verdict != "passed"]
    return known if wanting and part.runs_whole else wanting


def run(part: Part, test_files: Sequence[str]) -> None:
    """Run the files that have not passed. If pytest dies in one, go on with the next."""
    left = {each.file: each.digest for each in due(part, current(part, test_files))}
    while left:
        print(f"\n== {part.name}: {len(left)} of {len(test_files)} files to run", flush=True)
        before = len(results())
        _pytest(part, left)
        begun = {each.file for each in results()[before:] if each.part == part.name}
        if part.runs_whole or not begun & left.keys():
            return
        left = {file: digest for file, digest in left.items() if file not in begun}


def _pytest(part: Part, wanted: dict[str, str]) -> None:
    variables = {RUN: json.dumps({"part": part.name, "digests": wanted})}
    variables |= {"KVMHA_LAB_RELEASE": part.nodes, _OWNER: str(record_path())}
    # However this process ends, pytest gets one signal to clean up. A chroot only ends by a kill.
    ending = ["setpriv", "--pdeathsig", "KILL" if "--release" in part.command else "INT"]
    with _only_lab(part) as locks:
        subprocess.run(
            [*ending, *part.command, *_PLUGIN, "--durations=10", *wanted],
            env=_environment(variables),
            stdin=subprocess.DEVNULL,
            start_new_session=True,
            pass_fds=locks,
            check=False,
        )


@contextmanager
def _only_lab(part: Part) -> Iterator[list[int]]:
    """Wait until no other long run has a lab; yield the lock, which pytest holds too."""
    if not part.nodes:
        yield []
        return
    with files.opened(cache.cache_root() / "long-run.lock", "append") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if others := _stop_own_labs():
            raise LabError(
                f"lab '{others[0]}' is up, and {part.name} needs the machine for its own",
                f"python -m lab down --name {others[0]}",
            )
        yield [lock.fileno()]
        _stop_own_labs()


def _stop_own_labs() -> list[str]:
    """Stop the labs that a killed long run has left; return the names of all others that are up."""
    others = []
    for name in control.names():
        if pid := control.daemon_pid(paths_of(name)):
            if f"{_OWNER}={record_path()}\0".encode() in Path(f"/proc/{pid}/environ").read_bytes():
                control.stop(paths_of(name))
            else:
                others.append(name)
    return others


def table(rows: Sequence[Result]) -> Iterator[str]:
    """Yield a table in Markdown, and a line with its sums."""
    recorded = results()
    yield "| part | file | result | tests | minutes |"
    yield "| --- | --- | --- | --- | --: |"
    for row in rows:
        counts = ", ".join(f"{count} {name}" for name, count in sorted(row.outcomes.items()))
        verdict = row.verdict if row in recorded else "not run"
        yield f"| {row.part} | {row.file} | {verdict} | {counts} | {row.seconds / 60:.1f} |"
    passed = sum(row.verdict == "passed" for row in rows)
    minutes = sum(row.seconds for row in rows) / 60
    yield f"\n{passed} of {len(rows)} files have passed on this tree; {minutes:.0f} minutes so far"


def main() -> int:
    """Return 0 if all chosen files have passed."""
    parser = argparse.ArgumentParser(
        "./check --long",
        description=__doc__,
        epilog=f"Parts: {', '.join(part.name for part in PARTS)}. Record: {record_path()}",
    )
    parser.add_argument("--table", action="store_true", help="print the results, and run nothing")
    parser.add_argument(
        "words", nargs="*", metavar="PART|PATH", help="only these, such as debian-12 tests/cluster"
    )
    args = parser.parse_args()
    signal.signal(signal.SIGINT, signal.SIG_DFL)  # Python's handler would kill pytest
    files.make_folder(cache.cache_root())
    try:
        plan = plan_of(args.words)
        for part in () if args.table else plan:
            run(part, plan[part])
    except LabError as error:
        print(error, file=sys.stderr)
        return 2
    rows = [row for part, test_files in plan.items() for row in current(part, test_files)]
    print("", *table(rows), sep="\n")
    return 0 if all(row.verdict == "passed" for row in rows) else 1


if __name__ == "__main__":
    sys.exit(main())

"""The record of ``./check --long``, and the plugin with which pytest writes it."""

from __future__ import annotations

import json
import os
import time
from collections import Counter
from collections.abc import Generator
from contextlib import suppress
from dataclasses import asdict, dataclass, field
from pathlib import Path

import pytest

from kvmha.core import files
from lab import cache
from scripts.long_parts import PARTS, Traits

# Variables of the environment. A part's run gets JSON: its name, and the digests of its files.
RUN = "KVMHA_LONG_RUN"
LIST_TO = "KVMHA_LONG_LIST_TO"


@dataclass
class Result:
    """How a file's tests ended in one part. ``outcomes`` has a count for each of pytest's."""

    part: str
    file: str
    digest: str
    is_finished: bool = False
    seconds: float = 0
    outcomes: dict[str, int] = field(default_factory=dict)

    @property
    def verdict(self) -> str:
        """One word. A file has passed if a test passed, none failed, and all were run."""
        if "failed" in self.outcomes:
            return "failed"
        if not self.is_finished:
            return "unfinished"
        return "passed" if "passed" in self.outcomes else "skipped"


def record_path() -> Path:
    """Return the file of the record: one result in each line, the newest last."""
    return cache.cache_root() / "long-run.jsonl"


def results() -> list[Result]:
    """Return the record, without a line that a kill has cut short."""
    found = []
    for line in (files.read(record_path()) or "").splitlines():
        with suppress(json.JSONDecodeError):
            found.append(Result(**json.loads(line)))
    return found


def _append(result: Result) -> None:
    with files.opened(record_path(), "append") as record:
        record.write(f"\n{json.dumps(asdict(result))}".encode())


def _traits(item: pytest.Item) -> Traits:
    marks = [mark.name for mark in item.iter_markers()]
    return Traits(item.nodeid.partition("::")[0], marks, getattr(item, "fixturenames", []))


class Lister:
    """Writes the traits of all tests to a file, as JSON."""

    def __init__(self, path: str) -> None:
        self._path = path

    def pytest_collection_finish(self, session: pytest.Session) -> None:
        """Write the file."""
        files.write(self._path, json.dumps([_traits(item) for item in session.items]))


class Recorder:
    """Selects the tests of a part, and records each file when it begins and when it ends."""

    def __init__(self, part: str, digests: dict[str, str]) -> None:
        self._part = next(each for each in PARTS if each.name == part)
        self._results = {file: Result(part, file, digest) for file, digest in digests.items()}
        self._left: Counter[str] = Counter()
        self._began: dict[str, float] = {}

    @pytest.hookimpl(tryfirst=True)
    def pytest_collection_modifyitems(self, items: list[pytest.Item]) -> None:
        """Keep the part's tests. A file is unfinished if anything else deselects one of them."""
        items[:] = [item for item in items if self._part.takes(_traits(item))]
        self._left.update(_traits(item).file for item in items)

    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        """Count one phase of a test."""
        file = report.nodeid.partition("::")[0]
        if not self._left[file]:  # pytest-xdist repeats the reports in its controller
            return
        result = self._results[file]
        if report.when == "call" or not report.passed:
            result.outcomes[report.outcome] = result.outcomes.get(report.outcome, 0) + 1
        if report.when == "teardown":
            self._left[file] -= 1
            result.is_finished = not self._left[file]
            result.seconds = round(time.monotonic() - self._began[file], 1)
        if result.is_finished or report.failed:
            _append(result)

    @pytest.hookimpl(wrapper=True)
    def pytest_runtest_protocol(self, item: pytest.Item) -> Generator[None, object, object]:
        """Record that a file has begun."""
        file = _traits(item).file
        if file not in self._began:
            self._began[file] = time.monotonic()
            _append(self._results[file])
        return (yield)


class Teller:
    """Prints a failure at once: pytest does at its end, which may be hours away, or never come."""

    def __init__(self, config: pytest.Config) -> None:
        self._plugins = config.pluginmanager

    @pytest.hookimpl(trylast=True)
    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        """Print the traceback of a phase that failed. A worker of pytest-xdist has no terminal."""
        if report.failed and (terminal := self._plugins.get_plugin("terminalreporter")):
            terminal.write_line(f"{report.nodeid} failed:\n{report.longreprtext}")
            terminal.flush()


def pytest_configure(config: pytest.Config) -> None:
    """Add the plugin that the environment asks for."""
    if LIST_TO in os.environ:
        config.pluginmanager.register(Lister(os.environ[LIST_TO]))
    else:
        config.pluginmanager.register(Recorder(**json.loads(os.environ[RUN])))
        config.pluginmanager.register(Teller(config))

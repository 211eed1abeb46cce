"""The plugin that records each pass and failure at once, and leaves out the tests with a pass."""

from __future__ import annotations

import os
from collections import defaultdict
from pathlib import Path

import pytest

from kvmha import __version__
from scripts import pieces_page
from tests.pieces import catalog, record

_PHASES = {"setup", "call", "teardown"}


class Recorder:
    """With ``--record`` it records a whole piece, otherwise only tests in a lab.

    ``labs`` has the piece and the part of each test with a lab, by node ID.
    """

    def __init__(self, config, labs) -> None:
        self.config, self.labs = config, labs
        self.piece = config.getoption("piece") if config.getoption("record") else None
        self.path = Path(config.getoption("record") or record.PATH).absolute()
        self.commit = config.getoption("commit")
        self.waiting: dict[str, set[str]] = defaultdict(set)  # node IDs, by entry
        self.phases: dict[str, set[str]] = defaultdict(set)  # those that passed, by node ID
        self.failed: set[str] = set()

    @pytest.hookimpl(trylast=True)  # after -k and -m
    def pytest_collection_modifyitems(self, session, items):
        if not self.piece:
            return
        if session.testsfailed:  # a file did not load, so the list would be incomplete
            items.clear()
            return
        with record.edited(self.path) as passes:
            record.set_entries(passes, self.piece, (record.entry_of(it.nodeid) for it in items))
        if not self.config.getoption("again"):
            items[:] = _without_passes(items, passes[self.piece])
        if os.environ.get("KVMHA_LAB") and self.labs and items:
            items[:] = self._for_kept_lab(items)

    def _for_kept_lab(self, items):
        """A kept lab is never built again, so it serves one part."""
        parts = {it.nodeid: self.labs[it.nodeid][1] for it in items if it.nodeid in self.labs}
        fitting = [part for part in parts.values() if part.site.fits_kept_lab()]
        if parts and not fitting:
            name = os.environ["KVMHA_LAB"]
            raise pytest.UsageError(
                f"lab '{name}' was not built for the tests that {self.piece} has left"
                f" (hint: python3 -m lab down --name {name})"
            )
        return [it for it in items if it.nodeid not in parts or parts[it.nodeid] == fitting[0]]

    def pytest_collection_finish(self, session):
        self.pytest_xdist_node_collection_finished([item.nodeid for item in session.items])

    @pytest.hookimpl(optionalhook=True)
    def pytest_xdist_node_collection_finished(self, ids):
        for test in ids:
            if test not in self.phases:
                self.waiting[record.entry_of(test)].add(test)

    def pytest_runtest_logreport(self, report):
        test, entry = report.nodeid, record.entry_of(report.nodeid)
        if hasattr(self.config, "workerinput"):  # the report reaches the controller, too
            return
        # A file may have cases for other releases of a program. A test by itself has to run.
        if report.failed or (report.skipped and entry == test):
            self.failed.add(entry)
        if report.failed:
            self._record(test, entry, has_passed=False)
        self.phases[test] |= {report.when, "call"} if report.skipped else {report.when}
        if self.phases[test] == _PHASES:
            self.waiting[entry].discard(test)
            if not self.waiting[entry] and entry not in self.failed:
                self._record(test, entry, has_passed=True)

    def _record(self, test, entry, *, has_passed):
        name = self.piece
        if test in self.labs:
            piece, part = self.labs[test]
            is_reduced = "KVMHA_VMS" in os.environ and part.site.namespaces
            if piece is catalog.QUICK or is_reduced or not part.site.fits_kept_lab():
                return
            name = piece.name
        if name:
            self.commit = self.commit or record.commit()
            result = f"{__version__} {self.commit}" if has_passed else record.NO_PASS
            with record.edited(self.path) as passes:
                passes.setdefault(name, {})[entry] = result
            if self.path == record.PATH:
                pieces_page.write()


def _without_passes(items, passes):
    """Return the tests without a pass. A sequence that has one of them runs from its start."""
    left = {item for item in items if not passes[record.entry_of(item.nodeid)]}
    sequences = {item.path for item in left if item.get_closest_marker("sequence")}
    return [item for item in items if item in left or item.path in sequences]

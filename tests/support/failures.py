"""A plugin that notes each failed test with its error, for the last lines of ``./check``."""

from __future__ import annotations

import os
import re
import textwrap
from pathlib import Path

from scripts.supervise import FAILURES


def pytest_runtest_logreport(report):
    # A worker's reports reach its controller, too.
    if report.failed and FAILURES in os.environ and "PYTEST_XDIST_WORKER" not in os.environ:
        crash = getattr(report.longrepr, "reprcrash", None)
        text = crash.message if crash else report.longreprtext
        # Without a crash, as when a file does not load, pytest marks the error's lines with an E.
        lines = re.findall(r"^E   (.*)", text, re.M) or re.findall(r".*[A-Za-z0-9].*", text)
        if len(lines) > 5:
            lines = [*lines[:2], "...", *lines[-2:]]
        error = textwrap.indent("\n".join(line[:300] for line in lines), "    ")
        with Path(os.environ[FAILURES]).open("a", encoding="utf-8", errors="replace") as failures:
            failures.write(f"{report.nodeid}\n{error}\n")


pytest_collectreport = pytest_runtest_logreport

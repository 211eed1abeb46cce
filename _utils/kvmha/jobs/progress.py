"""What a long operation is at: lines, and on a terminal a line below them that lives.

A line that begins without blanks begins a stage; those with blanks are of the stage before. The
lines are the same everywhere, byte for byte; what lives is never in a log.
"""

from __future__ import annotations

import contextlib
import sys
import threading
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from importlib import import_module
from typing import Any, TextIO

from kvmha.core import printable
from kvmha.core.salt_commands import as_typed

_displays: list[_Display] = []  # those that are shown now, one within another
SILENCE = 25.0  # seconds without a line, after which a command says what it waits for


@dataclass
class _Command:
    """The running command's ``stage``, last ``line`` and ``waits``. Times are monotonic."""

    began: float = 0.0
    printed: float = 0.0
    line: str = ""
    stage: str = ""
    waits: list[Callable[[], str] | None] = field(default_factory=list)


_now = _Command()


def say(text: str, seconds: float) -> None:
    """Tell ``text``, ``seconds`` after the operation began, on standard error.

    Goes through the display that is shown, if there is one.
    """
    _now.began, _now.line = time.monotonic() - seconds, text
    if not text.startswith(" "):
        _now.stage = text
    _print(text, seconds)


def begin_stage(text: str) -> None:
    """Begin a stage that gets no line, unless it lasts long enough for ``reminders``."""
    _now.stage = _now.line = text


def _print(text: str, seconds: float) -> None:
    _now.printed, text = time.monotonic(), as_typed(text)
    line = printable.indented(f"[{seconds:6.1f} s] {text}", 11)
    if _displays:
        _displays[-1].print_line(line, text)
        return
    sys.stderr.write(f"{line}\n")
    sys.stderr.flush()


@contextlib.contextmanager
def awaiting(reason: Callable[[], str] | None) -> Iterator[None]:
    """Name the ``reason`` of a wait for ``reminders``; None for a wait that the user asked for."""
    _now.waits.append(reason)
    try:
        yield
    finally:
        _now.waits.remove(reason)


@contextlib.contextmanager
def reminders(*, is_quiet: bool) -> Iterator[None]:
    """Print what is being done and waited for, whenever nothing else is printed."""
    ended = threading.Event()
    _now.began = _now.printed = time.monotonic()
    _now.stage, _now.line = "", "preparing the command"

    def remind() -> None:
        while not is_quiet and not ended.wait(_now.printed + SILENCE - time.monotonic()):
            now, waits = time.monotonic(), tuple(_now.waits)
            if None in waits:
                _now.printed = now
            elif now >= _now.printed + SILENCE:
                text = _reminder([text for reason in waits if reason and (text := reason())])
                _print(f"  {printable.short(printable.line(text), 300)}", now - _now.began)

    thread = threading.Thread(target=remind, daemon=True)
    thread.start()
    try:
        yield
    finally:
        ended.set()
        thread.join()


def _reminder(reasons: list[str]) -> str:
    if not reasons:
        return f"still at: {_now.line.strip()}"
    others = (reason for reason in reasons if not _now.stage.startswith(reason))
    return "; ".join([f"still at: {_now.stage}", *others] if _now.stage else reasons)


def note(text: str) -> None:
    """Show ``text`` beside the stage until the next line comes; nothing without a display.

    For what changes too often for a log: percents of a copy, what a node is at.
    """
    if _displays:
        _displays[-1].show_detail(text)


@contextlib.contextmanager
def shown(stream: TextIO | None = None) -> Iterator[bool]:
    """Keep a living line on ``stream``, standard error, if it is a terminal and rich is there.

    Yields whether there is one. Without it nothing is missing but that line.
    """
    out = sys.stderr if stream is None else stream
    display = _display(out)
    if display is None:
        yield False
        return
    with display.live:
        _displays.append(display)
        try:
            yield True
        finally:
            _displays.remove(display)


class _Display:
    """rich's progress with one task: the stage, how long it lasts, and what it is at."""

    def __init__(self, rich: Any, out: TextIO) -> None:
        columns = (
            rich.SpinnerColumn(),
            rich.TextColumn("{task.description}", markup=False),
            rich.TimeElapsedColumn(),
            rich.TextColumn("{task.fields[at]}", markup=False, style="dim"),
        )
        self._console = import_module("rich.console").Console(file=out)
        self.live = rich.Progress(
            *columns,
            console=self._console,
            transient=True,
            refresh_per_second=2,
            redirect_stdout=sys.stdout.isatty(),  # a result that goes elsewhere goes there
        )
        self._task = self.live.add_task("", total=None, at="")

    def print_line(self, line: str, text: str) -> None:
        """Print ``line`` above, and show what ``text`` says is going on."""
        self._console.print(line, markup=False, highlight=False, soft_wrap=True)
        if text.startswith(" "):
            self.show_detail(text)
        else:
            self.live.reset(self._task, description=text.partition(":")[0], at="")

    def show_detail(self, text: str) -> None:
        """Show ``text`` beside the stage."""
        self.live.update(self._task, at=" ".join(text.split()))


def _display(out: TextIO) -> _Display | None:
    if not out.isatty():
        return None
    try:
        return _Display(import_module("rich.progress"), out)
    except ImportError:
        return None

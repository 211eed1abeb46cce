"""``--json-lines``: a verb as on a terminal, for a program that may leave at any time."""

from __future__ import annotations

import io
import json
import os
import sys
import threading
from collections.abc import Callable
from contextlib import redirect_stderr, redirect_stdout, suppress
from dataclasses import dataclass

from kvmha.core import printable
from kvmha.core.errors import KvmhaError
from kvmha.core.salt_commands import as_typed
from kvmha.jobs import attendant
from kvmha.operations.cli import shared_overview

_writing = threading.Lock()


def run(command: Callable[[], object], *, confirms: bool) -> int:
    """Run ``command`` in a session of its own, which outlives this process; return its status."""
    if child := os.fork():
        status = os.waitstatus_to_exitcode(os.waitpid(child, 0)[1])
        if status < 0:
            hint = "see kvmha history, and repeat the command to do what is left"
            _send(result=str(KvmhaError(f"killed by signal {-status}", hint=hint)), status=1)
        return 1 if status < 0 else status
    os.setsid()
    output, status = io.StringIO(), 0
    user = _Program(None if confirms else lambda _: sys.stdin.readline(), confirms)
    try:
        with attendant.present(user), redirect_stdout(output), redirect_stderr(_Progress()):
            command()
    except SystemExit as end:
        status = end.code if isinstance(end.code, int) else int(end.code is not None)
    except KvmhaError as error:
        output.write(str(error))
        status = 1
    if user.has_seen_plan:
        shared_overview.mark_outdated()
    _send(result=output.getvalue().strip(), status=status)
    return status


@dataclass
class _Program(attendant.Attendant):
    """Gets the plan of every job, and each question as data."""

    has_seen_plan: bool = False

    def show(self, preview: Callable[[], str]) -> None:
        """Send the ``preview``, unless the user has agreed to it."""
        self.has_seen_plan = True
        if self.agreed is None:
            _send(preview=printable.text(as_typed(preview())))

    def reply(self, preview: str, must_type: str) -> str:
        """Send ``preview`` and the question, and wait for a line."""
        self.show(lambda: preview)
        _send(question={"must_type": must_type})
        return self.answer("") if self.answer else ""


class _Progress(io.TextIOBase):
    """Sends each line of standard error."""

    def __init__(self) -> None:
        self._rest = ""

    def write(self, text: str) -> int:
        """Send the whole lines of ``text``, and keep the rest."""
        *lines, self._rest = (self._rest + text).split("\n")
        for line in lines:
            _send(progress=line)
        return len(text)


def _send(**event: object) -> None:
    """Write one line. The work goes on if its reader has left."""
    with _writing, suppress(OSError), os.fdopen(1, "w", closefd=False) as stream:
        stream.write(f"{json.dumps(event)}\n")

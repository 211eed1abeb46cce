"""Running the parsers on damaged samples: each gives a result or a KvmhaError, and ends."""

from __future__ import annotations

import hashlib
import signal
import time
from collections import Counter
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from pathlib import Path
from random import Random

from kvmha.core.errors import KvmhaError
from tests.fuzz.mutations import mutate, shrink
from tests.fuzz.report import crash, wrong_with
from tests.fuzz.target import Target

_HANG_SECONDS = 5.0  # of CPU time, so a busy machine makes no finding
_SHRINK_SECONDS = 5.0
_TURN_SECONDS = 0.2


class _Hang(BaseException):
    """No Exception: a parser must not catch it."""


@contextmanager
def _watchdog() -> Iterator[None]:
    def interrupt(*_):
        raise _Hang

    before = signal.signal(signal.SIGPROF, interrupt)
    signal.setitimer(signal.ITIMER_PROF, _HANG_SECONDS)
    try:
        yield
    finally:
        signal.setitimer(signal.ITIMER_PROF, 0)
        signal.signal(signal.SIGPROF, before)


def attempt(target: Target, data: bytes) -> tuple[str, str]:
    """Return ``accepted``, ``refused`` or ``crashed``, and the bug that ``data`` shows, if any."""
    try:
        with _watchdog():
            target.read(data)
    except KvmhaError as error:
        return "refused", wrong_with(error)
    except _Hang:
        return "crashed", "does not end"
    except Exception as error:
        return "crashed", crash(error)
    return "accepted", ""


def inputs(target: Target, seed: int) -> Iterator[bytes]:
    """Yield damaged samples without end, the same for each ``seed``."""
    random, samples = Random(f"{target.name} {seed}"), target.samples()
    while True:
        yield mutate(samples, random)


@dataclass
class Campaign:
    """Counts outcomes by parser, and saves one small input for each bug below ``folder``."""

    folder: Path
    outcomes: dict[str, Counter[str]] = field(default_factory=dict)
    findings: dict[tuple[str, str], Path] = field(default_factory=dict)

    def run(self, targets: Iterable[Target], seed: int, seconds: float) -> None:
        """Give all ``targets`` the same CPU time, by turns, until ``seconds`` are used."""
        streams = {target: inputs(target, seed) for target in targets}
        used = dict.fromkeys(streams, 0.0)
        while sum(used.values()) < seconds:
            target, began = min(used, key=used.get), time.process_time()
            while time.process_time() < began + _TURN_SECONDS:
                self.feed(target, next(streams[target]))
            used[target] += time.process_time() - began

    def feed(self, target: Target, data: bytes) -> None:
        """Try one input; shrink and save it if it shows a new bug."""
        outcome, bug = attempt(target, data)
        self.outcomes.setdefault(target.name, Counter())[outcome] += 1
        if not bug or (target.name, bug) in self.findings:
            return
        path = self.folder / target.name / f"finding-{hashlib.sha256(data).hexdigest()[:8]}"
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(data)  # in case the run is interrupted
        self.findings[target.name, bug] = path
        end = time.process_time() + _SHRINK_SECONDS
        path.write_bytes(
            shrink(data, lambda less: time.process_time() < end and attempt(target, less)[1] == bug)
        )

    def text(self) -> str:
        """Return a line for each parser, and one for each finding."""
        lines = [
            f"{name:18} {counts.total():9} inputs, {counts['refused']:8} refused"
            for name, counts in self.outcomes.items()
        ]
        total = sum(counts.total() for counts in self.outcomes.values())
        lines.append(f"{total} inputs, {len(self.findings)} distinct findings")
        lines += [f"  {path}: {bug}" for (_, bug), path in sorted(self.findings.items())]
        return "\n".join(lines)

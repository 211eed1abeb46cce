"""The history on this machine's disk: its own log, and a copy of each other machine's.

A line of a log is a number and an entry as JSON. The numbers rise, and are at least the
microseconds since 1970, so the last one says how complete a copy is.
"""

from __future__ import annotations

import fcntl
import os
import re
import secrets
import time
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import contextmanager, suppress
from dataclasses import replace
from itertools import chain
from pathlib import Path

from kvmha.core import files, records
from kvmha.core.errors import KvmhaError
from kvmha.core.immutable import immutable
from kvmha.stack.history.entry import BEGUN, COMMAND, KILLED, Entry, merged, worth_keeping

ROOT = Path("/")
FOLDER = "/var/lib/kvmha/history"
_SPARE = "/run/kvmha/history"
SIZE, _SPARE_SIZE, _TAIL = 32 << 20, 1 << 20, 64 << 10  # bytes
_LINE = re.compile(r"\d{16} \{[ -~]*\"version\": \d+\}")
_ORIGIN = re.compile(r"[0-9a-f]{8}")


@immutable
class Batch:
    """The ``lines`` of the log ``origin`` that follow the number ``after``."""

    origin: str = ""
    after: int = 0
    lines: tuple[str, ...] = ()

    @property
    def last(self) -> int:
        """The number at which it ends."""
        return _number(self.lines[-1]) if self.lines else self.after


@immutable
class Store:
    """The logs in ``folder``. While that cannot be written, new entries go to ``spare``."""

    folder: Path
    spare: Path | None = None

    @classmethod
    def of_host(cls, root: Path = ROOT) -> Store:
        """Return the store of a cluster node."""
        return cls(files.below(root, FOLDER), files.below(root, _SPARE))

    @classmethod
    def of_master(cls, cache: str, cluster: str = "") -> Store:
        """Return the master's store for ``cluster``, or for the commands that found no cluster."""
        return cls(Path(cache, "kvmha", "history", cluster or ".none"))

    def create(self) -> None:
        """Make the folder. On a node, commands and tasks are recorded once it exists."""
        if self.spare:  # other users read in a node's /var/lib/kvmha and /run/kvmha
            for folder in (self.spare, self.folder):
                files.make_folder(folder.parent)
        files.make_folder(self.folder, mode=0o700)

    def add(self, *entries: Entry) -> None:
        """Append ``entries`` to this machine's log, so that they survive a power cut."""
        try:
            with self._locked():
                self._add(entries)
        except OSError as error:
            if not self.spare or Store(self.spare).size() > _SPARE_SIZE:
                error.filename = error.filename or str(self.folder / "*.log")  # none after a write
                raise
            Store(self.spare).add(*entries)

    def entries(self, since: float = 0.0) -> Iterator[Entry]:
        """Yield at least the entries ``since`` a time, unordered. Damaged lines are skipped."""
        return chain.from_iterable(self.by_log(since))

    def by_log(self, since: float = 0.0, words: Sequence[str] = ()) -> Iterator[list[Entry]]:
        """Yield the ``entries`` of each log in the order of its lines, and then the ``killed``.

        Parsing is slow. So with ``words``, a line is skipped unless it has one of them or a VM's
        former name, or is a command.
        """
        logs = [
            [line for line in _lines(path) if _number(line) >= since * 1e6]
            for path in self._logs().values()
        ]
        wanted = _finder(words, chain(*logs)) if words else None
        for lines in logs:
            yield list(filter(None, map(_entry, filter(wanted, lines))))
        yield list(self.killed())

    def killed(self) -> Iterator[Entry]:
        """Yield an end for each command and task whose process is gone without having added one."""
        for path in self.folder.glob("[!.]*.begun"):
            _, pid, birth = f"{path.stem}..".split(".")[:3]
            if _birth(pid) != birth and (entry := _entry(f"0 {files.read(path)}")):
                yield replace(entry, outcome=KILLED)

    def positions(self) -> dict[str, int]:
        """Return the last number of each log."""
        return {origin: _last(path) for origin, path in self._logs().items()}

    def following(self, origin: str, after: int, most: int) -> Batch:
        """Return the first ``most`` lines of the log ``origin`` past the number ``after``."""
        path = self._logs()[origin]
        first = next(_lines(path, _TAIL), "")
        lines = _lines(path, _TAIL if first and _number(first) <= after else 0)
        return Batch(origin, after, tuple(it for it in lines if _number(it) > after)[:most])

    def latest(self, most: int) -> Batch:
        """Return at ``most`` so many lines from the end of this machine's log."""
        path = self._own_log()
        lines = list(_lines(path, _TAIL))[-most - 1 :]
        if len(lines) <= most and path.stat().st_size <= _TAIL:
            return Batch(path.stem, 0, tuple(lines))
        return Batch(path.stem, _number(lines[0]), tuple(lines[1:]))

    def take(self, batch: Batch) -> bool:
        """Add the new lines of ``batch`` to our copy; return False if that would leave a gap."""
        if not _ORIGIN.fullmatch(batch.origin):
            return False
        with self._locked():
            path = self._logs().get(batch.origin, self.folder / f"{batch.origin}.log")
            if (last := _last(path)) < batch.after:
                return False
            if new := {it for it in batch.lines if _LINE.fullmatch(it) and _number(it) > last}:
                _append(path, sorted(new))
        return True

    def size(self) -> int:
        """Return the bytes in all logs."""
        return sum(path.stat().st_size for path in self._logs().values())

    def trim(self, size: int = SIZE) -> None:
        """If the logs exceed ``size``, cut them to three quarters. Each keeps its last line."""
        if self.size() <= size:
            return
        ends = {path: _last(path) for path in self._logs().values()}
        read = [(it, line) for path in ends for line in _lines(path) if (it := _entry(line))]
        lines = {(it.id, it.outcome): line for it, line in read}
        sizes = [(it, len(lines[it.id, it.outcome]) + 1) for it in merged(it for it, _ in read)]
        kept = {lines[it.id, it.outcome] for it in worth_keeping(sizes, size * 3 // 4, time.time())}
        for path, end in ends.items():
            with self._locked():
                left = (f"{it}\n" for it in _lines(path) if it in kept or _number(it) >= end)
                files.write(path, "".join(left), mode=0o600)

    def remove(self) -> None:
        """Delete all logs."""
        for folder in filter(None, (self.folder, self.spare)):
            files.remove_folder(folder)

    def _add(self, entries: tuple[Entry, ...]) -> None:
        path = self._own_log()
        first = max(_last(path) + 1, time.time_ns() // 1000)
        texts = [records.text_of(it, indent=None).strip() for it in entries]
        _append(path, (f"{number:016} {text}" for number, text in enumerate(texts, first)))
        for entry, text in zip(entries, texts, strict=True):
            if entry.outcome == BEGUN:
                name = f"{entry.id}.{os.getpid()}.{_birth(str(os.getpid()))}.begun"
                files.write(self.folder / name, text, mode=0o600)
            elif entry.outcome:
                for mark in self.folder.glob(f"{entry.id}.*.begun"):
                    files.remove(mark)

    def _own_log(self) -> Path:
        """A reinstalled host begins a log with a new name, and gets its old one as a copy."""
        origin = files.read(self.folder / "origin") or ""
        if not _ORIGIN.fullmatch(origin) or not (self.folder / f"{origin}.log").exists():
            origin = secrets.token_hex(4)
            files.write(self.folder / "origin", origin, mode=0o600)
        return self.folder / f"{origin}.log"

    def _logs(self) -> dict[str, Path]:
        paths = (path for it in (self.folder, self.spare) if it for path in it.glob("*.log"))
        return {path.stem: path for path in paths if _ORIGIN.fullmatch(path.stem)}

    @contextmanager
    def _locked(self) -> Iterator[None]:
        self.create()
        with files.opened(self.folder / "lock", "append") as stream:
            fcntl.flock(stream, fcntl.LOCK_EX)
            try:
                yield
            finally:
                fcntl.flock(stream, fcntl.LOCK_UN)  # also for a fork that has the file open


def _append(path: Path, lines: Iterable[str]) -> None:
    """A power cut or a full disk may have left half a line, which must not swallow the next."""
    with files.opened(path, "append") as stream, files.reading(path) as old:
        old.seek(max(old.seek(0, os.SEEK_END) - 1, 0))
        start = "" if old.read() in (b"", b"\n") else "\n"
        stream.write((start + "".join(f"{line}\n" for line in lines)).encode())
        stream.flush()
        os.fsync(stream.fileno())


def _lines(path: Path, tail: int = 0) -> Iterator[str]:
    """Yield the complete lines of a log, or of its last ``tail`` bytes."""
    with suppress(FileNotFoundError), files.reading(path) as stream:
        if tail and (start := os.fstat(stream.fileno()).st_size - tail) > 0:
            stream.seek(start)
            stream.readline()
        yield from filter(_LINE.fullmatch, (it.decode(errors="replace").strip() for it in stream))


def _finder(words: Iterable[str], lines: Iterable[str]) -> Callable[[str], object]:
    renamed = filter(None, map(_entry, (line for line in lines if '"former_names": {"' in line)))
    former = {name for it in renamed for name in chain(*it.former_names.values())}
    return re.compile("|".join(map(re.escape, {*words, *former, f'"kind": "{COMMAND}"'}))).search


def _last(path: Path) -> int:
    numbers = [*map(_number, _lines(path, _TAIL))] or map(_number, _lines(path))
    return max(numbers, default=0)


def _number(line: str) -> int:
    return int(line[:16])


def _entry(line: str) -> Entry | None:
    try:
        return records.parse(Entry, line.partition(" ")[2], "the history")
    except KvmhaError:
        return None


def _birth(pid: str) -> str:
    """Return the boot and the start time of a living process: see proc_pid_stat(5)."""
    try:
        state, *fields = Path("/proc", pid, "stat").read_bytes().rpartition(b")")[2].split()
    except OSError:
        return ""
    boot = files.read("/proc/sys/kernel/random/boot_id") or ""
    return "" if state == b"Z" else f"{boot[:8]}-{int(fields[18])}"

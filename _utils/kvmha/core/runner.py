"""Running programs: argument lists, expected exit codes, and errors with the program's output."""

from __future__ import annotations

import logging
import os
import selectors
import shlex
import subprocess
import time
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Any

from kvmha.core.cost import program_started
from kvmha.core.errors import CommandFailed
from kvmha.core.immutable import immutable

log = logging.getLogger(__name__)

_NO_PROGRAM = 127
_DYING_SECONDS = 1.0
_IDLE_RATE = 4096  # bytes a second: the timers of an idle program read and write less
_SAMPLES = 10  # measurements of a program's I/O within one idle timeout
_PROC = Path("/proc")
_SBIN = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
# SUSE's venv-salt-minion sets these for its own Python. A program of the host, such as a fence
# agent, fails at once with them (https://github.com/openSUSE/salt/pull/379).
_SALT_VARIABLES = frozenset({"LD_LIBRARY_PATH", "PYTHONHOME"})


@immutable
class Result:
    """How a program ended: exit code, its output as text, and the seconds it took."""

    argv: tuple[str, ...]
    returncode: int
    stdout: str
    stderr: str
    seconds: float

    @property
    def output(self) -> str:
        """Standard output and error in one text, for messages."""
        return "\n".join(part.strip() for part in (self.stdout, self.stderr) if part.strip())


class Program:
    """A program that runs beside this process; see ``Runner.start``."""

    def __init__(self, argv: Sequence[str], process: subprocess.Popen[bytes]) -> None:
        self._argv, self._process, self._began = tuple(argv), process, time.monotonic()
        self._result: Result | None = None

    def end(self, timeout: float) -> Result:
        """Wait up to ``timeout`` seconds for the program's end, and then kill it."""
        if not self._result:
            try:
                errors = self._process.communicate(timeout=timeout)[1]
            except subprocess.TimeoutExpired as error:
                errors = error.stderr or b""
            finally:
                _kill(self._process)
            code, seconds = self._process.returncode, time.monotonic() - self._began
            self._result = Result(self._argv, code, "", errors.decode(errors="replace"), seconds)
        return self._result


class Runner:
    """Runs external programs; ``started`` counts them."""

    cache_key = "runner"  # all runners get the same output: see ``memo.cached_query``

    def __init__(self) -> None:
        self.started = 0

    def run(
        self,
        argv: Sequence[str],
        *,
        ok: Sequence[int] | None = (0,),
        stdin: str | None = None,
        timeout: float = 60.0,
        env: Mapping[str, str] | None = None,
        descriptors: Sequence[int] = (),
        prepare: Callable[[], None] | None = None,
        hint: str = "",
    ) -> Result:
        """Run ``argv`` in the C locale and return its Result.

        ``ok`` lists the accepted exit codes; None accepts any. Pass secrets in ``stdin``, never in
        ``argv``. ``timeout`` is in seconds. ``descriptors`` lists the file descriptors that the
        program inherits. ``prepare`` runs in the child between fork and exec. It must not take a
        lock: a lock that another thread held at the fork is never released in the child.

        Raises CommandFailed, with ``hint``, for an exit code that is not accepted, a timeout, or a
        missing program (exit code 127).
        """
        self.started += 1
        program_started()
        began = time.monotonic()
        environment = {**_host_environment(), **(env or {})}
        try:
            process = subprocess.Popen(
                list(argv),
                stdin=subprocess.DEVNULL if stdin is None else subprocess.PIPE,
                stdout=subprocess.PIPE,
                stderr=subprocess.PIPE,
                text=True,
                errors="replace",
                env=environment,
                pass_fds=descriptors,
                preexec_fn=prepare,  # noqa: PLW1509 - it takes no lock
            )
        except FileNotFoundError:
            raise CommandFailed(
                argv, _NO_PROGRAM, "no such program", hint=hint or f"install {argv[0]}"
            ) from None
        try:
            stdout, stderr = process.communicate(stdin, timeout)
        except subprocess.TimeoutExpired:
            raise _timeout_error(process, argv, timeout, hint) from None
        finally:
            _kill(process)
        seconds = time.monotonic() - began
        log.debug("%s -> %d in %.3f s", shlex.join(argv), process.returncode, seconds)
        result = Result(tuple(argv), process.returncode, stdout, stderr, seconds)
        if ok is not None and process.returncode not in ok:
            raise CommandFailed(argv, process.returncode, result.output, hint=hint)
        return result

    def attempt(
        self,
        argv: Sequence[str],
        *,
        ok: Sequence[int] | None = None,
        timeout: float = 60.0,
        env: Mapping[str, str] | None = None,
    ) -> Result | None:
        """Run ``argv``, by default accepting any exit code; None if the program is missing."""
        try:
            return self.run(argv, ok=ok, timeout=timeout, env=env)
        except CommandFailed as error:
            if error.returncode == _NO_PROGRAM:
                return None
            raise

    def start(self, argv: Sequence[str], descriptor: int, *, hint: str = "") -> Program:
        """Start ``argv`` with ``descriptor`` as its stdin and stdout; the caller must ``end`` it.

        The program has no terminal, and gets none of the terminal's signals.
        """
        self.started += 1
        program_started()
        log.debug("%s", shlex.join(argv))
        try:
            process = subprocess.Popen(
                list(argv),
                stdin=descriptor,
                stdout=descriptor,
                stderr=subprocess.PIPE,
                env=_host_environment(),
                start_new_session=True,
            )
        except FileNotFoundError:
            raise CommandFailed(argv[:1], _NO_PROGRAM, "no such program", hint=hint) from None
        return Program(argv, process)

    def follow(
        self,
        argv: Sequence[str],
        on_output: Callable[[str], None],
        *,
        timeout: float,
        memory: int = 0,
        descriptors: Sequence[int] = (),
        prepare: Callable[[], None] | None = None,
        hint: str = "",
    ) -> None:
        """Run ``argv`` and pass its output to ``on_output`` as it arrives.

        ``on_output`` gets an empty string for each silent second, and may raise to end the program.
        ``timeout`` is an idle timeout: it expires when the program has printed nothing, and neither
        it nor its children have done I/O, for that long. ``memory`` limits its address space, in
        bytes; 0 is no limit. For the other arguments, see ``run``.

        The program is killed when this process ends, so that it cannot still be writing when the
        next run starts over.
        """
        self.started += 1
        program_started()
        limit = ["prlimit", f"--as={memory}"] if memory else []
        bound = ["setpriv", "--pdeathsig", "KILL", *limit, *argv]
        log.debug("%s", shlex.join(argv))
        try:
            process = subprocess.Popen(
                bound,
                stdin=subprocess.DEVNULL,
                stdout=subprocess.PIPE,
                stderr=subprocess.PIPE,  # SELinux denies a confined program our files
                env=_host_environment(),
                pass_fds=descriptors,
                preexec_fn=prepare,  # noqa: PLW1509 - it takes no lock
            )
        except FileNotFoundError:
            raise CommandFailed(bound, _NO_PROGRAM, "no such program", hint="util-linux") from None
        try:
            output = _read(process, on_output, timeout)
        except subprocess.TimeoutExpired:
            raise _timeout_error(process, argv, timeout, hint) from None
        finally:
            _kill(process)
        if process.returncode:
            raise CommandFailed(argv, process.returncode, output, hint=hint)


def _read(process: subprocess.Popen[bytes], on_output: Callable[[str], None], idle: float) -> str:
    """Pass stdout to ``on_output`` until the program ends, and return its stderr.

    Raises TimeoutExpired after ``idle`` seconds without output or I/O.
    """
    assert process.stdout is not None and process.stderr is not None
    errors = bytearray()
    traffic, moved, sampled = 0, time.monotonic(), time.monotonic()
    with selectors.DefaultSelector() as selector:
        selector.register(process.stdout, selectors.EVENT_READ)
        selector.register(process.stderr, selectors.EVENT_READ)
        while True:
            chunks = _next_chunks(selector, min(idle / _SAMPLES, 1))
            errors += chunks.get(process.stderr.fileno(), b"")
            if not selector.get_map():
                break
            chunk = chunks.get(process.stdout.fileno(), b"")
            now = time.monotonic()
            moved = now if chunk else moved
            if now >= sampled + idle / _SAMPLES:
                before, traffic = traffic, _traffic(process.pid)
                if abs(traffic - before) > _IDLE_RATE * (now - sampled):
                    moved = now
                sampled = now
                if now >= moved + idle:
                    raise subprocess.TimeoutExpired(process.args, idle)
            on_output(chunk.decode(errors="replace"))
    process.wait(idle)
    return errors.decode(errors="replace")


def _next_chunks(selector: selectors.BaseSelector, seconds: float) -> dict[int, bytes]:
    """Wait up to ``seconds`` and return new bytes by descriptor; unregister pipes at their EOF."""
    chunks = {key.fd: os.read(key.fd, 4096) for key, _ in selector.select(seconds)}
    for pipe, chunk in chunks.items():
        if not chunk:
            selector.unregister(pipe)
    return chunks


def _traffic(pid: int) -> int:
    """Return the number of bytes that a process and its descendants have read and written.

    If the kernel has no I/O statistics for a process, the number is estimated from CPU time. Using
    1 % of a CPU then counts as ``_IDLE_RATE`` bytes per second.
    """
    stats = {}
    for folder in _PROC.iterdir():
        with suppress(OSError, ValueError):
            number = int(folder.name)
            stats[number] = (folder / "stat").read_bytes().rpartition(b")")[2].split()
    family, total = [pid] if stats.get(pid) else [], 0
    for member in family:
        family += [other for other, stat in stats.items() if stat and int(stat[1]) == member]
        try:
            total += sum(map(int, (_PROC / f"{member}/io").read_text().split()[1::2]))
        except OSError:
            total += _IDLE_RATE * sum(map(int, stats[member][11:15]))
    return total


def _kill(process: subprocess.Popen[Any]) -> None:
    """Kill the program if it still runs. Unlike ``subprocess.run``, wait only briefly for its end.

    A process that is blocked on a dead disk or a DLM lock ignores signals until the call returns.
    """
    process.kill()
    with suppress(subprocess.TimeoutExpired):
        process.wait(_DYING_SECONDS)
    for stream in filter(None, (process.stdin, process.stdout, process.stderr)):
        with suppress(BrokenPipeError):
            stream.close()


def _timeout_error(
    process: subprocess.Popen[Any], argv: Sequence[str], timeout: float, hint: str
) -> CommandFailed:
    _kill(process)
    if process.returncode is None:
        text = f"blocked in the kernel after {timeout:g} s, and cannot be killed"
        hint = f"a disk or filesystem does not respond; see: dmesg; cat /proc/{process.pid}/stack"
        return CommandFailed(argv, None, text, hint=hint)
    hint = hint or "check for a hung daemon: ps axo stat,pid,comm | grep '^[DT]'"
    return CommandFailed(argv, None, f"stopped after {timeout:g} s", hint=hint)


def _host_environment() -> dict[str, str]:
    """Return the environment for programs of the host, which does not depend on how Salt runs."""
    own = {name: value for name, value in os.environ.items() if name not in _SALT_VARIABLES}
    return {**own, "LC_ALL": "C", "PATH": _SBIN}

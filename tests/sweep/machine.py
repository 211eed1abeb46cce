"""Real processes in a virtual time, with a fault.

shim.c stops a process before each program and each write. When all processes wait, one of them may
go on, or else the clock jumps to the next timer. So no result depends on the machine's speed.
"""

from __future__ import annotations

import heapq
import io
import itertools
import math
import os
import re
import resource
import select
import shutil
import signal
import socket
import struct
import time
from collections import Counter
from collections.abc import Callable, Generator
from contextlib import suppress
from functools import partial
from typing import Any, NamedTuple

from tests.sweep.namespaces import BIND, LIBC, SHARED, mount, write

BOOTED = 1_700_000_000
PATH = "/usr/local/sbin:/usr/sbin:/usr/bin"
WRITE, ALL_PROGRAMS = "write", "programs"
_GO, _STAND_IN, _TIMEOUT, _FULL, _READ_ONLY = b"G", b"S", b"T", b"F", b"R"
_CALL, _FAILURE = 0.002, 0.5  # seconds that they take, so that time passes in a loop of them
_STOCK = re.compile("resource.d/(heartbeat|pacemaker)/")
_PIDFD_SEND_SIGNAL, _SI_TIMER = 424, -2


class Fault(NamedTuple):
    """Hits the call ``number`` of a program or of WRITE; with 0, all calls. See README.md."""

    names: tuple[str, ...] = ()
    way: str = ""
    number: int = 0

    def __str__(self) -> str:
        return (
            f"{'+'.join(self.names)}:{self.way}:{self.number or 'always'}" if self.way else "none"
        )


class Answer(NamedTuple):
    output: str = ""
    status: int = 0
    errors: str = ""


class Call(NamedTuple):
    kind: str
    path: str
    args: list[str]
    pid: int
    environment: list[str]
    line: socket.socket

    @property
    def name(self) -> str:
        if self.kind != "exec":
            return WRITE
        return ("stock-" if _STOCK.search(self.path) else "") + self.path.rpartition("/")[2]

    def option(self, *names: str) -> str:
        """Return the value of the first of these options or environment variables."""
        for word, following in itertools.pairwise([*self.args, *self.environment, ""]):
            name, has_value, value = word.partition("=")
            if name in names:
                return value if has_value else following
        return ""

    def reply(self, message: bytes) -> None:
        with suppress(ConnectionError):  # it was killed
            self.line.send(message)


Slow = Generator[float, None, Answer]  # yields the seconds that it takes


class Machine:
    """Needs to be process 1. A stand-in returns Answer or Slow, or None for the real program."""

    def __init__(self) -> None:
        self.now = 1000.0
        self.fault: Fault | None = None  # calls are counted while there is one, even an empty one
        self.counts: Counter[str] = Counter()
        self.hit = ""  # the first call that met the fault
        self.trace: list[str] = []
        self.standins: dict[str, Callable[[Call], Answer | Slow | None]] = {}
        self.refusals: dict[str, Answer] = {}  # what a program says without its daemon
        self.observers: list[Callable[[], None]] = []
        self.ended: dict[int, int] = {}
        self._events: list[tuple[float, int, int, Callable[[], Any]]] = []
        self._order = itertools.count()
        self._alarms: dict[int, float] = {}
        self._hanging: list[Call] = []
        self._listener = socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET)
        self._listener.bind("/run/sweep.socket")
        self._listener.listen(128)
        self._uptime = os.open("/run/uptime", os.O_WRONLY | os.O_CREAT)
        self._set_clock(self.now)
        mount("/run/uptime", "/proc/uptime", flags=BIND)
        # On one processor, no other process runs while this one looks at them.
        os.sched_setscheduler(0, os.SCHED_BATCH, os.sched_param(0))
        os.sched_setaffinity(0, {LIBC.sched_getcpu()})

    def note(self, text: str) -> None:
        self.trace.append(f"{self.now:8.2f} {' '.join(text.split())}")

    def stand_in(self, name: str, answer: Any, refusal: Answer | None = None) -> None:
        if not shutil.which(name, path=PATH):
            write(f"/usr/local/sbin/{name}", mode=0o755)
        self.standins[name] = answer if callable(answer) else lambda _: answer
        if refusal:
            self.refusals[name] = refusal

    def spawn(
        self, argv: list[str], environment: dict[str, str], output: str, source: str = "/dev/null"
    ) -> int:
        """Start a program that is subject to the fault, and writes to the file ``output``."""
        write(output)
        files = enumerate([source, output, output])
        return os.posix_spawn(
            argv[0], argv, {"PATH": PATH, "LD_PRELOAD": f"{SHARED}/shim.so"} | environment,
            file_actions=[(os.POSIX_SPAWN_OPEN, *it, os.O_RDWR | os.O_APPEND, 0) for it in files],
            setpgroup=0, setsigdef=[signal.SIGPIPE],
        )  # fmt: skip

    def daemon(self, name: str, *args: str) -> int:
        """Start a stand-in for a daemon: a process of that name which does nothing."""
        with suppress(FileExistsError):
            os.symlink("/bin/dash", f"/run/{name}")  # noqa: PTH211
        silent = [(os.POSIX_SPAWN_DUP2, os.pipe()[0], 0)]
        argv = [f"/usr/bin/{name}", "-c", "read _", *args]
        return os.posix_spawn(f"/run/{name}", argv, {}, file_actions=silent, setpgroup=0)

    def lives(self, pid: int) -> bool:
        return os.access(f"/proc/{pid}/exe", os.F_OK)

    def kill(self, pid: int) -> None:
        """End a process of ``spawn`` or ``daemon``, with its process group."""
        if pid and pid not in self.ended:
            os.killpg(pid, signal.SIGKILL)
            self.ended[pid] = os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1])

    def after(self, seconds: float, event: Callable[[], Any], pid: int = 1) -> None:
        """Schedule ``event``, which lapses when the process ``pid`` ends."""
        heapq.heappush(self._events, (self.now + seconds, next(self._order), pid, event))

    def wait(self, seconds: float, until: Callable[[], Any] = bool) -> bool:
        """Let the processes run; return True as soon as ``until`` does."""
        end = self.now + seconds
        while True:
            for call in self._settle():
                self._schedule(call)
            for observer in self.observers:
                observer()
            if until():
                return True
            while self._events and not self.lives(self._events[0][2]):
                heapq.heappop(self._events)
            if not self._events or self._events[0][0] > end:
                self._set_clock(end)
                return False
            due, _, _, event = heapq.heappop(self._events)
            self._set_clock(due)
            event()

    def heal(self) -> None:
        """End the fault. Calls that still hang go on."""
        self.note("== the fault is over")
        self.fault = None
        while self._hanging:
            self.after(0, partial(self._serve, self._hanging.pop(0)))

    def _set_clock(self, now: float) -> None:
        self.now = now
        os.pwrite(self._uptime, b"%.2f 0.00\n" % now, 0)

    def _settle(self) -> list[Call]:
        """Wait until all processes sleep, and return their new requests."""
        lines, began = [], time.monotonic()
        os.sched_yield()
        while not self._do_all_sleep():
            spent = time.monotonic() - began
            assert spent < 120, "\n".join(["a process never waits, after:", *self.trace[-9:]])
            if select.select([self._listener], [], [], 0.002 + spent / 4)[0]:
                lines.append(self._listener.accept()[0])
        while select.select([self._listener], [], [], 0)[0]:
            lines.append(self._listener.accept()[0])
        calls = []
        for line in lines:
            head, _, argv = line.recv(100_000).decode(errors="replace").partition("\0\0")
            if head.count("\0") >= 2:
                kind, pid, path, *environment = head.split("\0")
                calls.append(Call(kind, path, argv.split("\0")[1:-1], int(pid), environment, line))
        return sorted(calls, key=lambda it: () if it.kind == "alarm" else it[:4])

    def _do_all_sleep(self) -> bool:
        switches = _context_switches()
        with suppress(ChildProcessError):
            while (child := os.waitpid(-1, os.WNOHANG))[0]:
                self.ended[child[0]] = os.waitstatus_to_exitcode(child[1])
        pids = [name for name in os.listdir("/proc") if name.isdigit()][:0:-1]  # noqa: PTH208
        if not all(re.search(rb"\) [STZ] ", _read(f"/proc/{pid}/stat")) for pid in pids):
            return False
        for pid in pids:  # this waits for one that was preempted on its way to sleep
            _read(f"/proc/{pid}/syscall")
        return switches == _context_switches()

    def _schedule(self, call: Call) -> None:
        if call.kind == "wake":
            self.after(float(call.path), call.line.close, call.pid)
        elif call.kind != "alarm":
            self.after(_CALL, partial(self._serve, call))
        elif seconds := float(call.path):
            self._alarms[call.pid] = self.now + seconds
            self.after(seconds, partial(self._ring, call.pid), call.pid)
        else:
            self._alarms.pop(call.pid, None)

    def _ring(self, pid: int) -> None:
        if self._alarms.get(pid) == self.now:
            process = os.pidfd_open(pid)
            origin = struct.pack("iii116x", signal.SIGALRM, 0, _SI_TIMER)  # flock checks it
            LIBC.syscall(_PIDFD_SEND_SIGNAL, process, signal.SIGALRM, origin, 0)
            os.close(process)

    def _way_to_break(self, call: Call) -> str:
        if self.fault is None:
            return ""
        names, way, number = self.fault
        if call.kind == "entry":  # of a folder; as a single fault, its program fails
            return way if (names, way) == ((WRITE,), "refuses") else ""
        if call.kind == "overwrite" and (way, number) == ("fails", 0):  # it needs no room
            return ""
        caller = str(_read(f"/proc/{call.pid}/cmdline").split(b"\0")[1:2])
        is_numbered = call.name in self.refusals or not _STOCK.search(caller)
        self.counts[call.name] += is_numbered
        is_named = call.name in names or (ALL_PROGRAMS in names and call.kind == "exec")
        is_due = not number or (is_numbered and number == self.counts[call.name])
        return way if is_named and is_due else ""

    def _serve(self, call: Call) -> None:
        if not self.lives(call.pid):
            return
        way = self._way_to_break(call)
        text = " ".join([call.name, *(call.args if call.kind == "exec" else [call.path])])
        if way or call.kind != "entry":
            self.note(f"{way.upper()} {text}")
        if way and not self.hit:
            self.hit = " ".join(text.split())
        if way == "hangs":
            self._hanging.append(call)
        elif call.kind != "exec":
            call.reply({"": _GO, "fails": _FULL, "refuses": _READ_ONLY}[way])
        elif way:
            broken = Answer("", 126, f"{call.path}: Input/output error\n")
            failure = self.refusals[call.name] if way == "refuses" else broken
            call.reply(_STAND_IN)
            self.after(_FAILURE, partial(self._answer, call, failure))
        elif call.name == "timeout" and call.args[0] == "--signal=KILL":
            call.reply(_TIMEOUT)
            limit = float(call.args[1]) or math.inf
            self.after(limit, partial(os.killpg, call.pid, signal.SIGKILL), call.pid)
        elif call.name in self.standins and (answer := self.standins[call.name](call)):
            call.reply(_STAND_IN)
            self._answer(call, answer)
        else:
            call.reply(_GO)

    def _answer(self, call: Call, answer: Answer | Slow) -> None:
        if isinstance(answer, Answer):
            call.reply(bytes([answer.status]) + f"{answer.errors}\0{answer.output}".encode())
        elif not self.lives(call.pid):
            answer.close()
        else:
            try:
                self.after(next(answer), partial(self._answer, call, answer))
            except StopIteration as end:
                self._answer(call, end.value)


def _context_switches() -> tuple[float, ...]:
    return resource.getrusage(resource.RUSAGE_SELF)[-2:]


def _read(path: str) -> bytes:
    with suppress(FileNotFoundError, ProcessLookupError), io.FileIO(path) as file:
        return file.read(128)
    return b""

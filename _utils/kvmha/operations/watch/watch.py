"""Following a cluster: a full-screen view on a terminal, otherwise one line for each event."""

from __future__ import annotations

import contextlib
import sys
from collections import deque
from collections.abc import Callable, Collection, Iterator, Mapping
from importlib import import_module
from typing import Any, TextIO

from kvmha.core.errors import KvmhaError
from kvmha.core.values import utc
from kvmha.observing.facts.aspects import Aspect, Hypervisor
from kvmha.observing.facts.snapshot import Snapshot
from kvmha.observing.facts.timeline import Event
from kvmha.observing.problems import guests
from kvmha.operations.drills.record import WRONG, DrillRecord
from kvmha.operations.watch import changes

_LOG_LINES = 500
_CLOCK, _MOMENT = "%H:%M:%S", "%Y-%m-%dT%H:%M:%SZ"
_ENDED = ("passed", "failed", "broken")

Observe = Callable[[], Snapshot]
Drill = Callable[[], "DrillRecord | None"]


class Watch:
    """Turns successive snapshots of a cluster into events, and keeps the latest state.

    ``vips`` maps the names of virtual IP addresses to the addresses. ``serial`` lists the VMs that
    write a heartbeat to their serial console. ``drill`` is the record of the running drill, a
    deliberate failure that tests the cluster.
    """

    def __init__(self, vips: Mapping[str, str] | None = None, serial: Collection[str] = ()) -> None:
        self.vips, self.serial = dict(vips or {}), serial
        self.last: Snapshot | None = None
        self.drill: DrillRecord | None = None
        self._last_step: tuple[str, int] | None = None
        self._beats: dict[str, tuple[int, float]] = {}
        self._unseen: dict[str, str] = {}

    def take(self, now: Snapshot) -> list[Event]:
        """Store the snapshot ``now``, and return the events since the previous one."""
        events = changes.between(self.last, now, self.vips, self._unseen)
        self._unseen = changes.out_of_sight(self.last, now, self.vips, self._unseen)
        for vm in self.serial:
            if (count := now.heartbeat(vm)) and self._beats.get(vm, (0,))[0] != count:
                self._beats[vm] = (count, now.time)
        self.last = now
        return events

    def drilled(self, record: DrillRecord | None, time: float) -> list[Event]:
        """Return events for the progress that the newest drill has made since the last call.

        ``record`` is that drill's record. Its verdict is ``interrupted`` even while the drill runs,
        so that the record is correct after a crash. The first call therefore cannot know whether
        the drill still runs. A drill found then is reported only once it adds a step.
        """
        if record is None:
            self._last_step = self._last_step or ("", 0)
            return []
        before, self._last_step = self._last_step, (record.id, len(record.steps))
        over = record.healed or record.verdict in _ENDED
        is_new = before is not None and before[0] != record.id
        if not is_new and (before is None or (self.drill is None and before == self._last_step)):
            return []
        was, self.drill = self.drill, None if over else record
        known = 0 if is_new or before is None else before[1]
        lines = [(f"started: {record.proves}", False)] if is_new else []
        lines += [
            (f"{step.name}: {step.action}: {step.verdict}", step.verdict in WRONG)
            for step in record.steps[known:]
        ]
        if over and (was is not None or is_new):
            text = record.verdict + ("" if record.healed else ", NOT healed")
            lines.append((text, not record.healed or record.verdict != "passed"))
        return [Event(time, record.scenario, text, bad) for text, bad in lines]

    @property
    def places(self) -> dict[str, tuple[tuple[str, ...], str]]:
        """VM or address -> (hosts, the VM's state or the IP address), from the last snapshot."""
        if self.last is None:
            return {}
        now = self.last
        vms = {vm: now.hosts(vm) for it in now.each(Hypervisor).values() for vm in it.domains}
        places = {
            vm: (hosts, guests.state(now, vm, self._heartbeat(vm)))
            for vm, hosts in sorted((vms | changes.unconfirmed(now)).items())
        }
        unknown = ("unknown",) if not now.views and now.unknown(Aspect.HOST) else ()
        return places | {
            name: (now.holders(at) or now.unconfirmed(name, is_address=True) or unknown, at)
            for name, at in self.vips.items()
        }

    def _heartbeat(self, vm: str) -> str:
        if vm not in self._beats or self.last is None:
            return ""
        count, since = self._beats[vm]
        age = self.last.time - since
        return f"heartbeat {count}" + (f", {age:.0f} s old" if age else "")


def follow(
    observe: Observe,
    *,
    title: str,
    vips: Mapping[str, str] | None = None,
    serial: Collection[str] = (),
    drill: Drill = lambda: None,
    interval: float,
    count: int = 0,
    pause: Callable[[float], None],
    stream: TextIO | None = None,
) -> int:
    """Poll every ``interval`` seconds, ``count`` times or until interrupted; return the count.

    On a terminal one screen is kept up to date, elsewhere each event is a line. Ctrl-C is the
    normal end. Raises KvmhaError on a terminal if the library rich is not installed.
    """
    out = sys.stdout if stream is None else stream
    watch, looks = Watch(vips, serial), 0
    display = _screen(title, out) if out.isatty() else _lines(out)
    # salt-run turns an interrupt into SystemExit.
    with contextlib.suppress(KeyboardInterrupt, SystemExit), display as show:
        while True:
            now = observe()
            looks += 1
            show(watch, [*watch.take(now), *watch.drilled(drill(), now.time)])
            if looks == count:
                break
            pause(interval)
    return looks


Show = Callable[[Watch, "list[Event]"], None]


@contextlib.contextmanager
def _lines(out: TextIO) -> Iterator[Show]:
    def show(_watch: Watch, events: list[Event]) -> None:
        for event in events:
            out.write(f"{utc(event.time, _MOMENT)}  {event.name:<12} {event.what}\n")
        out.flush()

    yield show


@contextlib.contextmanager
def _screen(title: str, out: TextIO) -> Iterator[Show]:
    console, live, frame = _rich(out)
    log: deque[Any] = deque(maxlen=_LOG_LINES)

    def show(watch: Watch, events: list[Event]) -> None:
        log.extend(
            frame.Line(utc(event.time, _CLOCK), event.name, event.what, event.bad)
            for event in events
        )
        now = watch.last
        if now is not None:
            heading = f"{title}   {utc(now.time, _CLOCK)} UTC   Ctrl-C quits"
            live.update(
                frame.Frame(heading, now, watch.places, tuple(log), _drill(watch)), refresh=True
            )

    with live:
        yield show
    for line in list(log)[-10:]:  # what remains when the screen is gone
        console.print(f"{line.clock}  {line.name:<12} {line.what}", markup=False, highlight=False)


def _rich(out: TextIO) -> tuple[Any, Any, Any]:
    try:
        rich = import_module("rich.console"), import_module("rich.live")
        frame = import_module("kvmha.operations.watch.frame")
    except ImportError:
        raise KvmhaError(
            "the full-screen view requires the Python library rich, which is not installed",
            hint="run salt-pip install rich, or pipe the output to get one line per event",
        ) from None
    console = rich[0].Console(file=out)
    live = rich[1].Live(
        console=console,
        screen=True,
        refresh_per_second=2,
        redirect_stderr=sys.stderr.isatty(),  # a log that goes elsewhere goes there
    )
    return console, live, frame


def _drill(watch: Watch) -> str:
    record = watch.drill
    if record is None:
        return ""
    step = record.steps[-1] if record.steps else None
    progress = f"{record.scenario}, step {len(record.steps)}"
    return f"{progress}: {step.name}: {step.verdict}" if step else f"{record.scenario}, starting"

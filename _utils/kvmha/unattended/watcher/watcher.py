"""The service ``kvmha-notifications``: it watches the cluster and its host, and sends messages.

It needs neither Salt nor shared storage: ``python -m kvmha.unattended.watcher.watcher [ROOT]``.
"""

from __future__ import annotations

import logging
import os
import re
import sys
import threading
import time
from collections.abc import Callable, Sequence
from dataclasses import replace
from pathlib import Path
from typing import NoReturn

from kvmha.core import files, records
from kvmha.core.errors import KvmhaError
from kvmha.core.names import vm_resource
from kvmha.core.runner import Runner
from kvmha.core.wait import pause
from kvmha.stack.agents.state import STORAGE_REPORT
from kvmha.stack.history.entry import STOPPED
from kvmha.stack.host.memory import counted
from kvmha.stack.notifications import outbox
from kvmha.stack.notifications.condition import Condition
from kvmha.stack.notifications.desired import NAME, Settings
from kvmha.stack.notifications.events import BACKUP_FAILED, FREEZE_FAILED, VM_FAILED, Event, Memory
from kvmha.stack.notifications.look import Look
from kvmha.stack.notifications.state import BATTERY, State
from kvmha.stack.notifications.state_file import STATE, read_state
from kvmha.stack.pacemaker import pacemaker
from kvmha.stack.pacemaker.format_crm_mon import NOT_RUNNING, ClusterState
from kvmha.unattended import poweroff_request, systemd
from kvmha.unattended.watcher import backups, boot, guest_checks, pauses, space, uplinks
from kvmha.unattended.watcher.care import Care
from kvmha.unattended.watcher.delivery import Courier
from kvmha.unattended.watcher.host import Host
from kvmha.unattended.watcher.keeper import Keeper
from kvmha.unattended.watcher.movements import movements, with_unseen
from kvmha.upgrades import watcher_state

log = logging.getLogger(__name__)

MEMORY = f"/run/{NAME}/memory.json"  # systemd keeps it over a restart of the service
BOOT_ID = "/proc/sys/kernel/random/boot_id"
_LOOK, _REUSE, _DELIVER, _SAVE, _TIMEOUT = 5.0, 30.0, 1.0, 60.0, 30.0  # seconds
_CARE, _KEEP = 1.0, 2.0  # seconds
_ROOM = 16 << 20  # bytes; some filesystems refuse writes before they are full

# A source gets the result of ``pacemaker.status`` at each poll, also while Pacemaker is stopped.
# While it returns None, its problems neither begin nor end.
Source = Callable[[Runner, Path, ClusterState], Sequence[Condition] | None]
SOURCES: tuple[Source, ...] = (
    backups.of_directory,
    backups.of_histories,
    boot.conditions,
    guest_checks.conditions,
    pauses.conditions,
    space.conditions,
    uplinks.conditions,
)


class Observer:
    """A cache of Pacemaker's status, refreshed when its log shows a possible change.

    That log has every change of the CIB, of attributes and of fencing. Asking for the CIB's version
    instead would cost most of a ``crm_mon``.
    """

    def __init__(self, runner: Runner, root: Path) -> None:
        self._runner, self._log = runner, files.below(root, pacemaker.LOG)
        self._answer = NOT_RUNNING, ""
        self._asked = 0.0
        self._stamp: tuple[int, int] | None = None  # of the log, before the last answer
        self._is_logging = False

    def latest(self, now: float) -> tuple[ClusterState, str]:
        """Return Pacemaker's status and storage-watch's reports, from the cache if it is valid."""
        stamp = self._read_stamp()
        is_quiet = self._is_logging and stamp == self._stamp
        if not (is_quiet and self._answer[0]["quorate"] and 0 <= now - self._asked < _REUSE):
            answer = observe(self._runner)
            if stamp != self._stamp:
                self._is_logging = stamp is not None
            elif answer != self._answer:
                self._is_logging = False
            self._answer, self._asked, self._stamp = answer, now, stamp
        return self._answer

    @property
    def asked(self) -> float:
        """The time of the last query to Pacemaker; 0 if it was not running."""
        return self._asked if self._answer[0]["running"] else 0.0

    def _read_stamp(self) -> tuple[int, int] | None:
        """Return inode and size of Pacemaker's log; None if it cannot grow or predates the boot."""
        try:
            found, disk = self._log.stat(), os.statvfs(self._log)
        except OSError:
            return None
        can_grow = disk.f_bavail * disk.f_frsize > _ROOM and not disk.f_flag & os.ST_RDONLY
        is_used = found.st_mtime > time.time() - time.clock_gettime(time.CLOCK_BOOTTIME)
        return (found.st_ino, found.st_size) if can_grow and is_used else None


class Watcher:
    """Detects and reports cluster events, resuming from the state saved by the last watcher."""

    def __init__(
        self,
        runner: Runner,
        root: Path,
        sources: Sequence[Source] = SOURCES,
        clock: Callable[[], float] = time.time,
    ) -> None:
        self._runner, self._root, self._sources, self._clock = runner, root, sources, clock
        self.observer = Observer(runner, root)
        path = files.below(root, MEMORY)
        self._memory = records.parse_cache(Memory, files.read(path), path) or Memory(clock())
        self._state = read_state(root) or State()
        for entry in self._state.tracker.entries.values():
            entry.source = watcher_state.source_name(entry.source)
        self._state.start((files.read(files.below(root, BOOT_ID)) or "").strip())
        self._failed: set[str] = set()
        self._saved: object = None
        self._texts: dict[str, str] = {}

    def watch(self) -> None:
        """Check the cluster once; record the new events, and post those that this node sends."""
        if not (settings := outbox.read_settings(self._root)):
            return
        began = self._clock()
        status, reports = self.observer.latest(began)
        if not status["running"]:
            self._memory = Memory(since=began)
        try:
            poweroff_request.follow(self._runner, self._root, settings.node, status)
        except (KvmhaError, OSError) as error:
            log.error("cannot follow the request to power off: %s", error)
        if files.below(self._root, poweroff_request.FLAG).exists():
            self._state.stopping = BATTERY
        else:
            self._look(settings, status, reports)
        self._write(MEMORY, self._memory)
        if (due := (self._state.essence, self._clock() // _SAVE)) != self._saved:
            self._write(STATE, self._state)
            self._saved = due

    def _look(self, settings: Settings, status: ClusterState, reports: str) -> None:
        look = with_unseen(Look.of(self._clock(), status, reports), self._memory)
        found = self._ask(status)
        if any(not it.told for it in self._state.tracker.present(VM_FAILED).values()):
            look = replace(look, shortages=_shortages(look))
        self._state.keep_fencings(status["fencing_history"])
        unknown = set(map(_name, self._sources)) - found.keys()
        events = self._state.see(settings.node, look, self._memory, found, unknown)
        own = [it for it in events if (it.sender or _sender(look, it)) == settings.node]
        for it in own:
            try:
                outbox.announce(settings, it.kind, it.sentence, self._root, resolves=it.resolves)
            except (KvmhaError, OSError) as error:
                log.error("cannot store the message %r: %s", it.sentence, error)
        moved = movements(look, self._memory)
        self._record(settings, look, [*own, *(moved if look.dc == settings.node else ())])

    def _ask(self, status: ClusterState) -> dict[str, Sequence[Condition]]:
        found = {}
        for source in self._sources:
            name = _name(source)
            try:
                if (conditions := source(self._runner, self._root, status)) is not None:
                    found[name] = conditions
                self._failed.discard(name)
            except Exception:
                if name not in self._failed:
                    log.exception("%s has failed", name)
                self._failed.add(name)
        return found

    def _record(self, settings: Settings, look: Look, events: Sequence[Event]) -> None:
        news = [(it.kind, it.sentence, _vms(look, it)) for it in events if not it.is_summary]
        outbox.record(settings, news, self._root)

    def _write(self, path: str, record: Memory | State) -> None:
        if (text := records.text_of(record)) != self._texts.get(path):
            files.write(files.below(self._root, path), text, mode=0o600)
            self._texts[path] = text


def _name(source: Source) -> str:
    """Return the name of the check function ``source`` as ``module.function``.

    This name is stored with each unresolved problem that the function has reported.
    """
    return f"{source.__module__.rpartition('.')[2]}.{source.__name__}"


def _vms(look: Look, event: Event) -> Sequence[str]:
    words = re.findall(r"[\w.-]+", " ".join(event.subjects))
    return event.subjects if event.kind == STOPPED else sorted(look.vms.keys() & words)


def _sender(look: Look, event: Event) -> str:
    """Return the node that sends ``event``: normally the DC.

    A DC in standby cannot read the histories of backups, so another node sends those events.
    """
    if look.dc in look.parked and (event.resolves or event.kind) in (BACKUP_FAILED, FREEZE_FAILED):
        return min(set(look.online) - set(look.parked), default=look.dc)
    return look.dc


def _shortages(look: Look) -> dict[str, str]:
    try:
        room = counted()
    except (KvmhaError, OSError):  # the message then lacks this reason
        return {}
    places = {vm_resource(vm): hosts for vm, hosts in look.places.items()}
    hosts = [host for host in look.online if host not in look.parked]
    return {vm: room.shortage(vm_resource(vm), places, hosts) for vm in look.down}


def observe(runner: Runner) -> tuple[ClusterState, str]:
    """Return the status of Pacemaker on this node, and the reports of storage-watch."""
    status = pacemaker.status(runner, timeout=_TIMEOUT)
    if not status["dc"]:
        return status, ""
    query = ["attrd_updater", "--name", STORAGE_REPORT, "--query", "--all"]
    return status, runner.run(query, ok=None, timeout=_TIMEOUT).stdout  # it fails if there is none


def _repeat(step: Callable[[], None], seconds: float) -> NoReturn:
    """Call ``step`` indefinitely, ``seconds`` apart. A recurring error is logged only once."""
    last: type[Exception] | None = None
    while True:
        try:
            step()
            last = None
        except Exception as error:
            if type(error) is not last:
                log.error("%s", error, exc_info=not isinstance(error, (KvmhaError, OSError)))
            last = type(error)
        pause(seconds)


def main(root: Path) -> NoReturn:
    """Run the service. Delivery and daemon repair run in threads, so that they delay no check."""
    logging.basicConfig(level=logging.INFO, format="%(message)s")
    courier = Courier(root)
    delivery = (lambda: courier.deliver(time.monotonic()), _DELIVER)
    threading.Thread(target=_repeat, args=delivery, daemon=True).start()
    sources, feed_watchdog = SOURCES, systemd.watchdog()
    if files.below(root, "/run/systemd/system").exists():
        host = Host(Care(Runner(), root))
        sources += (host.sickness, host.space)
        threading.Thread(target=_repeat, args=(host.care.step, _CARE), daemon=True).start()
    watcher = Watcher(Runner(), root, sources)
    keeper = Keeper(Runner(), root)
    keeping = (lambda: keeper.step(watcher.observer.asked), _KEEP)
    threading.Thread(target=_repeat, args=keeping, daemon=True).start()

    def watch() -> None:
        feed_watchdog()
        watcher.watch()

    _repeat(watch, _LOOK)


if __name__ == "__main__":
    main(Path(sys.argv[1]) if sys.argv[1:] else outbox.ROOT)

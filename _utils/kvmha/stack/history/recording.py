"""Record the beginning and the end of a command or task. No failure of that reaches the work."""

from __future__ import annotations

import logging
import os
import pwd
import secrets
import socket
import time
from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager, suppress
from dataclasses import replace
from pathlib import Path
from typing import TypeVar

from kvmha.core import files, printable
from kvmha.core.errors import of_system, shown_urls
from kvmha.core.in_parallel import at_once
from kvmha.stack.history import caller
from kvmha.stack.history.entry import BEGUN, DONE, FAILED, INTERRUPTED, Entry
from kvmha.stack.history.store import ROOT, Store

log = logging.getLogger(__name__)

R = TypeVar("R")
_LONGEST = 500  # characters of a text
_NOTICE = "<13>"  # syslog's facility user, and its level notice


class Recording:
    """A command or task from its beginning, which goes to the journal at once."""

    def __init__(
        self, kind: str, text: str, by: caller.Caller, vms: Iterable[str] = (), root: Path = ROOT
    ) -> None:
        host, user = socket.gethostname().partition(".")[0], _cleaned(by.user)
        entry = Entry(secrets.token_hex(6), time.time(), host, kind, _cleaned(text), tuple(vms))
        self.entry = replace(entry, user=user, job=by.job, outcome=BEGUN)
        self.store: Store | None = None
        self._root, self._began = root, time.monotonic()
        _to_journal(self.entry, root)

    def keep_in(self, store: Store) -> None:
        """Write the beginning to ``store``, which will also get the end."""
        self.store, entry = store, self.entry

        def write() -> None:
            store.add(entry)
            end_killed(store, self._root)

        harmless(write)

    def end(self, outcome: str, detail: str = "") -> None:
        """Record the outcome, unless that was done before."""
        if self.entry.outcome != BEGUN:
            return
        ended = self.entry.time + time.monotonic() - self._began
        self.entry = replace(self.entry, outcome=outcome, detail=_cleaned(detail), ended=ended)
        _to_journal(self.entry, self._root)
        if store := self.store:
            harmless(lambda: store.add(self.entry))

    @contextmanager
    def ending(self) -> Iterator[None]:
        """Record how the block ends."""
        try:
            yield
        except BaseException as error:
            self.end(FAILED if isinstance(error, Exception) else INTERRUPTED, str(error))
            raise
        self.end(DONE)


@contextmanager
def on_host(
    kind: str, text: str, vms: Iterable[str] = (), root: Path = ROOT
) -> Iterator[Recording]:
    """Record the block for the current caller; only in the journal on a host without a watcher."""
    recording, store = Recording(kind, text, caller.current(), vms, root), Store.of_host(root)
    if os.access(store.folder, os.F_OK):
        recording.keep_in(store)
    with recording.ending():
        yield recording


def local_user() -> str:
    """Return the user of this process, or the one who has called sudo."""
    if name := os.environ.get("SUDO_USER"):
        return f"sudo_{name}"
    try:
        return pwd.getpwuid(os.geteuid()).pw_name
    except KeyError:
        return str(os.geteuid())


def end_killed(store: Store, root: Path) -> None:
    """Record the end of the commands and tasks that could not do so themselves."""
    for entry in list(store.killed()):
        Store(store.folder).add(entry)  # the spare folder would get it again at each call
        _to_journal(entry, root)


def harmless(work: Callable[[], R], seconds: float = 2.0) -> R | None:
    """Return the result of ``work``; log a warning instead if it fails or hangs."""

    def explained() -> R:
        try:
            return work()
        except OSError as error:
            raise of_system(error) from None

    results, errors = at_once({"history": explained}, seconds)
    for error in errors.values():
        log.warning("the history may be incomplete: %s", error)
    return results.get("history")


def _cleaned(text: str) -> str:
    return printable.short(printable.line(shown_urls(text)), _LONGEST)


def _to_journal(entry: Entry, root: Path) -> None:
    """Unlike syslog(3), this does not wait for a journal that hangs."""
    text = ": ".join(filter(None, (entry.text, entry.outcome, entry.detail)))
    line = f"{_NOTICE}kvmha[{os.getpid()}]: user={entry.user or '-'} job={entry.job or '-'} {text}"
    with suppress(OSError), socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as journal:
        journal.sendto(line.encode(), socket.MSG_DONTWAIT, str(files.below(root, "/dev/log")))

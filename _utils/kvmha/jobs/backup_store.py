"""The configuration backups of one cluster on the master: one file each, named by UTC time."""

from __future__ import annotations

import calendar
import re
import time
from collections.abc import Mapping
from contextlib import suppress
from datetime import datetime
from pathlib import Path

from kvmha.core import files, printable, records
from kvmha.core.errors import KvmhaError
from kvmha.core.immutable import immutable
from kvmha.core.values import utc
from kvmha.jobs.salt_adapter.seal import Keys
from kvmha.stack.corosync import authkey

FOLDER = "backups"  # in the cluster's folder
_DATE = re.compile(r"\d{4}-\d\d-\d\d(T\d\d:\d\d(:\d\d)?Z?)?")
_NAME = "%Y-%m-%dT%H:%M:%SZ"
_SKEW = 3600  # seconds
_LIST = "salt-run kvmha.backups lists them"
_OTHER = f"use an earlier backup: {_LIST}"


@immutable
class _Backup:
    """The content of a backup file: why it was taken, and its encrypted objects."""

    reason: str
    sealed: str


@immutable
class Store:
    """A directory of configuration backups, encrypted with ``keys`` and owned by ``owner``."""

    folder: Path
    keys: Keys
    owner: str = ""

    def names(self) -> list[str]:
        """Return the names of all backups, oldest first."""
        return names_in(self.folder)

    def reason(self, name: str) -> str:
        """Return why the backup ``name`` was taken, or why it cannot be read."""
        try:
            return printable.line(self._read(name).reason)
        except KvmhaError as error:
            return printable.line(error.message)

    def find(self, date: str) -> str:
        """Return the name of the last backup up to ``date``: a day, a minute or a second."""
        date = date.replace(" ", "T")
        if not _is_date(date):
            raise KvmhaError(
                f"{date!r} is not a date such as 2026-12-24 or 2026-12-24T22:00", hint=_LIST
            )
        date = date.removesuffix("Z")
        earlier = [name for name in self.names() if name[: len(date)] <= date]
        if not earlier:
            raise KvmhaError(f"there is no backup of {date} (UTC) or earlier", hint=_LIST)
        return earlier[-1]

    def load(self, name: str) -> dict[str, str]:
        """Return the objects of the backup ``name``."""
        sealed = self._read(name).sealed
        try:
            return dict(self.keys.unseal(sealed))
        except KvmhaError as error:
            raise KvmhaError(f"{self._path(name)}: {error}", hint=_OTHER) from None

    def add(self, objects: Mapping[str, str], reason: str, keep: int | None) -> str:
        """Save ``objects`` as a new backup unless they equal the last; return the backup's name.

        Only the newest ``keep`` backups are kept; None keeps all. A backup that a wrong clock has
        dated far in the future is ignored. Names are timestamps and must increase, so every later
        backup would otherwise get a future date too.
        """
        with authkey.alone(self.folder.parents[2], owner=self.owner):
            names = [name for name in self.names() if _time_of(name) < time.time() + _SKEW]
            with suppress(KvmhaError):  # a damaged backup must not prevent the next
                if names and self.load(names[-1]) == objects:
                    return names[-1]
            # Names keep their order, though the clock may be set back.
            last = _time_of(names[-1]) if names else 0
            name = utc(max(time.time(), last + 1), _NAME)
            text = records.text_of(_Backup(reason, self.keys.seal(objects)))
            authkey.keep(self._path(name), text.encode(), mode=0o600, owner=self.owner)
            for old in [*names, name][:-keep] if keep else ():
                files.remove(self._path(old))
        return name

    def _path(self, name: str) -> Path:
        return self.folder / f"{name}.json"

    def _read(self, name: str) -> _Backup:
        path = self._path(name)
        if backup := records.parse(_Backup, files.read(path), path, hint=_OTHER):
            return backup
        raise KvmhaError(f"{path} does not exist", hint=_LIST)


def names_in(folder: Path) -> list[str]:
    """Return the names of the backups in ``folder``, oldest first."""
    return sorted(filter(_time_of, (path.stem for path in folder.glob("*Z.json"))))


def _time_of(name: str) -> int:
    """Return the seconds since the epoch that ``name`` stands for; 0 if it names no backup."""
    try:
        return calendar.timegm(time.strptime(name, _NAME))
    except ValueError:
        return 0


def _is_date(text: str) -> bool:
    try:
        return bool(_DATE.fullmatch(text) and datetime.fromisoformat(text.removesuffix("Z")))
    except ValueError:
        return False

"""``kvmha overview --json-lines``: any number of readers share one look at the cluster.

The last result is in a file. Whichever reader finds it outdated, and gets its lock, looks again.
No reader imports Salt, so the first line comes at once.
"""

from __future__ import annotations

import fcntl
import json
import select
import sys
import time
from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from os import environ
from pathlib import Path
from typing import Any
from urllib.parse import quote

from kvmha.core import files, printable, records
from kvmha.core.errors import KvmhaError, of_system
from kvmha.core.immutable import immutable
from kvmha.core.runner import Runner
from kvmha.core.salt_commands import as_typed
from kvmha.jobs import role_verbs
from kvmha.jobs.salt_adapter import members
from kvmha.operations.cli import roles

FOLDER = Path("/var/cache/kvmha")
_CHANGED = "changed"  # a file with the time at which the last job has ended
_REST, _LONGEST_REST = 15.0, 60.0  # seconds between two looks
_TIMEOUT, _POLL = 300.0, 0.25  # seconds: of a look, and between two checks of the file


@immutable
class Known:
    """The last good ``state`` and its ``time``; when the last look ``began`` and ``ended``."""

    state: Mapping[str, Any] | None = None
    time: float = 0.0
    began: float = 0.0
    ended: float = 0.0
    error: str = ""

    @property
    def rest(self) -> float:
        """The seconds until the next look. Hosts that are healthy but slow get more."""
        is_healthy = self.state and not (self.error or self.state.get("problems"))
        return max(_REST, min(2 * (self.ended - self.began), _LONGEST_REST) if is_healthy else 0)


def follow(config: Path, minion: str) -> int:
    """Print the last known state, and then each new one, until the reader leaves."""
    nodes = members.read(config)
    clusters = {name: min(ids) for name, ids in nodes.items() if ids}
    name = _cluster_of(minion, nodes) if minion else next(iter(clusters), "")
    command = ["kvmha", "overview", "--json", f"--config-dir={config}"]
    if len(clusters) > 1:
        command.append(f"--minion={clusters[name]}")
    path = FOLDER / f"{quote(str(config / name), safe='')}.json"
    reader, version, known = select.poll(), None, Known()
    reader.register(sys.stdout, select.POLLERR)
    try:
        files.make_folder(FOLDER, mode=0o700)
        while not reader.poll(0 if version is None else _POLL * 1000):
            if version != (version := _version(path)):
                known = _read(path)
                _print(known, clusters)
            if _is_outdated(known):
                _look_unless_another_does(path, command)
    except PermissionError as error:
        raise of_system(error) from None
    return 0


def mark_outdated() -> None:
    """Have the readers look again at once. No command fails for this."""
    with suppress(KvmhaError, OSError):
        if FOLDER.is_dir():
            files.write(FOLDER / _CHANGED, str(time.time()))


def _cluster_of(minion: str, nodes: Mapping[str, frozenset[str]]) -> str:
    for name, ids in nodes.items():
        if minion in ids:
            return name
    raise KvmhaError(f"{minion!r} is no node of a deployed cluster", hint="leave out --minion")


def _version(path: Path) -> int:
    return path.stat().st_mtime_ns if path.exists() else 0


def _read(path: Path) -> Known:
    return records.parse_cache(Known, files.read(path), path) or Known()


def _print(known: Known, clusters: Mapping[str, str]) -> None:
    state = known.state or {}
    line = {
        "user": roles.described(state.get("cluster", ""), state.get("vms", {})),
        "clusters": clusters,
        "age": max(time.time() - known.time, 0) if state else 0,
        "error": known.error,
        "state": known.state,
    }
    sys.stdout.write(f"{json.dumps(line)}\n")
    sys.stdout.flush()


def _is_outdated(known: Known) -> bool:
    """A time in the future counts as outdated: the clock has been set back."""
    now, changed = time.time(), float(files.read(FOLDER / _CHANGED) or 0)
    return known.began < changed <= now or not known.ended <= now < known.ended + known.rest


def _look_unless_another_does(path: Path, command: Sequence[str]) -> None:
    with files.opened(path.with_suffix(".lock"), "append") as lock:
        try:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            return
        if not _is_outdated(known := _read(path)):
            return
        known = replace(known, began=time.time())
        try:
            known = replace(known, state=_look(command, lock.fileno()), time=known.began, error="")
        except KvmhaError as error:
            known = replace(known, error=as_typed(str(error)))
        text = records.text_of(replace(known, ended=time.time()), indent=None)
        files.write(path, text, mode=0o600)


def _look(command: Sequence[str], lock: int) -> Mapping[str, Any]:
    """Return the state. The program keeps the ``lock``, also if this reader is killed."""
    done = Runner().run(
        command,
        ok=None,
        timeout=_TIMEOUT,
        env={"PATH": environ["PATH"], role_verbs.VARIABLE: ""},  # the result is for all roles
        descriptors=[lock],
        hint="run kvmha status on the master; if the command is missing: kvmha setup-access",
    )
    with suppress(ValueError):
        match json.loads(done.stdout):
            case {"state": dict(state)}:
                return dict(printable.data(state, as_typed))
            case {"problems": problems}:
                raise KvmhaError("\n".join(problems))
    raise KvmhaError(printable.short(printable.text(done.output), 2000), hint="kvmha status")

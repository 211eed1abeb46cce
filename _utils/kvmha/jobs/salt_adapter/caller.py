"""Who has sent the job that a minion performs, and the record of one that bypasses the runners."""

from __future__ import annotations

import os
import socket
from collections.abc import Iterator, Mapping
from contextlib import contextmanager, nullcontext, suppress
from pathlib import Path
from typing import Any

from kvmha.core import files, secrets, serialize
from kvmha.jobs.salt_adapter.commands import Rider
from kvmha.stack.history import caller
from kvmha.stack.history.entry import COMMAND, FAILED
from kvmha.stack.history.recording import harmless, local_user, on_host
from kvmha.stack.history.store import Store
from kvmha.stack.pillar.document import secrets_of

_SHOWN = ("name", "node", "vm", "resource")  # other arguments may hold keys and documents


@contextmanager
def for_master(opts: Mapping[str, Any]) -> Iterator[None]:
    """Let the block work for the master's command, and keep the lines that came with its job."""
    rider, store = _rider(_own_job(opts)) or Rider(caller.Caller()), Store.of_host()
    if os.access(store.folder, os.F_OK):
        harmless(lambda: (batch := rider.lines.news(opts, store)) and store.take(batch))
    with caller.serving(rider.caller):
        yield


@contextmanager
def recorded(salt: Mapping[str, Any], name: str, given: Mapping[str, Any]) -> Iterator[None]:
    """Record the changing function ``name`` of the module with the globals ``salt``.

    That is for a highstate or a direct call. The master records its own commands.
    """
    opts = salt.get("__opts__", {})
    job = {} if caller.current().user or opts.get("__role") == "master" else _own_job(opts)
    if not job or _rider(job):
        with for_master(opts) if job else nullcontext():
            yield
        return
    function = f"{salt.get('__virtualname__') or salt['__name__'].rpartition('.')[2]}.{name}"
    by = caller.Caller(str(job.get("user") or local_user()), str(job.get("jid", "")))
    names = [str(given[key]) for key in _SHOWN if given.get(key)]
    within = [f"in {job.get('fun')}"] if job.get("fun") != function else []
    text = " ".join([function, *names, *within, f"on {socket.gethostname()}"])
    with caller.serving(by), on_host(COMMAND, text, names) as recording:
        try:
            yield
        except Exception as error:
            hidden = frozenset(secrets_of(salt.get("__pillar__", {})).values())
            recording.end(FAILED, secrets.without_values(str(error), hidden))
            raise


def _own_job(opts: Mapping[str, Any]) -> Mapping[str, Any]:
    """Salt keeps a file for each running job. Its own reader leaves out that of this process."""
    from salt import payload  # noqa: PLC0415 - the library loads without Salt

    paths = Path(opts["cachedir"], "proc").glob("*") if "cachedir" in opts else ()
    for path in sorted(paths, reverse=True):
        with suppress(Exception), files.reading(path) as stream:  # another job may be writing it
            if (data := stream.read()) and (job := dict(payload.loads(data)))["pid"] == os.getpid():
                return job
    return {}


def _rider(job: Mapping[str, Any]) -> Rider | None:
    try:
        return serialize.from_dict(Rider, job["metadata"]["kvmha"])
    except (AttributeError, LookupError, TypeError):
        return None

"""``kvmha history``, and the record of this host's changing commands."""

from __future__ import annotations

import argparse
import shlex
import socket
import time
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path

from kvmha.core.errors import Refused
from kvmha.stack.history import caller
from kvmha.stack.history.entry import COMMAND, REFUSED
from kvmha.stack.history.query import Query, lines
from kvmha.stack.history.recording import local_user, on_host
from kvmha.stack.host.desired_runtime import OWN_PART
from kvmha.stack.notifications import node_history

_UNRECORDED = ("vms", "history", OWN_PART)


def listing(root: Path, names: str, since: str, until: str) -> list[str]:
    """Return this host's copy of the history as a table. It needs no running cluster."""
    query = Query.parse(names.replace(",", " ").split(), since, until, time.time())
    return lines(node_history.read(query, root), query.since)


@contextmanager
def recorded(argv: Sequence[str], given: argparse.Namespace, root: Path) -> Iterator[None]:
    """Record the block as the command ``argv``, unless that only shows something."""
    if given.command in _UNRECORDED or getattr(given, "test", False):
        yield
        return
    text = f"kvmha {shlex.join(argv)} on {socket.gethostname()}"
    vms = [given.vm] if "vm" in given else []
    with caller.serving(caller.Caller(local_user())), on_host(COMMAND, text, vms, root) as it:
        try:
            yield
        except Refused as error:  # the verbs check before they act
            it.end(REFUSED, str(error))
            raise

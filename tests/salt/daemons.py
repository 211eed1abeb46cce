"""Starts a master and minions of pytest-salt-factories, and waits until the minions answer."""

from __future__ import annotations

import contextlib
from collections.abc import Iterator, Sequence
from pathlib import Path

from saltfactories.daemons.master import SaltMaster
from saltfactories.daemons.minion import SaltMinion

from kvmha.core.errors import TimedOut
from kvmha.core.wait import eventually


class Minion(SaltMinion):
    """A minion whose ``start`` does not wait for its start event.

    The event reaches the factories over one connection, which they never open again. And a minion
    sends it before it is sure to receive jobs.
    """

    def get_check_events(self):
        return ()


@contextlib.contextmanager
def started(master: SaltMaster, minions: Sequence[Minion]) -> Iterator[None]:
    """Run them for as long as a block."""
    with contextlib.ExitStack() as stack:
        for daemon in (master, *minions):
            stack.enter_context(daemon.started())
        wait_for(master, minions)
        yield


def wait_for(master: SaltMaster, minions: Sequence[Minion]) -> None:
    """Return when all ``minions`` answer; fail with the end of each log if one does not."""
    names = [minion.id for minion in minions]

    def missing() -> str:
        ping = ("--compound", "--timeout=2", "--static", "test.ping")
        answers = master.salt_cli(timeout=300).run(*ping, minion_tgt=f"L@{','.join(names)}").data
        silent = [name for name in names if not answers or answers.get(name) is not True]
        return f"no answer from {', '.join(silent)}" if silent else ""

    try:
        eventually(missing, timeout=300)
    except TimedOut as error:
        logs = [Path(daemon.config["log_file"]) for daemon in (master, *minions)]
        ends = (f"{log}:\n{log.read_text(encoding='utf-8')[-2000:]}" for log in logs)
        raise AssertionError("\n".join([str(error), *ends])) from None

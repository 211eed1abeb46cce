"""One run of the backups' timer on this node, which needs neither Salt nor a master.

Each backup and proof has a process of its own, so a long one holds up nothing else.
"""

from __future__ import annotations

import sys
import time
from collections.abc import Callable
from contextlib import ExitStack
from multiprocessing import get_context
from multiprocessing.process import BaseProcess
from pathlib import Path

from kvmha.core.errors import KvmhaError
from kvmha.core.runner import Runner
from kvmha.core.wait import pause
from kvmha.stack.history import caller
from kvmha.stack.host import timer
from kvmha.stack.host.desired_timer import Settings
from kvmha.stack.node_calls import NodeContext
from kvmha.stack.vm_backup.desired import TICK_SECONDS, TIMER
from kvmha.stack.vm_backup.format_records import BACKUP, PROOF
from kvmha.stack.vm_backup.probe import probe
from kvmha.stack.vm_backup.proof.proof import prove
from kvmha.stack.vm_backup.schedule import Run
from kvmha.stack.vm_backup.slots import Slots
from kvmha.stack.vm_backup.take.take import back_up
from kvmha.unattended import backups_due

_ROOT = Path("/")
POLL_SECONDS = 2.0


class Dispatcher:
    """One run of the timer. ``settings`` reads the deployed ones, anew for each VM."""

    def __init__(self, settings: Callable[[], NodeContext], root: Path = _ROOT) -> None:
        self._settings, self._root, self._here = settings, root, settings()
        self._children: dict[Run, BaseProcess] = {}
        self._started: dict[tuple[str, str], float] = {}
        self._waiting: list[Run] = []
        self._next_look = 0.0

    def run(self) -> None:
        """Return when nothing runs, and nothing is due."""
        while self.step():
            pause(POLL_SECONDS)

    def step(self) -> bool:
        """Start the next run if it is its turn; return False if no work is left."""
        alive = {run: child for run, child in self._children.items() if child.is_alive()}
        has_ended, self._children = len(alive) < len(self._children), alive
        try:
            if has_ended or time.monotonic() >= self._next_look or self._is_turn():
                self._look()
        except (KvmhaError, OSError) as error:  # the children go on
            self._here.tell(str(error))
            self._waiting = []
            self._slots.leave()
        return bool(self._children or self._waiting)

    @property
    def _slots(self) -> Slots:
        return Slots.of(self._here.cluster, self._here.node)

    def _is_turn(self) -> bool:
        return any(
            time.time() >= run.not_before and self._slots.is_turn(run.kind, run.rank)
            for run in self._waiting[:1]
        )

    def _look(self) -> None:
        self._next_look = time.monotonic() + TICK_SECONDS
        here = self._here = self._settings()
        self._waiting = list(
            filter(self._may_start, backups_due.runs(here, {run.vm for run in self._children}))
        )
        if error := probe(here, self._root):  # so no guest is frozen, and no retry is put off
            raise KvmhaError(f"backups wait: {error}")
        if self._is_turn():
            run = self._waiting[0]
            if slot := self._slots.take(run.kind, run.vm):
                self._children[run] = start(here, run, slot)
                self._started[run.vm, run.kind] = time.monotonic()
                self._waiting = list(filter(self._may_start, self._waiting))
        if self._waiting:
            self._slots.queue(self._waiting[0].rank)
        else:
            self._slots.leave()

    def _may_start(self, run: Run) -> bool:
        """A refused run stays due, and must not spin. Two proofs would count on the same memory."""
        if run.kind == PROOF and any(other.kind == PROOF for other in self._children):
            return False
        return (
            time.monotonic() >= self._started.get((run.vm, run.kind), -TICK_SECONDS) + TICK_SECONDS
        )


def start(here: NodeContext, run: Run, slot: ExitStack) -> BaseProcess:
    """Begin ``run`` in a fork, which alone keeps ``slot``."""
    child = get_context("fork").Process(target=_work, args=(here, run))
    with slot:
        child.start()
    return child


@caller.serving(caller.SCHEDULE)
def _work(here: NodeContext, run: Run) -> None:
    here.tell(f"the {run.kind} of {run.vm} is due")
    try:
        if run.kind == BACKUP:
            here.tell(back_up(here, run.vm, has_slot=True).text())
        else:
            here.tell(prove(here, run.vm).error or f"the proof of {run.vm} has succeeded")
    except (KvmhaError, OSError) as error:
        here.tell(str(error))


def main(argv: list[str]) -> int:
    """Run once, and log to standard error; ``argv`` may name another configuration."""

    def log(line: str) -> None:
        sys.stderr.write(f"{line}\n")

    def settings() -> NodeContext:
        config = Path(argv[0] if argv else TIMER.config)
        cluster, saved = timer.saved(Settings, config, "kvmha_vm_backups.scheduled")
        return NodeContext(Runner(), cluster, saved.node, log)

    try:
        Dispatcher(settings).run()
    except KvmhaError as error:
        log(str(error))
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))

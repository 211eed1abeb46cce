"""Commands in processes of their own, with real locks and real kills, on one simulated cluster.

Only one process runs at a time. Before each call to the nodes and each pause, it hands the cluster
back, and a seeded random choice picks the next. So a seed always gives the same order.
"""

from __future__ import annotations

import multiprocessing
import os
import random
import signal
from collections.abc import Sequence
from dataclasses import dataclass, field
from multiprocessing.connection import Connection
from typing import Any

from kvmha.jobs.salt_adapter.waiting import Replies
from tests.simulated.master_commands import Outcome
from tests.simulated.scenario_player import Site
from tests.simulated.simulated_world import SimulatedWorld

_CALLS, _PAUSES, _KILLED = "calls", "pauses", "killed"
_WEIGHTS = {_CALLS: 20, _PAUSES: 1}  # most turns of a process that waits would be in vain


@dataclass
class _World(SimulatedWorld):
    """The world of one of the processes; ``pipe`` leads to the test."""

    pipe: Any = None

    def cmd(self, minions: list[str], function: str, kwargs: dict[str, Any]) -> Replies:
        self._let_others_run(_CALLS)
        return super().cmd(minions, function, kwargs)

    def pause(self, seconds: float) -> None:
        self._let_others_run(_PAUSES)
        super().pause(seconds)

    def log_backups(self) -> None:
        """Leave them out: each process would list those of all."""

    def take_cluster(self) -> None:
        cluster, pillars = self.pipe.recv()
        vars(self.cluster).update(vars(cluster))
        self.pillars.update(pillars)
        self._records = self.records()

    def hand_back(self, state: object) -> None:
        self.pipe.send((state, len(self.steps), self.cluster, self.pillars))

    def _let_others_run(self, state: str) -> None:
        if self.records() != self._records:
            self._step("the master has written a record")
        self.hand_back(state)
        self.take_cluster()

    def _stop_if_killed(self) -> None:
        if len(self.steps) == self.kill_after:
            self.hand_back(_KILLED)
            os.kill(os.getpid(), signal.SIGKILL)


@dataclass
class Together:
    """The ``outcomes`` of the commands that were not killed, and each command's ``steps``.

    ``callers`` has the command of each call to the nodes, in their order.
    """

    outcomes: dict[str, Outcome] = field(default_factory=dict)
    steps: dict[str, int] = field(default_factory=dict)
    callers: list[str] = field(default_factory=list)

    @property
    def problems(self) -> dict[str, str]:
        """The errors of the commands that have failed."""
        return {name: "\n".join(it.problems) for name, it in self.outcomes.items() if it.status}


def together(
    site: Site, commands: Sequence[str], seed: int = 0, kill_after: int | None = None
) -> Together:
    """Type ``commands`` at once. Each is killed after its own step number ``kill_after``."""
    context, chance, done = multiprocessing.get_context("fork"), random.Random(seed), Together()
    processes, pipes, weights = {}, {}, dict.fromkeys(commands, _WEIGHTS[_CALLS])
    try:
        for command in commands:
            pipes[command], theirs = context.Pipe()
            processes[command] = context.Process(
                target=_type, args=(site, command, theirs, kill_after)
            )
            processes[command].start()
            theirs.close()
        while pipes:
            (command,) = chance.choices([*pipes], [weights[it] for it in pipes])
            pipes[command].send((site.cluster, site.pillars))
            state, steps, site.cluster, site.pillars = pipes[command].recv()
            weights[command] = _WEIGHTS.get(str(state), 0)
            if state == _CALLS:
                done.callers.append(command)
            done.steps[command] = steps
            if not weights[command]:
                processes[command].join()
                pipes.pop(command).close()
            if isinstance(state, Outcome):
                done.outcomes[command] = state
    finally:
        for process in processes.values():
            process.kill()
            process.join()
    return done


def _type(site: Site, command: str, pipe: Connection, kill_after: int | None) -> None:
    world = _World(
        site.cluster, site.document, site.pillars, site.folder, site.keys, kill_after, pipe=pipe
    )
    world.take_cluster()
    world.hand_back(site.type(command, world))

"""A simulated world whose state is in a file, so that several processes can work on it."""

from __future__ import annotations

import fcntl
import pickle
import time
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from cryptography.hazmat.primitives.serialization import load_pem_private_key

from kvmha.core.errors import KvmhaError
from kvmha.jobs.salt_adapter.master import Master
from kvmha.jobs.salt_adapter.seal import Keys
from kvmha.jobs.salt_adapter.waiting import Replies
from tests.page.furnished_nodes import FurnishedCluster, FurnishedMinion
from tests.simulated import call_log, simulated_world

# Files in the master's folder. A job creates HELD, and waits while GATE is locked.
STATE, GATE, HELD = "state.pickle", "gate", "held"
_STATE_LOCK = "state.lock"


@dataclass
class State:
    """The ``document`` is the master's pillar. With a ``failure``, each command ends with it."""

    cluster: FurnishedCluster
    document: dict[str, Any]
    pillars: dict[str, dict[str, Any]]
    failure: str = ""

    def save(self, home: Path) -> None:
        """Replace the file at once, since readers take no lock."""
        (home / f"{STATE}.new").write_bytes(pickle.dumps(self))
        (home / f"{STATE}.new").replace(home / STATE)

    @staticmethod
    def read(home: Path) -> State:
        """Return the present state."""
        return pickle.loads((home / STATE).read_bytes())


@contextmanager
def locked(path: Path, kind: int = fcntl.LOCK_EX) -> Iterator[None]:
    """Hold a lock on ``path``."""
    with path.open("a") as stream:
        fcntl.flock(stream, kind)
        yield


@contextmanager
def changing(home: Path) -> Iterator[State]:
    """Yield the state, and save it afterwards. Other changes wait meanwhile."""
    with locked(home / _STATE_LOCK):
        state = State.read(home)
        yield state
        state.save(home)


def keys_in(home: Path) -> Keys:
    """Return the one key of the master and its minions."""
    key = load_pem_private_key((home / "pki/master.pem").read_bytes(), None)
    return Keys(key, key.public_key())


class SharedWorld(simulated_world.SimulatedWorld):
    """A changing command loads and saves the state for each call. Others keep their first copy."""

    home: Path
    is_changing: bool

    @classmethod
    def of(cls, home: Path, *, is_changing: bool) -> SharedWorld:
        """Return the world of one command."""
        state = State.read(home)
        folder = home / "kvmha" / state.document["cluster"]["name"]
        world = cls(state.cluster, state.document, state.pillars, folder, keys_in(home))
        world.home, world.is_changing, world.minion = home, is_changing, FurnishedMinion
        return world

    def master(self, opts: Mapping[str, Any], *_: Any, **__: Any) -> Master:
        """Stand in for ``Master.load``."""
        if failure := State.read(self.home).failure:
            raise KvmhaError(failure)
        return Master(opts, self.rendered(), simulation=self)

    def cmd(self, minions: list[str], function: str, kwargs: dict[str, Any]) -> Replies:
        """Let each host answer. A call that changes something has to pass the gate first."""
        if call_log.is_changing(function):
            (self.home / HELD).touch()
            with locked(self.home / GATE, fcntl.LOCK_SH):
                pass
        with self._turn():
            return super().cmd(minions, function, kwargs)

    def now(self) -> float:
        """Return the real time, by which the history and the page go."""
        return time.time()

    def pause(self, seconds: float) -> None:
        """Advance the virtual time. Short pauses are those of the master's queue, which is real."""
        if seconds < 1:
            time.sleep(seconds)
        with self._turn():
            super().pause(seconds)

    @contextmanager
    def _turn(self) -> Iterator[None]:
        if not self.is_changing:
            yield
            return
        with changing(self.home) as state:
            self.cluster, self.pillars = state.cluster, state.pillars
            simulated_world._ANSWERS.clear()  # their keys lack snapshots, backups and CDs
            yield

"""The master's interface to the minions and the clock, and its implementation with Salt."""

from __future__ import annotations

import time
from collections.abc import Callable, Mapping
from contextlib import AbstractContextManager
from typing import Any, Protocol

from kvmha.core.immutable import immutable
from kvmha.core.wait import pause
from kvmha.jobs.salt_adapter import signed_client
from kvmha.jobs.salt_adapter.node_pillar import forget
from kvmha.jobs.salt_adapter.waiting import SaltJob

# These ask the master for the pillar, which may have a new document or new keys.
_READ_PILLAR = (".node_plan.survey", "state.sls")


class World(Protocol):
    """A job's only access to minions and time. Tests replace it with a simulated cluster."""

    def start(
        self, minions: list[str], function: str, kwargs: dict[str, Any], tell: Callable[[str], None]
    ) -> AbstractContextManager[SaltJob]:
        """Publish a Salt job for ``function``; ``tell`` receives the minions' progress lines."""

    def sync(self, minions: list[str], seconds: int) -> None:
        """Have ``minions`` fetch kvmha's modules."""

    def now(self) -> float:
        """Return the seconds since the epoch."""

    def clock(self) -> float:
        """Return the seconds of a monotonic clock, for timeouts."""

    def pause(self, seconds: float) -> None:
        """Sleep for ``seconds``."""


@immutable
class SaltWorld:
    """The real ``World``: the minions of the Salt master with ``opts``, and its clock."""

    opts: Mapping[str, Any]

    def start(
        self, minions: list[str], function: str, kwargs: dict[str, Any], tell: Callable[[str], None]
    ) -> AbstractContextManager[SaltJob]:
        """Publish a job whose replies are signed."""
        if kwargs.get("name", function).endswith(_READ_PILLAR):
            forget(self.opts, minions)
        return signed_client.start(self.opts["conf_file"], minions, function, kwargs, tell)

    def sync(self, minions: list[str], seconds: int) -> None:
        """Run ``saltutil.sync_all``."""
        signed_client.sync(self.opts["conf_file"], minions, timeout=seconds)

    now = staticmethod(time.time)
    clock = staticmethod(time.monotonic)
    pause = staticmethod(pause)

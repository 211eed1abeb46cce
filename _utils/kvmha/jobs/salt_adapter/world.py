"""The one interface through which the master reaches nodes and clock, and Salt behind it."""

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
    """All that a job knows of nodes and time. Tests put a simulated cluster here."""

    def start(
        self, minions: list[str], function: str, kwargs: dict[str, Any], tell: Callable[[str], None]
    ) -> AbstractContextManager[SaltJob]:
        """Publish ``function``. ``tell`` gets the progress lines of ``minions``."""

    def sync(self, minions: list[str], seconds: int) -> None:
        """Have ``minions`` fetch kvmha's modules."""

    def now(self) -> float:
        """Return the seconds since the epoch."""

    def clock(self) -> float:
        """Return seconds that only grow, for deadlines."""

    def pause(self, seconds: float) -> None:
        """Let ``seconds`` pass."""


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

"""What every kind of fault is made of."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import field
from pathlib import Path
from typing import Any

from kvmha.core.immutable import immutable
from kvmha.core.runner import Runner
from kvmha.model.cluster import ClusterSpec
from kvmha.operations.drills.faults.healing import FOLDER, Piece

Facts = Mapping[str, Any]


@immutable
class Moment:
    """The ``time`` at which several nodes make a fault, in seconds since 1970.

    It was ``lead`` seconds away when it was chosen, which limits the wait on a wrong clock.
    """

    time: float = 0.0
    lead: float = 0.0

    def left(self, now: float) -> float:
        """Return the seconds to wait for it."""
        return max(min(self.time - now, self.lead), 0.0)


AT_ONCE = Moment()


@immutable
class Here:
    """Where a fault is made: the node of ``spec``, and the facts of the faults before it.

    ``left`` is the time in seconds until the dead man's timer fires.
    """

    runner: Runner
    spec: ClusterSpec
    node: str
    standing: Sequence[Facts] = ()
    folder: Path = Path(FOLDER)
    left: float = 0.0


@immutable
class Prepared:
    """A fault that was looked at, and not made yet.

    ``facts`` are plain data that ``put`` and ``in_force`` need; ``does`` says what it would do.
    """

    facts: Facts
    does: tuple[str, ...]
    pieces: tuple[Piece, ...] = field(default=())


@immutable
class Kind:
    """How one kind of fault is looked at, made and found; ``prepare`` changes nothing.

    ``in_force`` is None for a fault of a moment.
    """

    prepare: Callable[[Here, Facts], Prepared]
    put: Callable[[Here, Facts], None]
    in_force: Callable[[Runner, Facts], bool] | None = None

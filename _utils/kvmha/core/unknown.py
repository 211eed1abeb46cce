"""A fact that could not be learned."""

from __future__ import annotations

from dataclasses import dataclass
from typing import final


@final
@dataclass(frozen=True)
class Unknown:
    """A fact is ``X | Unknown``, so that "none" and "could not ask" never look alike."""

    reason: str

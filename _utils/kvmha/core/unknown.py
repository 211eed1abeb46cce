"""A fact that could not be learned."""

from __future__ import annotations

from typing import final

from kvmha.core.immutable import immutable


@final
@immutable
class Unknown:
    """A fact is ``X | Unknown``, so that "none" and "could not ask" never look alike."""

    reason: str

"""Adapters of ``kvmha_observe``."""

from __future__ import annotations

from kvmha.compat.adapters import Answer, Salt, Spec, context


def readiness(salt: Salt, spec: Spec = None) -> Answer:
    """Changes nothing. Example: ``readiness``."""
    from kvmha.compat.readiness import answer  # noqa: PLC0415 - it imports much

    return answer(context(salt, spec))

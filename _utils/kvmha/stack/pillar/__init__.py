"""Loading and validation of the pillar. All errors are reported at once, with key and hint."""

from __future__ import annotations

from kvmha.stack.pillar.loader import allowance, doubts, load, load_own, load_part, load_storage

__all__ = ["allowance", "doubts", "load", "load_own", "load_part", "load_storage"]

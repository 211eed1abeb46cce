"""Loads and validates the pillar. All errors are reported at once, each with its key and a hint."""

from __future__ import annotations

from kvmha.stack.pillar.loader import allowance, doubts, load, load_own, load_part, load_storage

__all__ = ["allowance", "doubts", "load", "load_own", "load_part", "load_storage"]

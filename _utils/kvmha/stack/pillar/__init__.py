"""From the pillar to a cluster: all mistakes at once, each with its place and the next step."""

from __future__ import annotations

from kvmha.stack.pillar.loader import allowance, doubts, load, load_own, load_part, load_storage

__all__ = ["allowance", "doubts", "load", "load_own", "load_part", "load_storage"]

"""What a node's minion prepares once for all its jobs: see ``_grains/kvmha_preload.py``."""

from __future__ import annotations

import re
from collections.abc import Mapping
from contextlib import suppress
from importlib import import_module
from typing import Any

from kvmha.core import fingerprint
from kvmha.core.errors import KvmhaError
from kvmha.jobs.salt_adapter.seal import Keys

_FOR_JOBS = re.compile(
    r"/(on_node|node_plan|step_context|caller|validate)\.py$|/(readers|handlers)/"
)


def prepare(opts: Mapping[str, Any]) -> None:
    """Import the modules that jobs use most, and fill two caches that cannot become stale."""
    for path in filter(_FOR_JOBS.search, fingerprint.sources()):
        name = path.removesuffix(".py").removesuffix("/__init__").replace("/", ".")
        import_module(f"kvmha.{name}")
    fingerprint.fingerprint()
    with suppress(KvmhaError):  # a new minion has no key of the master yet
        Keys.with_master(opts)

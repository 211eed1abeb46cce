"""Which calls change a node, and their lines in a log. The lab's log is written by this, too."""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping
from typing import Any

PREFIX = "call "
_CHANGING = re.compile(
    r"state\.sls|kvmha_job\.(act|task)|.*apply"
    r"|filesystem\.write_test_files"
)
_NOT_SHOWN = ("spec", "expect", "confirm", "sealed", "pillar", "item", "mark", "__kwarg__")
_NOT_SHOWN += ("approved", "named")


def is_changing(function: str) -> bool:
    """Return True if ``function`` may change a node."""
    return bool(_CHANGING.fullmatch(function))


def line(minions: Iterable[str], function: str, kwargs: Mapping[str, Any]) -> str:
    """Return the line for one call, without digests and secrets."""
    if function in ("kvmha_job.act", "kvmha_job.task"):
        function, kwargs = kwargs["name"], kwargs["arguments"]
    if function.endswith((".apply_steps", ".apply_last_steps")):
        return f"{PREFIX}{', '.join(sorted(minions))}: {'; '.join(kwargs['request']['steps'])}"
    arguments = [
        f"{name}={','.join(value) if isinstance(value, list) else value}"
        for name, value in sorted(kwargs.items())
        if name not in _NOT_SHOWN
    ]
    return " ".join([f"{PREFIX}{', '.join(sorted(minions))}:", function, *arguments])

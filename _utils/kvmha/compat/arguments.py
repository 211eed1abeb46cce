"""Arguments that two releases took in different orders."""

from __future__ import annotations

import functools
from collections.abc import Callable
from typing import Any


def confirm_may_be_second(fence: Callable[..., Any]) -> Callable[..., Any]:
    """Let ``pacemaker.fence NODE TIMEOUT CONFIRM`` take ``NODE CONFIRM TIMEOUT``, too."""

    @functools.wraps(fence)
    def call(*args: Any, **kwargs: Any) -> Any:
        second = args[1] if len(args) > 1 else None
        if isinstance(second, str) and not second.isdigit() and "confirm" not in kwargs:
            return fence(args[0], *args[2:], confirm=second, **kwargs)
        return fence(*args, **kwargs)

    call.__wrapped__ = fence.__wrapped__  # type: ignore[attr-defined]  # Salt unwraps only once
    return call

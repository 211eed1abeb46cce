"""Measuring a function in a process of its own."""

from __future__ import annotations

import os
import time
import traceback
from collections.abc import Callable
from resource import struct_rusage

from kvmha.core.errors import KvmhaError


def forked(name: str, act: Callable[[], object]) -> tuple[float, struct_rusage]:
    """Return the seconds and the resources that ``act`` and its programs take."""
    began = time.monotonic()
    if (child := os.fork()) == 0:
        try:
            act()
        except BaseException:
            traceback.print_exc()
            os._exit(1)
        os._exit(0)
    _, status, usage = os.wait4(child, 0)
    if status:
        raise KvmhaError(f"{name} failed, see above")
    return time.monotonic() - began, usage

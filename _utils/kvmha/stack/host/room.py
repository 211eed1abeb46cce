"""Room on filesystems. A job leaves a reserve, because guests pause on a full one."""

from __future__ import annotations

import os
import shutil
from collections import Counter
from collections.abc import Iterable, Iterator, Mapping
from contextlib import contextmanager
from contextvars import ContextVar
from pathlib import Path

from kvmha.core.allowance import GROW
from kvmha.core.errors import KvmhaError
from kvmha.core.values import MIB, rounded_size

_RESERVE_PERCENT, _LARGEST_RESERVE = 3, 32 * 1024 * MIB
_GROW = f"free some space, or {GROW}"
_GAINS: ContextVar[Mapping[str, int]] = ContextVar("gains")


class NoRoom(KvmhaError):
    """A filesystem is too full for a job."""


def require(
    needs: Iterable[tuple[str | Path, int]], what: str, hint: str = _GROW, *, frees: bool = False
) -> None:
    """Raise NoRoom unless ``what`` fits; ``needs`` has paths, which may be new, and their bytes.

    A job that ``frees`` more than it takes may use the reserve.
    """
    sums: Counter[Path] = Counter()
    for path, size in needs:
        sums[_mount_of(path)] += size
    for mount, needed in sums.items():
        free, reserve = _free_and_reserve(mount)
        if needed + (0 if frees else reserve) > free:
            parts = [rounded_size(needed)] if needed > 0 else []
            parts += [] if frees else [f"a reserve of {rounded_size(reserve)}"]
            text = f"{what} needs {' and '.join(parts)} in {mount}"
            raise NoRoom(f"{text}, but only {rounded_size(free)} are free", hint=hint)


@contextmanager
def after_growth(gains: Mapping[str, int]) -> Iterator[None]:
    """Let a preview count the bytes that its deployment first adds to each mount point."""
    before = _GAINS.set(gains)
    try:
        yield
    finally:
        _GAINS.reset(before)


def keep_reserve(paths: Iterable[str | Path]) -> None:
    """Raise NoRoom if the filesystem of one of ``paths`` has less than its reserve left."""
    for mount in set(map(_mount_of, paths)):
        free, reserve = _free_and_reserve(mount)
        if free < reserve:
            raise NoRoom(f"{mount} is down to its reserve of {rounded_size(reserve)}", hint=_GROW)


def _free_and_reserve(mount: Path) -> tuple[int, int]:
    usage, gain = shutil.disk_usage(mount), _GAINS.get({}).get(str(mount), 0)
    return usage.free + gain, min((usage.total + gain) * _RESERVE_PERCENT // 100, _LARGEST_RESERVE)


def _mount_of(path: str | Path) -> Path:
    real = Path(path).resolve()
    return next(folder for folder in (real, *real.parents) if os.path.ismount(folder))

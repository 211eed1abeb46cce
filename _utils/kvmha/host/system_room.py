"""Room on filesystems. A job leaves a reserve, because guests pause on a full one."""

from __future__ import annotations

import os
import shutil
from collections import Counter
from collections.abc import Iterable
from pathlib import Path

from kvmha.core.errors import KvmhaError
from kvmha.core.values import MIB, rounded_size

_RESERVE_PERCENT, _LARGEST_RESERVE = 3, 32 * 1024 * MIB
_GROW = "free some space, or grow the filesystem"


class NoRoom(KvmhaError):
    """A filesystem is too full for a job."""


def require(needs: Iterable[tuple[str | Path, int]], what: str, hint: str = _GROW) -> None:
    """Raise NoRoom unless ``what`` fits; ``needs`` has paths, which may be new, and their bytes."""
    sums: Counter[Path] = Counter()
    for path, size in needs:
        sums[_mount_of(path)] += size
    for mount, needed in sums.items():
        free, reserve = _free_and_reserve(mount)
        if needed + reserve > free:
            own = f"{rounded_size(needed)} and " if needed > 0 else ""
            text = f"{what} needs {own}a reserve of {rounded_size(reserve)} in {mount}"
            raise NoRoom(f"{text}, but only {rounded_size(free)} are free", hint=hint)


def keep_reserve(paths: Iterable[str | Path]) -> None:
    """Raise NoRoom if the filesystem of one of ``paths`` has less than its reserve left."""
    for mount in set(map(_mount_of, paths)):
        free, reserve = _free_and_reserve(mount)
        if free < reserve:
            raise NoRoom(f"{mount} is down to its reserve of {rounded_size(reserve)}", hint=_GROW)


def _free_and_reserve(mount: Path) -> tuple[int, int]:
    usage = shutil.disk_usage(mount)
    return usage.free, min(usage.total * _RESERVE_PERCENT // 100, _LARGEST_RESERVE)


def _mount_of(path: str | Path) -> Path:
    real = Path(path).resolve()
    return next(folder for folder in (real, *real.parents) if os.path.ismount(folder))

"""Processes of this host, each by its folder of the kernel's (proc(5)); any may end meanwhile."""

from __future__ import annotations

import contextlib
from collections.abc import Iterator
from pathlib import Path


def processes(proc: Path = Path("/proc")) -> list[Path]:
    """Return the folders of all processes, in the order of their numbers."""
    return sorted(proc.glob("[1-9]*"), key=lambda process: int(process.name))


def name(process: Path) -> str:
    """Return what a process calls itself, 15 characters of it; empty when it has ended."""
    with contextlib.suppress(OSError):
        return (process / "comm").read_text(encoding="utf-8", errors="replace").strip()
    return ""


def link(path: Path) -> str:
    """Return where a link of a process leads, such as ``exe`` or ``ns/pid``; empty without it."""
    with contextlib.suppress(OSError):
        return str(path.readlink())
    return ""


def handles(process: Path) -> Iterator[Path]:
    """Yield the links to what a process has open."""
    with contextlib.suppress(OSError):  # it has ended, or is the kernel's
        yield from (process / "fd").iterdir()

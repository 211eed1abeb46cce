"""Runs a function as process 1 of new namespaces, with this machine's programs and no data."""

from __future__ import annotations

import ctypes
import gc
import os
import pickle
import signal
import traceback
from collections.abc import Callable
from pathlib import Path
from typing import Any

LIBC = ctypes.CDLL(None, use_errno=True)
SHARED = Path("/run/sweep")  # the only folder that outlives a case
BIND = 0x1000
_READ_ONLY, _REMOUNT, _ALL_PRIVATE = 0x1, 0x20, 0x44000
_NEW_MOUNTS, _NEW_PIDS, _NEW_UTS_IPC_NET = 0x20000, 0x20000000, 0x4C000000
_SET_PARENT_DEATH_SIGNAL = 1
_EMPTY = "/dev /etc /run /srv /sys /tmp /var /usr/local/sbin /usr/lib/ocf/resource.d"
_KEPT = """/dev/null /dev/zero /dev/urandom /etc/alternatives /etc/ld.so.cache /etc/passwd
    /etc/group /usr/lib/ocf/resource.d/heartbeat /usr/lib/ocf/resource.d/pacemaker"""


def mount(source: object, target: object, kind: str = "", flags: int = 0) -> None:
    if LIBC.mount(str(source).encode(), str(target).encode(), kind.encode(), flags, None):
        raise OSError(ctypes.get_errno(), f"cannot mount {source} on {target}")


def _unshare(kinds: int) -> None:
    if LIBC.unshare(kinds):
        raise OSError(ctypes.get_errno(), "cannot create namespaces; run this as root")


def unshare_mounts() -> None:
    _unshare(_NEW_MOUNTS)
    mount("none", "/", flags=_ALL_PRIVATE)


def write(path: str | Path, text: str = "", mode: int = 0o644) -> None:
    file = Path(path)
    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_text(text)
    file.chmod(mode)


def isolated(function: Callable[[], Any], shared: Path) -> Any:
    """Return the result of ``function``. All processes that it has started end with it."""
    own = os.open("/proc/self/ns/pid", os.O_RDONLY)
    _unshare(_NEW_PIDS)
    reader, writer = os.pipe()
    if not (child := os.fork()):
        try:
            gc.disable()  # it would copy all of the parent's memory
            LIBC.prctl(_SET_PARENT_DEATH_SIGNAL, signal.SIGKILL)
            try:
                _unshare(_NEW_UTS_IPC_NET)
                unshare_mounts()
                _hide_data(shared)
                result = function()
            except Exception:
                result = RuntimeError(traceback.format_exc())
            with os.fdopen(writer, "wb") as pipe:
                pickle.dump(result, pipe)
        finally:
            os._exit(0)
    LIBC.setns(own, _NEW_PIDS)
    os.close(own)
    os.close(writer)
    with os.fdopen(reader, "rb") as pipe:
        result = pickle.load(pipe)
    os.waitpid(child, 0)
    if isinstance(result, RuntimeError):
        raise result
    return result


def _hide_data(shared: Path) -> None:
    mount("proc", "/proc", "proc", _READ_ONLY)
    sources = {Path(path): Path(path) for path in _KEPT.split()} | {SHARED: shared}
    opened = {target: os.open(source, os.O_PATH) for target, source in sources.items()}
    for folder in _EMPTY.split():
        mount("tmpfs", folder, "tmpfs")
    for target, number in opened.items():
        source = Path(f"/proc/self/fd/{number}")
        if source.is_dir():
            target.mkdir()
        else:
            target.touch()
        mount(source, target, flags=BIND)
    mount("none", "/", flags=_REMOUNT | BIND | _READ_ONLY)
    links = {"/dev/fd": "/proc/self/fd", "/dev/stdin": "fd/0", "/dev/stderr": "fd/2"}
    for link, path in (links | {"/var/run": "/run", "/etc/mtab": "/proc/mounts"}).items():
        Path(link).symlink_to(path)
    os.chdir("/")

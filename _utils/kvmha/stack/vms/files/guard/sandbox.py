"""A sandbox with the host's programs and libraries, but without its other files and its network.

A program in it reaches the files that it has inherited, as ``/dev/fd/N``.
Sources: mount_namespaces(7), pivot_root(2), capabilities(7).
"""

from __future__ import annotations

import ctypes
import os
from collections.abc import Sequence
from pathlib import Path

from kvmha.core import files

_LIBC = ctypes.CDLL(None, use_errno=True)
# Looked up before the fork, at which another thread may hold the lock of the dynamic linker.
_CALLS = {name: _LIBC[name] for name in ("unshare", "mount", "pivot_root", "umount2", "prctl")}
_CLONE_NEWNS, _CLONE_NEWNET = 0x20000, 0x40000000
_MS_RDONLY, _MS_NOSUID, _MS_NODEV, _MS_REMOUNT = 1, 2, 4, 32
_MS_BIND, _MS_REC, _MS_PRIVATE, _MNT_DETACH = 1 << 12, 1 << 14, 1 << 18, 2
_PR_CAPBSET_DROP, _CAP_DAC_OVERRIDE = 24, 1
_CANNOT_EXECUTE = 126

_ROOT = Path("/sys")  # any folder that each host has, and from which nothing is needed
_PROGRAMS = [
    f"{prefix}/{name}"
    for prefix in ("", "/usr", "/usr/local")
    for name in ("bin", "sbin", "lib", "lib64")
]
_READ_ONLY = (*_PROGRAMS, "/etc/alternatives", "/etc/ld.so.cache")
# Through attr, qemu-nbd gives its socket an SELinux label.
_WRITABLE = ("/dev/fd", "/dev/null", "/dev/urandom", "/proc/thread-self/attr")


def enter(folders: Sequence[Path]) -> None:
    """Move this forked process into the sandbox, before its exec. ``folders`` stay accessible.

    Does nothing unless it runs as root. On failure, the process prints the reason and exits.
    """
    if os.geteuid():
        return
    try:
        last_capability = int(Path("/proc/sys/kernel/cap_last_cap").read_bytes())
        _call("unshare", _CLONE_NEWNS | _CLONE_NEWNET)
        _call("mount", 0, "/", 0, _MS_REC | _MS_PRIVATE, 0)
        _build_root(folders)
        os.chdir(_ROOT)
        _call("pivot_root", ".", ".")
        _call("umount2", ".", _MNT_DETACH)  # else it would keep all filesystems of the host mounted
        os.chdir("/")
        # Opening /dev/fd/N needs permission on its file, which may belong to QEMU's user.
        for capability in set(range(last_capability + 1)) - {_CAP_DAC_OVERRIDE}:
            _call("prctl", _PR_CAPBSET_DROP, capability, 0, 0, 0)
    except OSError as error:
        os.write(2, f"cannot create its mount and network namespaces: {error}".encode())
        os._exit(_CANNOT_EXECUTE)


def _build_root(folders: Sequence[Path]) -> None:
    _call("mount", "kvmha", _ROOT, "tmpfs", 0, "mode=700")
    for path in filter(Path.exists, map(Path, _READ_ONLY)):
        _make_read_only(_bind(path))
    for path in filter(Path.exists, (*map(Path, _WRITABLE), *folders)):
        _bind(path)
    _make_read_only(_ROOT)


def _bind(path: Path) -> Path:
    inside = files.below(_ROOT, str(path))
    folder = inside if path.is_dir() else inside.parent
    folder.mkdir(parents=True, exist_ok=True)
    if not inside.exists():
        inside.touch()
    _call("mount", path, inside, 0, _MS_BIND, 0)
    return inside


def _make_read_only(mount: Path) -> None:
    _call("mount", 0, mount, 0, _MS_REMOUNT | _MS_BIND | _MS_RDONLY | _MS_NOSUID | _MS_NODEV, 0)


def _call(name: str, *arguments: int | str | Path) -> None:
    words = (ctypes.c_ulong(it) if isinstance(it, int) else os.fsencode(it) for it in arguments)
    if _CALLS[name](*words):
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()), name)

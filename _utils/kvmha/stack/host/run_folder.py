"""Mounting the tmpfs on /run/kvmha while the agents use that folder.

Any program can fill /run. A full tmpfs still creates files but refuses their content, so an agent
would forget how long a fault has lasted.
"""

from __future__ import annotations

import os
from contextlib import suppress
from pathlib import Path

from kvmha.core import files
from kvmha.core.errors import CommandFailed
from kvmha.core.runner import Runner
from kvmha.stack.agents.state import RUN
from kvmha.stack.host.desired_boot import MOUNT_OPTIONS

_Versions = dict[Path, tuple[int, int]]  # by relative path: time and size
_FOLDER = (0, -1)


def mount(runner: Runner, root: Path) -> None:
    """Mount the tmpfs unless it is there, with the files and the locks of the folder."""
    folder, draft = files.below(root, RUN), files.below(root, f"{RUN}.new")
    _discard(runner, draft)  # of a killed run
    if folder.is_mount():
        return
    for point in (folder, draft):
        files.make_folder(point)
        # Debian's SELinux policy gives a service's folder a type on which nothing may be mounted.
        if label := files.label(point.parent):
            files.set_label(point, label)
    handle = os.open(folder, os.O_RDONLY)
    hidden = Path(f"/proc/{os.getpid()}/fd/{handle}")  # still reaches the files below the mount
    try:
        runner.run(["mount", "-t", "tmpfs", "-o", MOUNT_OPTIONS, "kvmha", str(draft)])
        _copy(runner, folder, draft)
        copied = _versions(draft)
        runner.run(["mount", "--bind", str(draft), str(folder)])
        _discard(runner, draft)
        _copy_changes(runner, hidden, folder, copied)
        _keep_locks(runner, hidden, folder)
    finally:
        os.close(handle)


def _discard(runner: Runner, draft: Path) -> None:
    if draft.is_mount():
        runner.run(["umount", "--lazy", str(draft)])
    files.remove_folder(draft)


def _copy(runner: Runner, folder: Path, draft: Path) -> None:
    argv = ["cp", "--archive", f"{folder}/.", str(draft)]
    for _ in range(3):
        with suppress(CommandFailed):  # a file has vanished meanwhile
            runner.run(argv)
            return
    runner.run(argv)


def _versions(folder: Path) -> _Versions:
    found = {}
    for parent, _, names in os.walk(folder):
        relative = Path(parent).relative_to(folder)
        found[relative] = _FOLDER
        for name in names:
            with suppress(FileNotFoundError):
                status = Path(parent, name).lstat()
                found[relative / name] = status.st_mtime_ns, status.st_size
    return found


def _copy_changes(runner: Runner, hidden: Path, folder: Path, copied: _Versions) -> None:
    """Repeat the changes between copy and mount, except for files that have changed again."""
    old, new = _versions(hidden), _versions(folder)
    for path in sorted(old.keys() | copied.keys()):
        if old.get(path) == copied.get(path) or new.get(path) != copied.get(path):
            continue
        if old.get(path) == _FOLDER:
            files.make_folder(folder / path)
        elif path in old:
            runner.run(["cp", "--archive", str(hidden / path), str(folder / path)])
        elif copied[path] != _FOLDER:
            files.remove(folder / path)


def _keep_locks(runner: Runner, hidden: Path, folder: Path) -> None:
    """Mount each locked file over its copy, so that no second process gets that lock.

    A mounted file cannot be deleted. That rules out a VM's hold, whose lock lasts only a moment.
    """
    locks = Path("/proc/locks").read_text().split()
    for path in _versions(hidden):
        status = (hidden / path).lstat()
        inode = f"{os.major(status.st_dev):02x}:{os.minor(status.st_dev):02x}:{status.st_ino}"
        if inode in locks and path.suffix != ".held" and (folder / path).is_file():
            places = [str(hidden / path), str(folder / path)]
            runner.run(["mount", "--no-canonicalize", "--bind", *places])

"""Creates virtlockd's lockspace directories, and links an old one to the new one during a move.

virtlockd opens a lease by its path, and follows symlinks. When it releases the lease, it deletes
that path. Moving the lockspace to another filesystem relies on both.

Except during a move, the directory is append-only, which prevents those deletions. The reason is
that a guest which pauses on an I/O error releases its leases. If the storage array refused the
write for such a deletion, the filesystem's journal would abort.
"""

from __future__ import annotations

import fcntl
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path

from kvmha.core import files


def is_in_use(folder: Path) -> bool:
    """Return True if ``folder`` is a real lockspace directory, or one that is half moved.

    It is False for the symlink that a completed ``forward`` leaves.
    """
    return not folder.is_symlink() and (folder.is_dir() or _next(folder).is_symlink())


def make(folder: Path) -> None:
    """Create the lockspace directory ``folder``, replacing any symlink left by an earlier move."""
    if folder.is_symlink():
        files.remove(folder)
    files.make_folder(folder, mode=0o700)


def forward(old: Path, new: Path) -> None:
    """Replace ``old`` with a symlink to ``new``, and link each held lease into ``new``.

    Replacing the directory takes two renames. If this host dies between them, the next start of a
    VM does the second rename.
    """
    files.set_append_only(new, False)
    if old.is_dir():
        files.set_append_only(old, False)
        _link_leases(old, new, _held(old))
        if not _next(old).is_symlink():
            files.link(new, _next(old))
        files.rename(old, _held(old))
    _link_leases(_held(old), new, _held(old))  # those that were acquired meanwhile
    if not old.is_symlink():
        files.rename(_next(old), old)


def has_old_leases(new: Path) -> bool:
    """Return True if a VM on any host still holds a lease on the former filesystem."""
    return any(map(_is_held, _links(new)))


def prune(new: Path) -> None:
    """Remove the links to leases that nobody holds, such as those of a host that has died."""
    for link in _links(new):
        with _locking(link) as is_free:
            if is_free and link.is_symlink():
                files.remove(link)


def forget(old: Path) -> None:
    """Delete the lease files that a move has left of the lockspace ``old``; its symlink stays."""
    files.remove_folder(_held(old))


def _link_leases(source: Path, new: Path, target: Path) -> None:
    for lease in source.iterdir():
        if not (new / lease.name).is_symlink() and _is_held(lease):
            files.remove(new / lease.name)
            files.link(target / lease.name, new / lease.name)
    files.sync(new)


def _is_held(lease: Path) -> bool:
    with _locking(lease) as is_free:
        return not is_free


@contextmanager
def _locking(lease: Path) -> Iterator[bool]:
    """Hold a shared lock on ``lease`` in the block; yield False if it is held exclusively."""
    with ExitStack() as stack:
        try:
            fcntl.lockf(stack.enter_context(files.reading(lease)), fcntl.LOCK_SH | fcntl.LOCK_NB)
            is_free = True
        except (BlockingIOError, FileNotFoundError) as error:
            is_free = isinstance(error, FileNotFoundError)
        yield is_free


def _links(folder: Path) -> list[Path]:
    return [path for path in folder.iterdir() if path.is_symlink()]


def _held(folder: Path) -> Path:
    return Path(f"{folder}-held")


def _next(folder: Path) -> Path:
    return Path(f"{folder}-next")

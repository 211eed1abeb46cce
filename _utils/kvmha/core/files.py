"""Safe file access: reading whole files, and the only code that creates or changes files.

Most of it runs as root, some of it in folders that belong to another user (Salt's cache, the folder
of node_exporter). So a path is resolved once, and everything after that uses descriptors. A new
file gets its owner and mode before its content. A symbolic link is followed only if it and its
folder belong to root or to the user we run as; otherwise UnsafePath is raised.
tests/checkout/test_writers.py keeps other ways of writing out of the code.
"""

from __future__ import annotations

import errno
import fcntl
import io
import os
import pwd
import secrets
import shutil
import stat
import struct
import tempfile
from collections.abc import Iterator
from contextlib import AbstractContextManager, contextmanager, suppress
from pathlib import Path, PosixPath
from typing import IO, BinaryIO

from kvmha.core import read_only
from kvmha.core.errors import UnsafePath
from kvmha.core.limits import FILE, Limit

_PATH = os.O_PATH | os.O_NOFOLLOW | os.O_CLOEXEC
_FOLDER = os.O_RDONLY | os.O_DIRECTORY | os.O_CLOEXEC
# Non-blocking: a FIFO that somebody put there must not stop us.
_FILE = os.O_NOFOLLOW | os.O_CLOEXEC | os.O_NONBLOCK
_FLAGS = {
    "append": os.O_WRONLY | os.O_APPEND | os.O_CREAT,
    "create": os.O_RDWR | os.O_CREAT | os.O_EXCL,
    "update": os.O_RDWR,
}
_LABEL = "security.selinux"
_GET_FLAGS, _SET_FLAGS, _APPEND_ONLY = 0x80086601, 0x40086602, 0x20  # ioctl_iflags(2)
_SCRATCH = ("/run/kvmha", "/var/cache/kvmha")
_MAX_LINKS = 40  # as the kernel: path_resolution(7)


class LinkFree(PosixPath):
    """A path in which symbolic links are never followed. Paths derived from it inherit that rule.

    Use it for files on a NAS: the server can make any link appear to belong to root.
    """


def below(root: Path, path: str) -> Path:
    """Return the absolute ``path`` relocated under ``root``, which is ``/`` except in tests."""
    return root / path.lstrip("/")


def read(path: str | Path, limit: Limit = FILE) -> str | None:
    """Return the text of ``path``, or None if there is no such file.

    Raises UnsafePath if another user could redirect the read with a symbolic link, or with a hard
    link in a shared folder. Raises KvmhaError if the file exceeds ``limit``. Bytes that are not
    UTF-8, as in old comments, are decoded with ``surrogateescape``; ``write`` restores them.
    """
    try:
        with io.TextIOWrapper(reading(path), "utf-8", errors="surrogateescape") as stream:
            limit.check(os.fstat(stream.fileno()).st_size, path)
            return stream.read()
    except FileNotFoundError:
        return None


def read_bytes(path: str | Path, limit: Limit) -> bytes | None:
    """Return the bytes of ``path``, or None if it does not exist; with the checks of ``read``."""
    with suppress(FileNotFoundError), reading(path) as stream:
        return content(stream, path, limit)
    return None


def content(stream: IO[bytes], name: str | Path, limit: Limit) -> bytes:
    """Read an open file, pipe or archive to its end; raise KvmhaError if it exceeds ``limit``."""
    limit.check(os.fstat(stream.fileno()).st_size, name)
    data = stream.read(limit.most + 1)
    limit.check(len(data), name)
    return data


def reading(path: str | Path) -> BinaryIO:
    """Open a file for reading, with the checks of ``read``; or raise FileNotFoundError."""
    try:
        return os.fdopen(_readable(path), "rb")
    except OSError as error:
        error.filename = str(path)
        raise


def trusted(path: str | Path) -> BinaryIO:
    """Open a file or block device like ``reading``, but refuse a file that others can write to.

    Use this for content that is checked before it is used: another user could change it in between.
    """
    handle = _readable(path, device=True)
    status = os.fstat(handle)
    if stat.S_ISREG(status.st_mode) and (
        status.st_uid not in _trusted_uids() or status.st_mode & 0o022
    ):
        os.close(handle)
        raise UnsafePath(path, "is writable by another user")
    return os.fdopen(handle, "rb")


def is_readable_by_others(path: str | Path) -> bool:
    """Return True if group or others may read the file ``path``; False if it does not exist."""
    try:
        with reading(path) as stream:
            return bool(os.fstat(stream.fileno()).st_mode & 0o044)
    except FileNotFoundError:
        return False


def write(path: str | Path, text: str | bytes, *, mode: int | None = None, owner: str = "") -> None:
    """Replace ``path`` atomically, durably; see ``replacing`` for ``mode`` and ``owner``."""
    data = text.encode(errors="surrogateescape") if isinstance(text, str) else text
    with replacing(path, mode=mode, owner=owner) as stream:
        stream.write(data)


def copy(source: str | Path, path: str | Path, *, mode: int | None = None) -> None:
    """Copy ``source`` to ``path`` atomically, with the checks of ``read`` and ``write``."""
    with reading(source) as reader, replacing(path, mode=mode) as writer:
        shutil.copyfileobj(reader, writer, 1024**2)


@contextmanager
def replacing(path: str | Path, *, mode: int | None = None, owner: str = "") -> Iterator[BinaryIO]:
    """Yield a stream whose content replaces ``path`` atomically if the block succeeds.

    Without ``mode``, the replaced file's mode and owner are kept; a new file gets 0644. With
    ``mode``, the file belongs to the user ``owner``, by default to the one we run as, so that
    nobody gains access by creating the file first. Missing folders are created. A symbolic link at
    ``path`` is replaced, not followed.

    The SELinux label is kept if the old file belongs to root or to us: services can read only files
    with the right label, and a new file would get the label of its folder.
    """
    with _changing(path, make=0o755) as (folder, name):
        replaced = _regular(name, folder)
        old = replaced if mode is None else None
        temporary = f".{name}.{secrets.token_hex(4)}"
        handle = os.open(temporary, _FLAGS["create"] | _FILE, 0o600, dir_fd=folder)
        try:
            with os.fdopen(handle, "wb") as stream:
                if owner:
                    _chown(handle, owner)
                elif old and os.geteuid() == 0:
                    os.fchown(handle, old.st_uid, old.st_gid)
                new_mode = 0o644 if mode is None else mode
                os.fchmod(handle, stat.S_IMODE(old.st_mode) if old else new_mode)
                if replaced and replaced.st_uid in _trusted_uids():
                    _copy_label(f"/proc/self/fd/{folder}/{name}", handle)
                elif str(path).startswith("/etc/"):  # a policy may take it for a run-time file
                    _copy_label(f"/proc/self/fd/{folder}/.", handle)
                yield stream
                stream.flush()
                os.fsync(handle)
            os.rename(temporary, name, src_dir_fd=folder, dst_dir_fd=folder)
            os.fsync(folder)
        except BaseException:
            with suppress(FileNotFoundError):
                os.unlink(temporary, dir_fd=folder)
            raise


def opened(path: str | Path, how: str, *, mode: int = 0o600) -> BinaryIO:
    """Open a file to write in place: a log, a lock, a disk image.

    ``how`` is ``append`` (creates a missing file), ``create`` (fails if it exists) or ``update``
    (fails if it is missing). ``mode`` applies to a new file. Raises UnsafePath for a symbolic link,
    another user's file, a file with a hard link, and anything but a regular file.
    """
    with _changing(path) as (folder, name):
        handle = os.open(name, _FLAGS[how] | _FILE, mode, dir_fd=folder)
        status = os.fstat(handle)
        ours = status.st_uid in _trusted_uids() and status.st_nlink == 1
        if not stat.S_ISREG(status.st_mode) or not ours:
            os.close(handle)
            raise UnsafePath(path, "is not a regular file owned by this user")
        os.set_blocking(handle, True)
        return os.fdopen(handle, "r+b" if how == "update" else "wb")


def resize(path: str | Path, size: int) -> None:
    """Truncate or extend a file that we own to ``size`` bytes; the added bytes are zeros."""
    with opened(path, "update") as stream:
        stream.truncate(size)


def set_value(path: str | Path, value: str) -> None:
    """Write one value to an existing kernel file below /sys or /proc."""
    with _changing(path) as (folder, name):
        handle = os.open(name, os.O_WRONLY | os.O_NOFOLLOW | os.O_CLOEXEC, dir_fd=folder)
        with os.fdopen(handle, "wb", buffering=0) as stream:
            stream.write(f"{value}\n".encode("ascii"))


def make_folder(path: str | Path, *, mode: int = 0o755, owner: str = "") -> None:
    """Create a folder and its missing parents, all with ``mode``; an existing one stays."""
    _refuse_if_read_only(path)
    handle = _walk(path, make=mode, owner=owner)
    os.close(handle)


def require_private(path: str | Path) -> None:
    """Raise UnsafePath unless ``path`` is a folder of ours that nobody else can write to."""
    handle = os.open(path, _PATH)
    try:
        status = os.fstat(handle)
    finally:
        os.close(handle)
    if (
        not stat.S_ISDIR(status.st_mode)
        or status.st_uid not in _trusted_uids()
        or status.st_mode & 0o022
    ):
        raise UnsafePath(path, "is not a private directory of this user")


def make_private(path: str | Path) -> None:
    """Set mode 0600 on a file that we own, such as one that another program created."""
    with opened(path, "update") as stream:
        os.fchmod(stream.fileno(), 0o600)


def chown(path: str | Path, owner: str) -> None:
    """Change the owner of the file or folder ``path`` to the user ``owner``."""
    with _changing(path) as (folder, name):
        handle = os.open(name, os.O_RDONLY | _FILE, dir_fd=folder)
        try:
            if os.fstat(handle).st_uid != pwd.getpwnam(owner).pw_uid:
                _chown(handle, owner)
        finally:
            os.close(handle)


def label(path: str | Path) -> str:
    """Return the SELinux label of ``path``, not of a link's target; empty if it has none."""
    try:
        return os.getxattr(path, _LABEL, follow_symlinks=False).rstrip(b"\0").decode()
    except OSError as error:
        if error.errno in (errno.ENODATA, errno.ENOTSUP):
            return ""
        raise


def set_label(path: str | Path, text: str) -> None:
    """Give ``path``, not a link's target, the SELinux label ``text``."""
    with _changing(path) as (folder, name):
        own = f"/proc/self/fd/{folder}/{name}"
        os.setxattr(own, _LABEL, f"{text}\0".encode(), follow_symlinks=False)


def is_append_only(folder: str | Path) -> bool:
    """Return True if ``folder`` has the flag of ``chattr +a``."""
    with _open_folder(folder) as handle:
        return bool(_flags(handle) & _APPEND_ONLY)


def set_append_only(folder: str | Path, is_on: bool) -> None:
    """Set or clear ``chattr +a``, which forbids deletions in ``folder`` and a new label on it."""
    _refuse_if_read_only(folder)
    with _open_folder(folder) as handle:
        if bool((flags := _flags(handle)) & _APPEND_ONLY) != is_on:
            fcntl.ioctl(handle, _SET_FLAGS, struct.pack("I", flags ^ _APPEND_ONLY))


def link(target: str | Path, path: str | Path) -> None:
    """Make ``path`` a new symbolic link to ``target``."""
    with _changing(path) as (folder, name):
        os.symlink(target, name, dir_fd=folder)


def rename(old: str | Path, new: str | Path, *, replace: bool = True) -> None:
    """Rename a file durably. Without ``replace``, raise FileExistsError if ``new`` exists."""
    with _changing(old) as (source, before), _changing(new) as (folder, name):
        if replace:
            os.rename(before, name, src_dir_fd=source, dst_dir_fd=folder)
        else:  # unlike a rename, a link fails when there is one already
            os.link(before, name, src_dir_fd=source, dst_dir_fd=folder, follow_symlinks=False)
            os.unlink(before, dir_fd=source)
        os.fsync(folder)


def remove(path: str | Path) -> None:
    """Remove a file or a symbolic link, if it exists."""
    with suppress(FileNotFoundError), _changing(path) as (folder, name):
        os.unlink(name, dir_fd=folder)


def remove_folder(path: str | Path) -> None:
    """Remove a folder recursively, if it exists. Symbolic links in it are not followed."""
    with suppress(FileNotFoundError), _changing(path) as (folder, name):
        shutil.rmtree(f"/proc/self/fd/{folder}/{name}")


def sync(path: str | Path) -> None:
    """Flush a file, or a folder's entries, to the disk, so that it survives a power loss."""
    handle = os.open(path, os.O_RDONLY)
    try:
        os.fsync(handle)
    finally:
        os.close(handle)


@contextmanager
def _open_folder(path: str | Path) -> Iterator[int]:
    handle = os.open(path, _FOLDER | os.O_NOFOLLOW)
    try:
        yield handle
    finally:
        os.close(handle)


def _flags(handle: int) -> int:
    return int(struct.unpack("I", fcntl.ioctl(handle, _GET_FLAGS, bytes(4)))[0])


def _refuse_if_read_only(path: str | Path) -> None:
    """Raise Refused if a Salt function that is declared read-only is about to change ``path``.

    Temporary files, run-time locks and caches are exempt.
    """
    if read_only.current():
        scratch = filter(None, (*_SCRATCH, tempfile.tempdir))
        if not any(map(Path(os.path.normpath(path)).is_relative_to, scratch)):
            read_only.refuse(f"change {path}")


def _changing(
    path: str | Path, *, make: int | None = None
) -> AbstractContextManager[tuple[int, str]]:
    """Open the folder of ``path`` like ``_parent``, unless a read-only call forbids the change."""
    _refuse_if_read_only(path)
    return _parent(path, make=make)


@contextmanager
def _parent(path: str | Path, *, make: int | None = None) -> Iterator[tuple[int, str]]:
    """Yield a descriptor of the folder of ``path``, and the file's name in it."""
    folder, name = os.path.split(path)  # pathlib would take longer than the system calls
    if name in ("", "."):
        folder, name = str(Path(path).parent), Path(path).name
    handle = _walk(LinkFree(folder) if isinstance(path, LinkFree) else folder or ".", make=make)
    try:
        yield handle, name
    except OSError as error:
        if error.errno and not str(error.filename).startswith("/"):  # a name in the folder, or none
            error.filename = str(path)
        raise
    finally:
        os.close(handle)


def _readable(path: str | Path, *, device: bool = False) -> int:
    """Open a file (with ``device``, also a block device), following only trusted symlinks."""
    here = path
    for _ in range(_MAX_LINKS):
        with _parent(here) as (folder, name):
            status = os.stat(name, dir_fd=folder, follow_symlinks=False)
            if not stat.S_ISLNK(status.st_mode):
                return _open_regular(path, name, folder, device)
            if isinstance(path, LinkFree):
                raise UnsafePath(path, "is a symbolic link")
            if {status.st_uid, os.fstat(folder).st_uid} - _trusted_uids():
                raise UnsafePath(
                    path, f"is, or leads to, {here}, a symbolic link owned by another user"
                )
            here = Path(here).parent / os.readlink(name, dir_fd=folder)
    raise OSError(errno.ELOOP, os.strerror(errno.ELOOP), str(path))


def _open_regular(path: str | Path, name: str, folder: int, device: bool) -> int:
    handle = os.open(name, os.O_RDONLY | _FILE, dir_fd=folder)
    status, above = os.fstat(handle), os.fstat(folder)
    # A folder's owner gains nothing by linking his own file, as Pacemaker does at each CIB write.
    is_shared = above.st_uid not in {*_trusted_uids(), status.st_uid} or above.st_mode & 0o022
    is_wanted = stat.S_ISREG(status.st_mode) or (device and stat.S_ISBLK(status.st_mode))
    why = "" if is_wanted else "is not a regular file"
    if is_shared and status.st_nlink > 1:
        why = why or "has a hard link that another user could have created"
    if why:
        os.close(handle)
        raise UnsafePath(path, why)
    return handle


def _walk(path: str | Path, *, make: int | None = None, owner: str = "") -> int:
    """Open a folder, one path component at a time; create missing ones with the mode ``make``."""
    absolute = str(path) if str(path).startswith("/") else f"{Path.cwd()}/{path}"
    names = [name for name in reversed(absolute.split("/")) if name]
    here, links = os.open("/", _PATH), 0
    try:
        while names:
            name = names.pop()
            try:
                below = os.open(name, _PATH, dir_fd=here)
            except FileNotFoundError:
                if make is None:
                    raise
                below = _make(name, here, make, owner)
            status = os.fstat(below)
            if stat.S_ISLNK(status.st_mode):
                links += 1
                target = os.readlink("", dir_fd=below)
                os.close(below)
                if isinstance(path, LinkFree):
                    raise UnsafePath(path, f"passes through {name}, a symbolic link")
                if {status.st_uid, os.fstat(here).st_uid} - _trusted_uids() or links > _MAX_LINKS:
                    raise UnsafePath(
                        path, f"passes through {name}, a symbolic link owned by another user"
                    )
                names += reversed(Path(target).parts)
                continue
            os.close(here)
            here = below
        return os.open(".", _FOLDER, dir_fd=here)
    except OSError as error:
        error.filename = str(path)
        raise
    finally:
        os.close(here)


def _make(name: str, folder: int, mode: int, owner: str) -> int:
    with suppress(FileExistsError):  # somebody was faster
        os.mkdir(name, 0o700, dir_fd=folder)
        made = os.open(name, _FOLDER | os.O_NOFOLLOW, dir_fd=folder)
        try:
            if os.fstat(made).st_uid == os.geteuid():
                os.fchmod(made, mode)
                if owner:
                    _chown(made, owner)
        finally:
            os.close(made)
    return os.open(name, _PATH, dir_fd=folder)


def _regular(name: str, folder: int) -> os.stat_result | None:
    try:
        status = os.stat(name, dir_fd=folder, follow_symlinks=False)
    except FileNotFoundError:
        return None
    return status if stat.S_ISREG(status.st_mode) else None


def _copy_label(path: str, handle: int) -> None:
    """Copy the SELinux label of ``path`` to the new file that is open as descriptor ``handle``.

    Errors are ignored, because two cases are normal. The file may have no label. Or SELinux is off
    and the file still has an old label, which only root can copy.
    """
    with suppress(OSError):
        os.setxattr(handle, _LABEL, os.getxattr(path, _LABEL, follow_symlinks=False))


def _chown(handle: int, owner: str) -> None:
    os.fchown(handle, pwd.getpwnam(owner).pw_uid, -1)


def _trusted_uids() -> set[int]:
    return {0, os.geteuid()}

"""Reading the directory of the backups, and removing from it. All of this runs in a child.

A killed child may complete one system call hours later. So files are written and deleted only in
folders whose random names are never used again, and only a rename publishes or hides a backup.
"""

from __future__ import annotations

import errno
import os
import secrets
import stat
import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import suppress
from functools import partial
from pathlib import Path

from kvmha.core import files, printable
from kvmha.core.errors import KvmhaError, of_system
from kvmha.core.wait import pause
from kvmha.model.cluster import ClusterSpec
from kvmha.stack.host import host
from kvmha.stack.vm_backup.format_records import Manifest
from kvmha.stack.vm_backup.store import source, store
from kvmha.stack.vm_backup.store.shelf import Shelf, Stored
from kvmha.stack.vm_backup.transfer.load import damage_mark
from kvmha.stack.vms.files.tasks.child import Advance

DRAFTS, _REMOVED = ".partial", ".removed-"
CONTACT_SECONDS = 30.0  # the limit where giving up loses no work
_ABANDONED_SECONDS = 2 * 86_400
# On a full NAS, backups must still begin: they expire old ones. Another probe removes our folder.
_HARMLESS = (errno.ENOSPC, errno.EDQUOT, errno.ENOENT)
# Mount points of the host's own disks, with the subvolumes of SUSE's root filesystem.
_OF_THE_HOST = ("/", "/home", "/opt", "/root", "/run", "/srv", "/tmp", "/usr", "/usr/local", "/var")


def mounted_folder(cluster: ClusterSpec, vm: str) -> Path:
    """Return the folder with the backups of ``vm``; raise KvmhaError unless the NAS is mounted."""
    folder, directory = store.folder_of(cluster, vm), Path(cluster.vm_backups.directory)
    if (point := _mount_point(folder.parents[1])) in _OF_THE_HOST:
        text = f"{directory} is not mounted: it lies on the host's own filesystem {point}"
        raise KvmhaError(text, hint="mount the storage for backups there, on all nodes")
    os.statvfs(directory)  # no cache answers this in the server's place
    return folder


def _mount_point(path: Path) -> str:
    mounts = host.mounts()
    return next((str(it) for it in (path, *path.parents) if str(it) in mounts), "/")


def try_folder(top: Path, node: str) -> None:
    """Raise KvmhaError unless ``node`` can make a private folder in the cluster's folder ``top``.

    It makes no file: no signal ends the wait for a file's data.
    """
    path = (top if top.is_dir() else top.parent) / f".probe-{node}"
    try:
        files.make_folder(path, mode=0o700)
        require_private(path)
    except OSError as error:
        if error.errno not in _HARMLESS:
            raise KvmhaError(f"{path.parent} is not writable: {error.strerror or error}") from None
    finally:
        with suppress(OSError):
            files.remove_folder(path)


def require_private(folder: Path) -> None:
    """Raise KvmhaError if every user can enter ``folder``, which was made with the mode 0700."""
    if is_open_to_all(folder) and folder.exists():  # another probe may have removed it
        point = _mount_point(folder)
        raise KvmhaError(
            f"{point} ignores file modes, so every local user could read the backups: mount it "
            "with dir_mode=0700 and without noperm or dynperm, or below a directory of mode 0700"
        )


def is_open_to_all(folder: Path) -> bool:
    """Return True if no mode keeps other users out of ``folder``, as far as it exists.

    With ``noperm``, SMB's client checks no mode, and with ``dynperm`` it shows modes that it then
    forgets. With ``multiuser``, the server checks each user (mount.cifs(8)).
    """
    point = _mount_point(folder)
    options = set(host.mount_options(point))
    if "multiuser" in options:
        return False
    guards = Path(point).parents if options & {"noperm", "dynperm"} else (folder, *folder.parents)
    return all(it.stat().st_mode & stat.S_IXOTH for it in guards if it.exists())


def survey(folder: Path, advance: Advance) -> Shelf:
    """Read each backup in ``folder`` once, and check it as a restore would, but for its data."""
    names, backups = store.names(folder), dict[str, Stored]()
    for done, name in enumerate(names):
        advance("reading the backups", done, len(names))
        chain: tuple[Manifest, ...] = ()
        try:
            it = store.manifest(folder, name)
            if it.vm != folder.name and it.vm.lower() == folder.name.lower():
                continue  # SMB gives both VMs the same folder
            if it.name != name:
                raise KvmhaError(f"{folder / name / store.MANIFEST} describes another backup")
            parent = backups.get(it.parent)
            chain = (it, *(parent.chain if parent else ()))
            backups[name] = Stored(chain, _checked_sizes(folder, chain, parent))
        except (KvmhaError, OSError) as error:
            os.statvfs(folder)  # raises if the cause is the server, not the backup
            backups[name] = Stored(chain, {}, printable.line(reason_of(error).message))
    return Shelf(folder, backups)


def _checked_sizes(
    folder: Path, chain: Sequence[Manifest], parent: Stored | None
) -> dict[str, int]:
    it = chain[0]
    if it.parent and (not parent or parent.error):
        raise KvmhaError(parent.error if parent else f"{folder / it.parent} is missing")
    source.check(folder, chain, firmware=False)
    sizes = {file: (folder / it.name / file).stat().st_size for file in it.checksums}
    if it.size not in (0, found := sum(sizes.values())):
        raise KvmhaError(f"the files of {folder / it.name} have {found} bytes, not {it.size}")
    for path in (folder / it.name / f"{disk.target}.qcow2" for disk in it.disks):
        if os.path.lexists(damage_mark(path)):
            raise KvmhaError(f"a restore or proof has found wrong data in {path}")
    return sizes


def hide(folder: Path, names: Sequence[str], advance: Advance) -> None:
    """Leave backups to ``sweep``: the newest first, so that each one that is left is whole."""
    for done, name in enumerate(sorted(names, reverse=True)):
        advance("removing backups", done, len(names))
        hidden = folder / f"{_REMOVED}{secrets.token_hex(8)}"
        once_closed(partial(files.rename, folder / name, hidden), seconds=10)


def sweep(folder: Path, owner: str, advance: Advance) -> list[str]:
    """Delete the ``leftovers``; return a note on each that stays until the next time."""
    paths, notes = list(leftovers(folder, owner)), []
    for done, path in enumerate(paths):
        advance("freeing space", done, len(paths))
        try:
            remove = files.remove_folder if path.is_dir() else files.remove
            once_closed(partial(remove, path), seconds=2)
        except OSError as error:
            notes.append(f"{path} is not deleted yet: {error.strerror or error}")
    return notes


def leftovers(folder: Path, owner: str) -> Iterator[Path]:
    """Yield hidden backups, the drafts of the VM with the ID ``owner``, and abandoned drafts."""
    yield from (path for path in store.entries(folder) if path.name.startswith(_REMOVED))
    if (folder / DRAFTS).is_symlink():
        return
    for path in store.entries(folder / DRAFTS):
        with suppress(OSError):  # another cluster may be at work there
            if path.name.startswith(f"{owner}-") or all(
                it.lstat().st_mtime < time.time() - _ABANDONED_SECONDS
                for it in (path, *store.entries(path))
            ):
                yield path


def once_closed(act: Callable[[], None], seconds: int) -> None:
    """Rename or remove a folder. SMB refuses while a client or virus scanner has a file open."""
    for _ in range(seconds):
        try:
            return act()
        except OSError as error:
            if error.errno not in (errno.EACCES, errno.EBUSY, errno.ENOTEMPTY):
                raise
        pause(1)
    return act()


def reason_of(error: KvmhaError | OSError) -> KvmhaError:
    """Return ``error`` as the user is told it."""
    return of_system(error) if isinstance(error, OSError) else error

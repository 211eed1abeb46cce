"""Changing the directory of the backups: a new one appears whole, and an old one goes whole."""

from __future__ import annotations

import hashlib
import os
from collections.abc import Callable, Iterator, Mapping
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import BinaryIO

from kvmha.core import files
from kvmha.core.errors import KvmhaError
from kvmha.core.values import MIB
from kvmha.host import system as host
from kvmha.spec.cluster import ClusterSpec
from kvmha.vm_backup import system_store as store
from kvmha.vm_backup.format_records import Manifest

SUMS = "SHA256SUMS"
_PARTIAL = ".partial"
# Mount points of the host's own disks, with the subvolumes of SUSE's root filesystem.
_OF_THE_HOST = ("/", "/home", "/opt", "/root", "/run", "/srv", "/tmp", "/usr", "/usr/local", "/var")


def mounted_folder(cluster: ClusterSpec, vm: str) -> Path:
    """Return the folder with the backups of ``vm``; raise KvmhaError unless the NAS is mounted."""
    folder, directory = store.folder_of(cluster, vm), Path(cluster.vm_backups.directory)
    real, mounts = directory.resolve(), host.mounts()
    point = next((str(path) for path in (real, *real.parents) if str(path) in mounts), "/")
    if point in _OF_THE_HOST:
        text = f"{directory} is not mounted: it lies on the host's own filesystem {point}"
        raise KvmhaError(text, hint="mount the storage for backups there, on all nodes")
    return folder


class Draft:
    """A backup that is being written into ``path``, which no listing shows."""

    def __init__(self, path: Path, stack: ExitStack) -> None:
        self.path, self._stack = path, stack
        self._streams: dict[str, BinaryIO] = {}

    def add(self, name: str, content: bytes = b"") -> Path:
        """Create a file for root alone; a program may fill it then. Return its path.

        It stays open: NFS reports a late write error only to those who had the file open by then.
        """
        path = self.path / name
        files.make_folder(path.parent, mode=0o700)
        files.write(path, content, mode=0o600)
        self._streams[name] = self._stack.enter_context(path.open("rb", buffering=0))
        return path

    def publish(self, manifest: Manifest, go_on: Callable[[], None]) -> Manifest:
        """Add the checksums, and give the backup its name. ``go_on`` may raise to give up."""
        manifest = replace(manifest, checksums=self._checksums(go_on))
        lines = (f"{digest}  {name}\n" for name, digest in manifest.checksums.items())
        files.write(self.path / SUMS, "".join(lines), mode=0o600)
        store.write(self.path / store.MANIFEST, manifest)
        files.rename(self.path, self.path.with_name(manifest.name))
        return manifest

    def _checksums(self, go_on: Callable[[], None]) -> Mapping[str, str]:
        """The files are hashed side by side, while the kernel writes them out."""
        with ThreadPoolExecutor(max_workers=8) as pool:
            digests = pool.map(partial(_sha256, go_on=go_on), self._streams.values())
            for name, stream in self._streams.items():
                try:
                    os.fsync(stream.fileno())
                except OSError as error:
                    error.filename = str(self.path / name)
                    raise
            return dict(zip(self._streams, digests, strict=True))


def _sha256(stream: BinaryIO, go_on: Callable[[], None]) -> str:
    digest = hashlib.sha256()
    while block := stream.read(MIB):
        digest.update(block)
        go_on()
    return digest.hexdigest()


@contextmanager
def draft(folder: Path) -> Iterator[Draft]:
    """Yield a new draft in the ``folder`` of a VM; it is removed unless it was published."""
    path = folder / _PARTIAL
    files.remove_folder(path)
    files.make_folder(path, mode=0o700)
    try:
        with ExitStack() as stack:
            yield Draft(path, stack)
    finally:
        files.remove_folder(path)


def whole_chain(folder: Path, name: str) -> list[Manifest]:
    """Return the chain of the backup ``name``; raise KvmhaError if one of its files is missing."""
    chain = store.chain(folder, name)
    for path in (folder / item.name / file for item in chain for file in item.checksums):
        if not path.is_file():
            raise KvmhaError(f"{path} is missing")
    return chain


def size_of(folder: Path, manifest: Manifest) -> int:
    """Return the bytes in the files of one backup."""
    return sum((folder / manifest.name / file).stat().st_size for file in manifest.checksums)


def expire(folder: Path, keep: int) -> list[str]:
    """Remove all but the last ``keep`` backups and those that they build on; return their names.

    Raises KvmhaError, and removes nothing, if it is not known what those build on.
    """
    names = store.names(folder)
    needed = {item.name for name in names[-keep:] for item in store.chain(folder, name)}
    expired = [name for name in names if name not in needed]
    for name in reversed(expired):  # so that each backup that is left can be restored
        files.rename(folder / name, folder / _PARTIAL)
        files.remove_folder(folder / _PARTIAL)
    return expired

"""Changing the directory of the backups: a new one appears whole, and an old one goes whole."""

from __future__ import annotations

import hashlib
import os
import threading
from collections.abc import Callable, Iterator
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import ExitStack, contextmanager
from dataclasses import replace
from pathlib import Path
from typing import BinaryIO

from kvmha.core import files
from kvmha.core.errors import KvmhaError
from kvmha.core.values import MIB
from kvmha.host import system as host
from kvmha.spec.cluster import ClusterSpec
from kvmha.vm_backup.format_records import Manifest
from kvmha.vm_backup.store import system as store

SUMS = "SHA256SUMS"
_PARTIAL = ".partial"
_FLUSH_SECONDS = 0.5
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
    """A backup that is being written into ``path``, which no listing shows.

    Its files are flushed and hashed in the background. ``go_on`` may raise to give up.
    """

    def __init__(self, path: Path, stack: ExitStack, go_on: Callable[[], None]) -> None:
        self.path, self._go_on = path, go_on
        self._streams = stack.enter_context(ExitStack())
        self._flusher = stack.enter_context(ThreadPoolExecutor(max_workers=1))
        self._hashers = stack.enter_context(ThreadPoolExecutor(max_workers=8))
        self._is_over = False
        stack.callback(setattr, self, "_is_over", True)
        self._flushes: list[Future[None]] = []
        self._digests: dict[str, Future[str]] = {}

    def add(self, name: str, content: bytes) -> None:
        """Add a small file."""
        with self.filling(name, content):
            pass

    @contextmanager
    def filling(self, name: str, content: bytes = b"") -> Iterator[None]:
        """Create a file for root alone, which programs may write until the block ends.

        It stays open: NFS reports a late write error only to those who had the file open by then.
        """
        path, filled = self.path / name, threading.Event()
        files.make_folder(path.parent, mode=0o700)
        files.write(path, content, mode=0o600)
        stream = self._streams.enter_context(path.open("rb", buffering=0))
        self._flushes.append(self._flusher.submit(_flush, stream, filled))
        try:
            yield
        finally:
            filled.set()
        self._digests[name] = self._hashers.submit(self._sha256, stream)

    def publish(self, manifest: Manifest) -> Manifest:
        """Add the checksums, and give the backup its name."""
        for flush in self._flushes:
            flush.result()
        checksums = {name: digest.result() for name, digest in self._digests.items()}
        self._go_on()
        manifest = replace(manifest, checksums=checksums)
        lines = (f"{digest}  {name}\n" for name, digest in checksums.items())
        files.write(self.path / SUMS, "".join(lines), mode=0o600)
        store.write(self.path / store.MANIFEST, manifest)
        files.rename(self.path, self.path.with_name(manifest.name))
        return manifest

    def _sha256(self, stream: BinaryIO) -> str:
        digest = hashlib.sha256()
        while block := stream.read(MIB):
            if self._is_over:
                raise KvmhaError("the backup was given up")
            digest.update(block)
            self._go_on()
        return digest.hexdigest()


def _flush(stream: BinaryIO, filled: threading.Event) -> None:
    """Keep the target busy from the start of a copy, and flush a last time after its end."""
    try:
        while not filled.wait(_FLUSH_SECONDS):
            os.fsync(stream.fileno())
        os.fsync(stream.fileno())
    except OSError as error:
        error.filename = str(stream.name)
        raise


@contextmanager
def draft(folder: Path, go_on: Callable[[], None]) -> Iterator[Draft]:
    """Yield a new draft in the ``folder`` of a VM; it is removed unless it was published."""
    path = folder / _PARTIAL
    files.remove_folder(path)
    files.make_folder(path, mode=0o700)
    try:
        with ExitStack() as stack:
            yield Draft(path, stack, go_on)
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

"""The files of a VM that is imported: the members of an OVA, or those beside an OVF or VMX.

They may lie on a NAS, so only a child process opens them: see ``in_child``.
"""

from __future__ import annotations

import hashlib
import os
import shlex
import tarfile
import unicodedata
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass, field
from itertools import islice
from pathlib import Path, PurePosixPath
from urllib.parse import unquote

from kvmha.core import files, limits
from kvmha.core.errors import KvmhaError, UnsafePath
from kvmha.core.immutable import immutable
from kvmha.core.values import MIB
from kvmha.model.cluster import ClusterSpec
from kvmha.stack.vms.files.tasks.child import Advance

READING = "checking the source"
COPY_AGAIN = "copy or export the VM again"


@immutable
class Member:
    """A file: ``length`` bytes from ``offset`` on in the open file ``descriptor``."""

    name: str
    descriptor: int
    offset: int
    length: int

    @property
    def path(self) -> str:
        """The open file, for a program that gets the descriptor."""
        return f"/dev/fd/{self.descriptor}"

    def read(self, begin: int, count: int) -> bytes:
        """Return at most ``count`` bytes from ``begin`` on."""
        count = min(count, self.length - begin)
        return os.pread(self.descriptor, count, self.offset + begin) if count > 0 else b""

    def whole(self) -> bytes:
        """Return the content of a text file."""
        limits.DESCRIPTOR.check(self.length, self.name)
        return self.read(0, self.length)

    def verify(self, checksum: str, advance: Advance) -> None:
        """Raise KvmhaError unless the content has ``checksum``."""
        algorithm, _, expected = checksum.partition(":")
        digest = hashlib.new(algorithm, usedforsecurity=False)
        for begin in range(0, self.length, MIB):
            digest.update(self.read(begin, MIB))
            advance(f"verifying {self.name}", begin, self.length)
        if digest.hexdigest() != expected:
            hint = f"{COPY_AGAIN}; if you have edited the file, remove its line from the .mf file"
            raise KvmhaError(f"{self.name} does not have the checksum in the manifest", hint=hint)


@dataclass
class Package:
    """``main`` names the OVF or VMX file; ``names`` are all files beside it."""

    path: Path
    stack: ExitStack
    advance: Advance
    main: str = ""
    names: list[str] = field(default_factory=list)
    obstacles: list[str] = field(default_factory=list)
    members: dict[str, Member] = field(default_factory=dict)
    statuses: dict[int, os.stat_result] = field(default_factory=dict)  # when each was opened

    def find(self, name: str) -> str:
        """Return the name that the file ``name`` has here, however it is spelled; or nothing."""
        name = name.removeprefix("./")
        similar = (other for other in self.names if _folded(other) == _folded(name))
        return name if name in self.names else next(similar, "")

    def member(self, name: str) -> Member:
        """Return the file ``name``, which stays open; raise KvmhaError if it cannot be used."""
        found = self.find(name)
        if not found:
            raise KvmhaError(f"{name} is missing", hint=f"{COPY_AGAIN}, with all of its files")
        if found not in self.members:
            descriptor = self.open_file(self.path.with_name(found))
            self.members[found] = Member(found, descriptor, 0, self.statuses[descriptor].st_size)
        return self.members[found]

    def open_file(self, path: Path) -> int:
        """Return a descriptor of a regular file that only root can change after its check."""
        if path.is_symlink() or not path.is_file():
            raise KvmhaError(f"{path} is a link, or not a file", hint="copy the file itself there")
        try:
            descriptor = self.stack.enter_context(files.trusted(path)).fileno()
        except UnsafePath as error:
            hint = f"chown root {shlex.quote(str(path))}; chmod go-w {shlex.quote(str(path))}"
            raise KvmhaError(error.message, hint=hint) from None
        self.statuses[descriptor] = os.fstat(descriptor)
        self.advance(READING, 0, 0)
        return descriptor

    def stamp(self) -> str:
        """Return what changes with any of the files that were opened."""
        statuses = ((name, self.statuses[file.descriptor]) for name, file in self.members.items())
        facts = sorted((name, status.st_size, int(status.st_mtime)) for name, status in statuses)
        return hashlib.sha256(repr((str(self.path), facts)).encode()).hexdigest()


@contextmanager
def opened(cluster: ClusterSpec, path: str, advance: Advance) -> Iterator[Package]:
    """Yield the package at ``path``; raise KvmhaError if it is none, or may not be there."""
    with ExitStack() as stack:
        package = Package(_permitted(cluster, path), stack, advance)
        if package.path.suffix.lower() == ".ova":
            _list_archive(package)
        else:
            package.main = package.path.name
            package.names = sorted(file.name for file in package.path.parent.iterdir())
        yield package


def _folded(name: str) -> str:
    """An OVF names a file by a URL, and macOS writes an accent as a character of its own."""
    return unicodedata.normalize("NFC", unquote(name)).lower()


def _permitted(cluster: ClusterSpec, text: str) -> Path:
    places = [filesystem.mount for filesystem in cluster.storage.filesystems]
    places += filter(None, [cluster.vm_backups.directory])
    path = Path(os.path.realpath(text))
    if not text.startswith("/") or not any(path.is_relative_to(Path(p).resolve()) for p in places):
        raise KvmhaError(
            f"{text} is neither on a cluster filesystem nor below vm_backups.directory",
            hint=f"copy it to a directory below {' or '.join(places)}, and give the full path",
        )
    if path.suffix.lower() not in (".ova", ".ovf", ".vmx"):
        raise KvmhaError(f"{text} is not an .ova, .ovf or .vmx file", hint="name that file")
    if not path.exists():
        raise KvmhaError(f"{text} does not exist", hint="give its path on the nodes")
    return path


def _list_archive(package: Package) -> None:
    """Find the members of an OVA. Nothing is unpacked."""
    name, descriptor = package.path.name, package.open_file(package.path)
    try:
        with (
            os.fdopen(descriptor, "rb", closefd=False) as stream,
            tarfile.TarFile(fileobj=stream) as archive,
        ):
            entries = list(islice(archive, limits.OVA_FILES.most + 1))
    except (tarfile.TarError, ValueError) as error:
        hint = f"{COPY_AGAIN}; if it is compressed, unpack it and name its .ovf file"
        raise KvmhaError(f"{name} is not a whole tar archive: {error}", hint=hint) from None
    limits.OVA_FILES.check(len(entries), name)
    plain: dict[PurePosixPath, tarfile.TarInfo] = {}
    for entry in entries:
        path = PurePosixPath(entry.name)
        if why := _objection(entry, is_repeated=path in plain):
            package.obstacles.append(f"{name}: {entry.name!r} {why} (hint: {COPY_AGAIN})")
        elif entry.isreg() and not path.name.startswith("._"):  # macOS adds those
            plain[path] = entry
    mains = [path for path in plain if path.suffix.lower() == ".ovf"]
    if len(mains) != 1:
        lines = [*package.obstacles, f"{name} has {len(mains)} .ovf files, expected 1"]
        raise KvmhaError("\n".join(lines), hint=COPY_AGAIN)
    package.members = {
        path.name: Member(path.name, descriptor, entry.offset_data, entry.size)
        for path, entry in plain.items()
        if path.parent == mains[0].parent
    }
    package.main, package.names = mains[0].name, list(package.members)


def _objection(entry: tarfile.TarInfo, *, is_repeated: bool) -> str:
    if entry.name.startswith("/") or ".." in entry.name.split("/"):
        return "names a file outside the archive"
    if entry.issparse() or not (entry.isreg() or entry.isdir()):
        return "is a link, or not a plain file"
    return "is in the archive twice" if is_repeated else ""

"""A backup while it is written, which no listing shows. All of this runs in a child."""

from __future__ import annotations

import hashlib
import re
import secrets
from collections.abc import Mapping, Sequence
from dataclasses import replace
from datetime import datetime, timezone
from itertools import count
from pathlib import Path

from kvmha.core import files
from kvmha.core.errors import KvmhaError
from kvmha.core.immutable import immutable
from kvmha.core.values import utc
from kvmha.stack.vm_backup.format_records import Manifest
from kvmha.stack.vm_backup.store import source, store
from kvmha.stack.vm_backup.store.directory import DRAFTS, once_closed, require_private
from kvmha.stack.vm_backup.transfer import stream
from kvmha.stack.vms.files.tasks.child import Advance

_SUMS, _NAME = "SHA256SUMS", "%Y%m%dT%H%M%SZ"
SMB_STATISTICS = Path("/proc/fs/cifs/Stats")


@immutable
class Draft:
    """The folder ``path``, which was made when SMB's client had counted ``reconnects``."""

    path: Path
    reconnects: str

    @classmethod
    def begin(cls, folder: Path, owner: str) -> Draft:
        """Make a draft in the ``folder`` of the VM with the ID ``owner``."""
        path = folder / DRAFTS / f"{owner}-{secrets.token_hex(4)}"
        files.make_folder(path, mode=0o700)
        require_private(path)  # a NAS that was full could not be tried
        return cls(path, _reconnects())

    def publish(
        self, manifest: Manifest, contents: Mapping[str, bytes], advance: Advance
    ) -> Manifest:
        """Add the files ``contents`` to the disks, check all as a restore would, and name it."""
        folder, checksums = self.path.parents[1], dict(manifest.checksums)
        for done, (file, content) in enumerate(contents.items()):
            advance("finishing", done, len(contents))
            files.make_folder((self.path / file).parent, mode=0o700)
            files.write(self.path / file, content, mode=0o600)
            checksums[file] = hashlib.sha256(content).hexdigest()
        if _reconnects() != self.reconnects:
            for file, digest in checksums.items():
                _read_back(self.path / file, digest, advance)
        manifest = replace(
            manifest,
            name=name_at(_time_of(manifest.name), store.names(folder)),  # a namesake may have it
            checksums=checksums,
            size=sum((self.path / file).stat().st_size for file in checksums),
        )
        below = store.chain(folder, manifest.parent) if manifest.parent else []
        try:
            source.check(folder, (manifest, *below), self.path)
        except KvmhaError as error:
            raise KvmhaError(f"a restore would refuse it: {error.message}") from None
        lines = (f"{digest}  {file}\n" for file, digest in checksums.items())
        files.write(self.path / _SUMS, "".join(lines), mode=0o600)
        store.write(self.path / store.MANIFEST, manifest)
        once_closed(lambda: files.rename(self.path, folder / manifest.name), seconds=60)
        return manifest


def name_at(now: float, taken: Sequence[str], after: str = "") -> str:
    """Return a free name. It follows ``after``, also within a second or on a slow clock."""
    first = max(now, _time_of(after) + 1)
    return next(name for time in count(first) if (name := utc(time, _NAME)) not in taken)


def _time_of(name: str) -> float:
    try:
        return datetime.strptime(name, _NAME).replace(tzinfo=timezone.utc).timestamp()
    except ValueError:
        return 0.0


def _reconnects() -> str:
    """After its server's crash, SMB goes on writing. Unlike NFS, it repeats no lost write."""
    return "".join(re.findall(r".* reconnects", files.read(SMB_STATISTICS) or ""))


def _read_back(path: Path, digest: str, advance: Advance) -> None:
    size = path.stat().st_size
    progress = stream.progress(advance, f"verifying {path.name}", size)
    with files.reading(path) as file:
        if stream.hashed(stream.read(file, size), lambda block: progress(len(block))) != digest:
            raise KvmhaError(f"the server has lost writes to {path}", hint="repeat the backup")

"""Copies a VM's folder to another filesystem, and then deletes whichever copy is unused."""

from __future__ import annotations

import re
import stat
from collections.abc import Collection, Iterator
from pathlib import Path

from kvmha.core import files, records, values
from kvmha.core.errors import KvmhaError, Refused
from kvmha.core.immutable import immutable
from kvmha.core.plan import DEPLOY
from kvmha.core.runner import Runner
from kvmha.stack.host import room
from kvmha.stack.vms.domain import overlays
from kvmha.stack.vms.domain.format import Element
from kvmha.stack.vms.files.tasks.tasks import STALL_SECONDS, Task

RECORD = ".relocation.json"
# With owner and SELinux label, but without the attributes in which libvirt counts a file's users.
_COPY = ("cp", "-aT", "--no-preserve=xattr", "--remove-destination", "--sparse=always")
_LARGE = 16 * values.MIB
_WITH_PATHS = re.compile(r"monitor|disks\.json|\.[^/]+\.json|\.snapshots/[^/]+/domain\.xml")


@immutable
class Relocation:
    """The record of a VM folder's move from ``old`` to ``new``: ``.relocation.json`` in both.

    ``files`` lists the files that may exist in both folders.
    """

    old: str
    new: str
    files: tuple[str, ...] = ()

    def spare(self, home: str) -> str:
        """Return whichever of the two folders is not ``home``."""
        return self.old if home == self.new else self.new


def begun(folder: str) -> Relocation | None:
    """Return the record of an unfinished move from or to ``folder``, or None."""
    path = Path(folder, RECORD)
    hint = f"see docs/how-to/change-filesystem.md#after-a-failure, then: {records.removal(path)}"
    return records.parse(Relocation, files.read(path), path, hint=hint)


def named(root: Element, folder: str) -> set[str]:
    """Return the paths below ``folder`` in the XML ``root``, with overlays mapped to their base."""
    paths = root.xpath("(//@* | //text())[starts-with(normalize-space(), $it)]", it=f"{folder}/")
    return {overlays.base_of(path.strip()) for path in paths}


def discard(record: Relocation, home: str, used: Collection[str]) -> None:
    """Delete the moved files from the folder that is not ``home``, except the ``used`` ones."""
    spare = Path(record.spare(home))
    present = set(_files(spare))
    for name in (*reversed(record.files), RECORD):  # the XML first
        if spare / name in present and overlays.base_of(str(spare / name)) not in used:
            files.remove(spare / name)
    for folder in sorted([spare, *spare.rglob("*")], reverse=True):
        if folder.is_dir() and not folder.is_symlink() and not any(folder.iterdir()):
            files.remove_folder(folder)
    files.sync(spare if spare.exists() else spare.parent)


class Copier:
    """Copies all files from the folder ``old`` to ``new``, except the disks in ``staying``."""

    def __init__(self, old: str, new: str, staying: Collection[str]) -> None:
        self.old, self.new, self.staying = old, new, staying
        self._xml = f"{Path(old).name}.xml"
        self._copied: dict[str, tuple[int, int]] = {}

    def refuse_taken(self, ours: Collection[str] = ()) -> None:
        """Raise Refused if the copy would overwrite a file that is not listed in ``ours``."""
        for name in self._versions():
            if overlays.base_of(name) not in ours and (path := Path(self.new, name)).exists():
                hint = f"rename or remove {path}"
                raise Refused(f"cannot move {self.old}: {path} already exists", hint=hint)

    def record(self, names: Collection[str] = ()) -> None:
        """Write ``.relocation.json`` to both folders, listing the files copied so far.

        ``names`` adds the files that are about to be copied.
        """
        listed = sorted({*self._copied, *names}, key=self._order)
        text = records.text_of(Relocation(self.old, self.new, tuple(listed)))
        for folder in (self.old, self.new):
            files.write(Path(folder, RECORD), text)

    def copy(self, runner: Runner, task: Task, *, only_large: bool = False) -> None:
        """Copy the files that are new or have changed since the last call."""
        due = {
            name: version
            for name, version in self._versions().items()
            if version != self._copied.get(name) and (version[0] > _LARGE or not only_large)
        }
        needs = ((self.new, _used(Path(self.old, name))) for name in due)
        room.require(needs, f"moving {self.old}")
        self.refuse_taken({overlays.base_of(name) for name in self._copied})
        self.record(due)
        with task.keeping_room(self.new):
            for name in sorted(due, key=self._order):
                self._copy(runner, task, name)
        self._copied |= due

    def require_current(self) -> None:
        """Raise KvmhaError unless all files are copied, and none has changed since."""
        if changed := self._versions().items() ^ self._copied.items():
            text = f"{self.old}/{min(changed)[0]} has changed while it was copied"
            raise KvmhaError(text, hint=DEPLOY)

    def _order(self, name: str) -> tuple[bool, str]:
        return name == self._xml, name

    def _versions(self) -> dict[str, tuple[int, int]]:
        """Return the size and time of each file, by its name in the folder."""
        paths = (it for it in _files(Path(self.old)) if it.name != RECORD)
        found = {it: it.lstat() for it in paths if overlays.base_of(str(it)) not in self.staying}
        return {
            str(path.relative_to(self.old)): (status.st_size, status.st_mtime_ns)
            for path, status in found.items()
        }

    def _copy(self, runner: Runner, task: Task, name: str) -> None:
        old, new = Path(self.old, name), Path(self.new, name)
        for part in reversed(Path(name).parents):
            if not (folder := self.new / part).exists():
                files.make_folder(folder, mode=stat.S_IMODE((self.old / part).stat().st_mode))
                runner.run(["chown", f"--reference={self.old / part}", str(folder)])
            files.sync(folder.parent)
        if name == self._xml or _WITH_PATHS.fullmatch(name):
            text = self._with_new_paths(files.read(old) or "")
            files.write(new, text, mode=stat.S_IMODE(old.stat().st_mode))
            return
        total = max(_used(old), 1)
        runner.follow(
            [*_COPY, str(old), str(new)],
            lambda _: task.report(f"copying {name}", min(100 * _used(new) // total, 100)),
            timeout=STALL_SECONDS,
        )
        if not new.is_symlink():
            files.sync(new)
        files.sync(new.parent)

    def _with_new_paths(self, text: str) -> str:
        def moved(path: re.Match[str]) -> str:
            return path[0] if overlays.base_of(path[0]) in self.staying else self.new + path[1]

        return re.sub(rf"""(?<![\w./-]){re.escape(self.old)}(/[^"'<\n]*)""", moved, text)


def _files(folder: Path) -> Iterator[Path]:
    return (path for path in folder.rglob("*") if path.is_symlink() or path.is_file())


def _used(path: Path) -> int:
    return path.lstat().st_blocks * values.SECTOR if path.exists() else 0

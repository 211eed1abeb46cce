"""Inspects disk images without qemu-img, and creates them atomically, never overwriting a file."""

from __future__ import annotations

import hashlib
import json
import os
import re
import tempfile
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import Any, BinaryIO

from kvmha.core import files, values
from kvmha.core.allowance import GROW
from kvmha.core.errors import KvmhaError, UnsafePath
from kvmha.core.immutable import immutable
from kvmha.core.memo import cached_query
from kvmha.core.runner import Runner
from kvmha.stack.host import room
from kvmha.stack.vms.domain.format_image import (
    HEADER,
    Image,
    identify,
    is_whole_qcow2,
    require_disk,
)
from kvmha.stack.vms.files.guard import guard

_BLOCK = values.MIB
_ZEROS = bytes(_BLOCK)
_ABANDONED = 86_400  # seconds until another node's unfinished file counts as abandoned
_PERCENT = re.compile(r"\((\d+)(?:\.\d+)?/100%\)")

OnProgress = Callable[[int], None]  # takes percents


@immutable
class Readable:
    """A checked image: qemu-img's ``options`` for it, and the open files that it consists of."""

    options: dict[str, Any]
    descriptors: tuple[int, ...] = ()
    hint: str = ""


def _ignore_progress(_percent: int) -> None:
    """Discard a progress report."""


@cached_query
def inspect(path: str | Path, *, format: str = "") -> Image | None:
    """Return the format and virtual size of the image at ``path``, None if there is none.

    Reads only the header and locks nothing, so it is safe while a VM runs. With ``format`` raw the
    content is not read at all: a guest can write any header to its disk.
    """
    try:
        with Path(path).open("rb") as stream:
            return _identified(stream, format)
    except FileNotFoundError:
        return None


def _identified(stream: BinaryIO, format: str = "") -> Image:
    head = b"" if format == "raw" else stream.read(HEADER)
    return identify(head, stream.seek(0, os.SEEK_END))


def tail(path: str | Path) -> tuple[int, str]:
    """Return the size of a text file in bytes and its last whole line; 0 and "" without one."""
    try:
        with Path(path).open("rb") as stream:
            size = stream.seek(0, os.SEEK_END)
            stream.seek(max(size - 4096, 0))
            whole = stream.read().rpartition(b"\n")[0]
    except FileNotFoundError:
        return 0, ""
    return size, whole.rpartition(b"\n")[2].decode(errors="replace").strip()


def verify(path: str | Path, checksum: str) -> None:
    """Raise KvmhaError unless the file matches ``checksum`` (``sha256:...`` or ``sha512:...``)."""
    name, _, expected = checksum.lower().partition(":")
    digest = hashlib.new(name)
    try:
        with files.trusted(path) as reader:
            while block := reader.read(_BLOCK):
                digest.update(block)
    except FileNotFoundError:
        raise KvmhaError(
            f"{path} does not exist on this node", hint="check the image's path in the pillar"
        ) from None
    if digest.hexdigest() != expected:
        raise KvmhaError(
            f"{path} has the wrong checksum: expected {name}:{expected}, found "
            f"{name}:{digest.hexdigest()}",
            hint="fetch the image again, or correct the checksum",
        )


def create(
    runner: Runner,
    path: str | Path,
    *,
    format: str,
    size: int,
    source: str = "",
    owner: str,
    on_progress: OnProgress = _ignore_progress,
) -> bool:
    """Create the image ``path``, empty or from ``source``; return False if it already exists.

    ``size`` is in bytes. The image is written in the same folder under a temporary name that
    contains ``owner`` (this node), synced, and renamed. If another node was faster, its file stays.
    Raises KvmhaError if ``source`` does not exist, refers to other files or is larger than
    ``size``, or the disk is full; UnsafePath if another user can write it; CommandFailed if
    qemu-img fails.
    """
    target = Path(path)
    files.make_folder(target.parent)
    partial = target.with_name(partial_name(target.name, owner))
    files.remove(partial)
    try:
        files.opened(partial, "create").close()
        if source:
            with _opened(source, size) as image:
                _require_room(runner, image, target)
                _fill(runner, partial, image, format, size, on_progress=on_progress)
        elif format == "raw":
            files.resize(partial, size)
        else:
            guard.run(runner, "create", "-q", "-f", format, partial, str(size))
        files.sync(partial)
        try:
            files.rename(partial, target, replace=False)
        except FileExistsError:
            return False
    except UnsafePath:
        raise
    except OSError as error:
        folder = target.parent
        raise KvmhaError(f"{target}: {error.strerror}", hint=f"see: df -h {folder}") from None
    finally:
        files.remove(partial)
    return True


def partial_name(name: str, owner: str) -> str:
    """Return the temporary name of the image ``name`` while the node ``owner`` creates it."""
    return f".{name}.{owner}.partial"


def leftovers(folder: str | Path, *, owner: str, xml: str) -> list[str]:
    """Return the temporary files that a killed run has left in ``folder``.

    Unfinished images of the node ``owner`` always count. Those of other nodes, and unfinished
    writes of the file ``xml``, count once they have not been modified for a day.
    """
    paths = []
    names = ((top, name) for top, folders, rest in os.walk(folder) for name in (*folders, *rest))
    for path in (Path(top, name) for top, name in names if name.startswith(".")):
        ours = path.name.endswith(f".{owner}.partial")
        if not ours and not path.name.endswith(".partial") and not _is_write_of(path.name, xml):
            continue
        try:
            if ours or time.time() - path.stat().st_mtime > _ABANDONED:
                paths.append(str(path))
        except FileNotFoundError:
            continue  # its maker has finished
    return sorted(paths)


def _is_write_of(name: str, xml: str) -> bool:
    """Return True if ``name`` is a temporary file of ``files.write`` for the file ``xml``."""
    return name.startswith(f".{xml}.") and len(name) == len(xml) + 10


def require_fit(source: str, size: int) -> None:
    """Raise KvmhaError unless ``source`` is a usable image that fits into ``size`` bytes."""
    with _opened(source, size):
        pass


def fill_device(
    runner: Runner,
    path: str,
    source: str | Path,
    *,
    size: int,
    end: int,
    begin: int = 0,
    on_progress: OnProgress = _ignore_progress,
) -> tuple[bytes, bytes]:
    """Write the image ``source`` to the block device ``path``, bypassing the page cache.

    ``size`` is the size of the device in bytes. Only the range from offset ``begin`` to ``end`` is
    written, because the device's areas outside that range identify an interrupted run. The image's
    data before and after the range is returned, for the caller to write last. Data on the device
    beyond the image is kept. Raises KvmhaError if ``source`` does not exist, refers to other files
    or is larger than the device.
    """
    with _opened(source, size) as whole:
        if whole.image.size > begin:
            target = guard.image(path, "raw") | {"offset": begin}
            options = ["-n", "-t", "none", "-O", "raw"]
            _convert(runner, options, whole, target, on_progress, part=(begin, end))
        return _part(runner, whole, 0, begin), _part(runner, whole, end, size)


def _part(runner: Runner, source: _Source, begin: int, end: int) -> bytes:
    if begin >= min(end, source.image.size):
        return b""
    with tempfile.TemporaryDirectory() as folder:
        piece = Path(folder, "piece")
        files.opened(piece, "create").close()
        _convert(runner, ["-O", "raw"], source, piece, _ignore_progress, part=(begin, end))
        return piece.read_bytes()


def _require_room(runner: Runner, source: _Source, target: Path) -> None:
    """Refuse a copy that would fill the filesystem: VMs on it would pause. Zeros take no space."""
    what = f"the content of {target.name}"
    with suppress(room.NoRoom):
        room.require([(target, source.image.size)], what)
        return
    if source.image.format == "raw":
        source.stream.seek(0)
        blocks = iter(lambda: source.stream.read(_BLOCK), b"")
        needed = sum(len(block) for block in blocks if not _ZEROS.startswith(block))
    else:
        needed = measure(runner, Readable(_options(source), (source.stream.fileno(),)))
    hint = f"free some space, put the disk elsewhere, or {GROW}"
    room.require([(target, needed)], what, hint)


def _fill(
    runner: Runner,
    partial: Path,
    source: _Source,
    format: str,
    size: int,
    *,
    on_progress: OnProgress,
) -> None:
    if source.image.format == format == "raw":
        _copy_sparse(source, partial, on_progress)
        files.resize(partial, size)
        return
    _convert(runner, ["-O", format], source, partial, on_progress)
    if source.image.size < size:
        guard.run(runner, "resize", "-q", "-f", format, partial, str(size))


@immutable
class _Source:
    """An open source image. It stays the one that is read, even if its path is replaced."""

    name: str
    stream: BinaryIO
    image: Image

    @property
    def path(self) -> str:
        """The ``/dev/fd`` path, valid here and in a child that inherits the descriptor."""
        return f"/dev/fd/{self.stream.fileno()}"


@contextmanager
def _opened(path: str | Path, size: int) -> Iterator[_Source]:
    """Open the image ``path``; raise KvmhaError unless it is standalone and fits ``size`` bytes."""
    try:
        stream = files.trusted(path)
    except FileNotFoundError:
        hint = "check disks[].source"
        raise KvmhaError(f"source {path} does not exist on this node", hint=hint) from None
    with stream:
        before = os.fstat(stream.fileno()).st_mtime_ns
        source = _Source(str(path), stream, _identified(stream))
        _refuse_unfit(source, size)
        yield source
        if os.fstat(stream.fileno()).st_mtime_ns != before:
            raise KvmhaError(f"{path} changed while it was being read", hint="repeat the command")


def _refuse_unfit(source: _Source, size: int) -> None:
    name, image = source.name, source.image
    if image.format == "raw":
        require_disk(os.pread(source.stream.fileno(), HEADER, 0), f"source {name}")
    if image.format not in ("raw", "qcow2"):
        raise KvmhaError(
            f"source {name} is a {image.format} image, expected raw or qcow2",
            hint=f"if you trust it: qemu-img convert -f {image.format} -O qcow2 {name} NEW",
        )
    if image.refers:
        raise KvmhaError(
            f"source {name} refers to {image.refers}, which could expose any file on this host",
            hint=f"if you trust it: qemu-img convert -f qcow2 -O qcow2 {name} NEW",
        )
    if image.size > size:
        raise KvmhaError(
            f"source {name} needs {values.size(image.size)}, but the disk has only "
            f"{values.size(size)}",
            hint="increase the size of the disk",
        )
    file, length = source.stream.fileno(), source.stream.seek(0, os.SEEK_END)
    if image.format == "qcow2" and not is_whole_qcow2(lambda at, n: os.pread(file, n, at), length):
        raise KvmhaError(f"source {name} is incomplete", hint="fetch the image again")


def _convert(
    runner: Runner,
    options: list[str],
    source: _Source,
    target: Path | guard.Options,
    on_progress: OnProgress,
    *,
    part: tuple[int, int] | None = None,
) -> None:
    """Copy ``source`` to ``target`` with qemu-img, which can read no other file.

    ``part`` limits the copy to a range of ``source``: its start and end in bytes.
    """
    opened = _options(source)
    if part:
        opened = {"driver": "raw", "offset": part[0], "file": opened}
        if part[1] < source.image.size:
            opened["size"] = part[1] - part[0]
    readable = Readable(opened, (source.stream.fileno(),), f"{source.path} is {source.name}")
    convert(runner, options, readable, target, on_progress)


def convert(
    runner: Runner,
    options: list[str],
    source: Readable,
    target: Path | guard.Options,
    on_progress: OnProgress,
) -> None:
    """Run ``qemu-img convert``. ``on_progress`` is called each second, and may raise to abort."""
    percent = 0

    def report(text: str) -> None:
        nonlocal percent
        percent = max([percent, *map(int, _PERCENT.findall(text))])
        on_progress(percent)

    _read(runner, ["convert", "-p", *options, source.options, target], source, report)


def measure(runner: Runner, source: Readable, on_tick: Callable[[], None] = lambda: None) -> int:
    """Return the maximum size in bytes of ``source`` when converted to qcow2."""
    output: list[str] = []
    arguments: list[guard.Argument] = ["measure", "--output=json", "-O", "qcow2", source.options]

    def keep(text: str) -> None:
        output.append(text)
        on_tick()

    _read(runner, arguments, source, keep)
    return int(json.loads("".join(output))["required"])


def _read(
    runner: Runner, arguments: list[guard.Argument], source: Readable, on_output: guard.OnOutput
) -> None:
    guard.follow(runner, arguments, on_output, descriptors=source.descriptors, hint=source.hint)


def _options(source: _Source) -> dict[str, Any]:
    return guard.image(source.path, source.image.format)


def _copy_sparse(source: _Source, target: Path, on_progress: OnProgress) -> None:
    """Copy the bytes of ``source``, leaving holes where it has nothing but zeros."""
    whole, done, last = max(source.image.size, 1), 0, -1
    source.stream.seek(0)
    with files.opened(target, "update") as writer:
        while block := source.stream.read(_BLOCK):
            if _ZEROS.startswith(block):
                writer.seek(len(block), os.SEEK_CUR)
            else:
                writer.write(block)
            done += len(block)
            if 100 * done // whole > last:
                last = 100 * done // whole
                on_progress(last)

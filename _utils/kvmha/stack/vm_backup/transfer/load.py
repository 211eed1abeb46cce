"""A chain of untrusted qcow2 files on the NAS into one disk, verified in passing."""

from __future__ import annotations

import itertools
import os
from collections.abc import Callable, Sequence
from contextlib import suppress
from pathlib import Path
from typing import BinaryIO

from kvmha.core import files, printable
from kvmha.core.errors import KvmhaError, UnsafePath
from kvmha.core.immutable import immutable
from kvmha.core.runner import Runner
from kvmha.core.values import MIB
from kvmha.stack.vm_backup.transfer import nbd, stream
from kvmha.stack.vm_backup.transfer.clusters import SPAN, Clusters, extents_of, pieces, units
from kvmha.stack.vm_backup.transfer.format_qcow2 import LARGEST, Layout, Malformed, Reader
from kvmha.stack.vms.files.guard import guard
from kvmha.stack.vms.files.tasks.child import Advance
from kvmha.stack.vms.files.tasks.tasks import Task

_Write = Callable[[int, memoryview], None]
_FLUSH_BYTES, _ZERO_BYTES = 32 * MIB, 16 * MIB


class Damaged(KvmhaError):
    """A backup is not what was saved."""


@immutable
class Layer:
    """A file in the folder of a backup. ``size`` is that of the disk."""

    path: Path
    sha256: str
    size: int


def damage_mark(path: Path) -> Path:
    """Return the file that exists if the last reader of the layer ``path`` found it damaged."""
    return path.with_name(f"{path.name}.damaged")


def verify(task: Task, layers: Sequence[Layer]) -> None:
    """Raise Damaged unless ``load`` would accept ``layers``."""

    def read(advance: Advance) -> None:
        _read_chain(layers, lambda _offset, _data: None, advance, "verifying")

    task.apart(read, layers[0].path.parent.parent)


def load(
    task: Task, runner: Runner, layers: Sequence[Layer], target: Path, *, format: str, size: int
) -> None:
    """Write ``layers``, the full one last, and zeros up to ``size`` to ``target``, durably.

    That is a block device, or a file that does not exist yet. After an error, such as Damaged, its
    content is undefined.
    """

    def copy(advance: Advance) -> None:
        written, unflushed = Clusters(), 0

        def write(offset: int, data: memoryview) -> None:
            nonlocal unflushed
            disk.write(offset, data)
            written.add(offset, len(data))
            if (unflushed := unflushed + len(data)) >= _FLUSH_BYTES:
                unflushed = 0
                disk.flush()

        with nbd.connected(export) as disk:
            _read_chain(layers, write, advance, "restoring")
            if is_device:
                count = stream.progress(advance, f"zeroing the rest of {target}", size)
                _zero_rest(disk, written, layers[0].size, size, count)
            disk.wait()
            disk.flush()
            disk.wait()

    if layers[0].size > min(size, LARGEST):
        raise _damaged(layers[0], f"its disk does not fit into {target}")
    if not (is_device := target.is_block_device()):
        _create(target, format, size)
    cache = f"--cache={'none' if is_device else 'writeback'}"
    with nbd.served(runner, guard.image(target, format), cache, "--discard=unmap") as export:
        task.apart(copy, layers[0].path.parent.parent)


def _create(path: Path, image_format: str, size: int) -> None:
    with files.opened(path, "create") as file:
        if image_format == "qcow2":
            file.writelines(Layout(size, Clusters(), Clusters()).stream("", lambda _extents: ()))
    if image_format == "raw":
        files.resize(path, size)
    files.sync(path)  # QEMU flushes only a file that it has written to


def _zero_rest(
    disk: nbd.Client, written: Clusters, saved: int, size: int, count: stream.Progress
) -> None:
    gaps = (extents_of(table, ~written.mask(table)) for table in range(units(saved, SPAN)))
    within, reached = pieces(itertools.chain.from_iterable(gaps), saved, _ZERO_BYTES), 0
    for offset, length in itertools.chain(within, pieces([(saved, size)], size, _ZERO_BYTES)):
        disk.zero(offset, length)
        count(offset - reached)
        reached = offset


def _read_chain(layers: Sequence[Layer], write: _Write, advance: Advance, verb: str) -> None:
    """The newest layer comes first and hides the others' clusters, so none is written twice."""
    stage, hidden = f"{verb} {layers[0].path.stem}", Clusters()
    lengths: list[int] = []
    for layer in layers:
        advance(stage, len(lengths), 0)
        with _opened(layer) as file:
            lengths.append(os.fstat(file.fileno()).st_size)
    count = stream.progress(advance, stage, sum(lengths))
    backings = [*(f"../{it.path.parent.name}/{it.path.name}" for it in layers[1:]), ""]
    for layer, length, backing in zip(layers, lengths, backings, strict=True):
        reader = Reader(length, layers[0].size, backing, hidden)
        try:
            while not reader.is_done:
                _read_layer(layer, length, reader, write, count)
        except Damaged:
            with suppress(KvmhaError, OSError):  # the NAS may be read-only
                files.opened(damage_mark(layer.path), "create").close()
            raise
        with suppress(KvmhaError, OSError):
            files.remove(damage_mark(layer.path))


def _read_layer(
    layer: Layer, length: int, reader: Reader, write: _Write, count: stream.Progress
) -> None:
    places = itertools.count(0, MIB)

    def use(block: bytes) -> None:
        if len(block) < min(MIB, length - (place := next(places))):
            raise Malformed("it is truncated")
        for offset, data in reader.feed(place, block):
            write(offset, data)
        count(len(block))

    try:
        with _opened(layer) as file:
            digest = stream.hashed(stream.read(file, length), use)
    except Malformed as error:
        raise _damaged(layer, error.message) from None
    except OSError as error:
        error.filename = str(layer.path)
        raise
    if digest != layer.sha256:
        raise _damaged(layer, "its checksum is wrong")


def _opened(layer: Layer) -> BinaryIO:
    if layer.path.is_symlink() or layer.path.parent.is_symlink():
        raise _damaged(layer, "a symbolic link leads to it")
    try:
        return files.reading(layer.path)
    except FileNotFoundError:
        raise _damaged(layer, "it is missing") from None
    except UnsafePath as error:
        raise _damaged(layer, str(error.strerror)) from None


def _damaged(layer: Layer, why: str) -> Damaged:
    vm = layer.path.parent.parent.name
    hint = f"choose another backup=NAME from: salt-run kvmha.vm_backups {vm}"
    return Damaged(printable.line(f"{layer.path} is damaged: {why}"), hint=hint)

"""Lists, creates and merges the files of one disk: its base image and its snapshot overlays."""

from __future__ import annotations

import glob
import re
from collections.abc import Iterator, Sequence
from pathlib import Path

from kvmha.core import files
from kvmha.core.immutable import immutable
from kvmha.core.runner import Runner
from kvmha.stack.vms.domain import overlays
from kvmha.stack.vms.domain.format import Element
from kvmha.stack.vms.files.guard import chains, guard
from kvmha.stack.vms.files.images import OnProgress


@immutable
class Layer:
    """A disk's base image or overlay, with its virtual ``size`` and allocated (``used``) bytes."""

    path: str
    format: str
    size: int
    used: int
    bitmaps: tuple[str, ...] = ()


def existing(path: str) -> list[str]:
    """Return the existing base image and overlays of the disk of ``path``, base first."""
    base = overlays.base_of(path)
    folder, _, name = base.rpartition("/")
    beside = (f"{folder}/{it.name}" for it in Path(base).parent.glob(f"{glob.escape(name)}*"))
    return sorted((it for it in beside if overlays.base_of(it) == base), key=overlays.layer_of)


def passed_over(root: Element) -> Iterator[str]:
    """Yield each overlay that is newer than the file that the XML ``root`` uses for its disk."""
    for path in map(overlays.file_of, overlays.disks(root).values()):
        yield from (it for it in existing(path) if overlays.layer_of(it) > overlays.layer_of(path))


def chain(runner: Runner, path: str, format: str = overlays.FORMAT) -> list[Layer]:
    """Return the backing chain from ``path`` down to the disk's base. Safe while a VM runs."""
    layers = []
    for it in chains.walk(path, format):
        image = guard.image(it.path, it.format)
        bitmaps = guard.bitmaps(runner, image) if it.header.has_bitmaps else {}
        layers.append(Layer(it.path, it.format, it.size, it.used, tuple(bitmaps)))
        if not overlays.layer_of(it.path):
            break
    return layers


def create(runner: Runner, path: str, below: Layer, size: int = 0) -> None:
    """Create the empty overlay ``path`` on top of the layer ``below``.

    The overlay names its backing file without a directory, so that file must be in the same folder.
    """
    files.opened(path, "create").close()
    options = ["-q", "-f", overlays.FORMAT, *_backing(below)]
    guard.run(runner, "create", *options, Path(path), str(size or below.size))
    chain(runner, path)  # fails if QEMU could not follow the name
    files.sync(path)
    files.sync(Path(path).parent)


def drop_bitmaps(runner: Runner, layers: Sequence[Layer]) -> None:
    """Remove all dirty bitmaps from ``layers``, so that the next backup is a full one.

    It starts at the top, because a bitmap counts as valid as long as the top file has it.
    """
    for layer in layers:
        for name in layer.bitmaps:
            guard.run(runner, "bitmap", "--remove", guard.image(layer.path, layer.format), name)


def merge(
    runner: Runner,
    layers: Sequence[Layer],
    index: int,
    on_percent: OnProgress,
    places: Sequence[str],
) -> None:
    """Commit ``layers[index]`` into its backing file, and rebase the next overlay onto that file.

    ``layers`` is ordered top first. No VM may be using the disk. ``places`` lists the locations in
    which the base image may have backing files of its own.
    """
    image = chains.image(layers[index].path, overlays.FORMAT, places)
    drop_bitmaps(runner, layers)
    below = layers[index + 1]
    percents = [0]

    def on_output(text: str) -> None:
        percents.extend(map(int, re.findall(r"\((\d+)\.\d+/100%", text)))
        on_percent(percents[-1])

    guard.follow(runner, ["commit", "-p", "-d", image], on_output)
    files.sync(below.path)
    if index:
        above = Path(layers[index - 1].path)
        guard.run(runner, "rebase", "-f", overlays.FORMAT, *_backing(below), above)


def _backing(below: Layer) -> list[str]:
    """Return qemu-img's backing file options, with a relative name so the files can move."""
    return ["-u", "-F", below.format, "-b", Path(below.path).name]

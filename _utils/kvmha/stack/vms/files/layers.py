"""The files of one disk, its base and overlays, and what ``qemu-img`` does to them."""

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
    """One file: the guest sees ``size`` bytes, and ``used`` bytes of the filesystem are taken."""

    path: str
    format: str
    size: int
    used: int
    bitmaps: tuple[str, ...] = ()


def existing(path: str) -> list[str]:
    """Return the files that exist of the disk that has the file ``path``: base first, top last."""
    base = overlays.base_of(path)
    folder, _, name = base.rpartition("/")
    beside = (f"{folder}/{it.name}" for it in Path(base).parent.glob(f"{glob.escape(name)}*"))
    return sorted((it for it in beside if overlays.base_of(it) == base), key=overlays.layer_of)


def passed_over(root: Element) -> Iterator[str]:
    """Yield the overlays that are newer than the files that the domain ``root`` names."""
    for path in map(overlays.file_of, overlays.disks(root).values()):
        yield from (it for it in existing(path) if overlays.layer_of(it) > overlays.layer_of(path))


def chain(runner: Runner, path: str, format: str = overlays.FORMAT) -> list[Layer]:
    """Return ``path`` and the files that it stands on, down to its base. Safe while a VM runs."""
    layers = []
    for it in chains.walk(path, format):
        image = guard.image(it.path, it.format)
        bitmaps = guard.bitmaps(runner, image) if it.header.has_bitmaps else {}
        layers.append(Layer(it.path, it.format, it.size, it.used, tuple(bitmaps)))
        if not overlays.layer_of(it.path):
            break
    return layers


def create(runner: Runner, path: str, below: Layer, size: int = 0) -> None:
    """Make the empty overlay ``path`` on the file beside it that has the name of ``below``."""
    files.opened(path, "create").close()
    options = ["-q", "-f", overlays.FORMAT, *_backing(below)]
    guard.run(runner, "create", *options, Path(path), str(size or below.size))
    chain(runner, path)  # fails if QEMU could not follow the name
    files.sync(path)
    files.sync(Path(path).parent)


def drop_bitmaps(runner: Runner, layers: Sequence[Layer]) -> None:
    """Make the next backup a full one. From the top: a bitmap counts while the top has it."""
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
    """Write ``layers[index]`` into the next file, and put the one above it there. No VM may run.

    A base may have backing files in ``places``.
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
    """The name is relative, so that the files can move together."""
    return ["-u", "-F", below.format, "-b", Path(below.path).name]

"""Which filesystems and physical volumes grow, by the sizes that all hosts see."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from dataclasses import replace

from kvmha.core.immutable import immutable
from kvmha.core.plan import DEPLOY, Action, Change, Plan
from kvmha.core.values import MIB, rounded_size
from kvmha.stack.storage.growth.format import Geometry

FILESYSTEM, PHYSICAL_VOLUME = "filesystem", "pv"
# More than any of them leaves unused: GFS2's smallest resource group is 32 MiB, plus alignment.
LEAST = 128 * MIB
_MANUAL = "docs/how-to/filesystems.md#grow-a-filesystem"


@immutable
class Layer:
    """A filesystem, or a physical volume of ``group``, as one host sees it.

    ``device_size`` is None for a logical volume that is not active there, and so has no old size.
    Only a host that can grow the layer has its ``size``, and the size that is ``possible``.
    """

    kind: str
    name: str
    device: str
    device_size: int | None
    group: str = ""
    size: int = 0
    possible: int = 0
    note: str = ""

    @property
    def gain(self) -> int:
        """The bytes by which it would grow."""
        return self.possible - self.size if self.possible - self.size >= LEAST else 0

    @property
    def title(self) -> str:
        """Its name in a message."""
        return f"{'filesystem' if self.kind == FILESYSTEM else 'physical volume'} {self.name}"

    def measured(self, geometry: Geometry) -> Layer:
        """Return the layer with its sizes."""
        room, note = (self.device_size or 0) - geometry.overhead, self.note
        if geometry.limit and room > geometry.limit:
            room = geometry.limit
            note = f"{self.title} grows to at most {rounded_size(room)}: see {_MANUAL}"
        return replace(self, size=geometry.size, possible=room - room % geometry.unit, note=note)


@immutable
class Growth:
    """The ``plan``, and for each of its changes the host that makes it, with its layer."""

    plan: Plan
    work: tuple[tuple[str, Layer], ...]


def growth(
    kind: str,
    hosts: Collection[str],
    seen: Mapping[str, Sequence[Layer]],
    only: Collection[str] | None = None,
) -> Growth:
    """Return the growth of the layers of ``kind``. It waits for ``hosts`` that are not ``seen``.

    ``only`` limits it to the changes with these addresses.
    """
    by_name: dict[str, dict[str, Layer]] = {}
    for host in hosts:
        for layer in seen.get(host, ()):
            if layer.kind == kind:
                by_name.setdefault(layer.name, {})[host] = layer
    work, notes = [], []
    for views in by_name.values():
        host, layer = max(views.items(), key=lambda view: view[1].gain)
        notes += [view.note for view in views.values() if view.note]
        unheard = ", ".join(name for name in hosts if name not in views)
        if disagreement := _disagreement(layer, views):
            notes.append(disagreement)
        elif layer.gain and unheard:
            hint = f"return {unheard} to service, then {DEPLOY}"
            notes.append(f"{layer.title} grows once {unheard} can confirm its size (hint: {hint})")
        elif layer.gain and only is not None and _change(layer).address not in only:
            notes.append(f"{layer.title} can grow, but was not in the plan (hint: {DEPLOY} again)")
        elif layer.gain:
            work.append((host, layer))
    changes = tuple(_change(layer) for _, layer in work)
    return Growth(Plan(changes, notes=tuple(dict.fromkeys(notes))), tuple(work))


def _disagreement(layer: Layer, views: Mapping[str, Layer]) -> str:
    sizes = {host: it.device_size for host, it in views.items() if it.device_size is not None}
    if len(set(sizes.values())) < 2:
        return ""
    listed = ", ".join(f"{host} sees {rounded_size(size)}" for host, size in sizes.items())
    return (
        f"{layer.title} waits until all hosts see one size of its device: {listed} "
        f"(hint: see {_MANUAL})"
    )


def _change(layer: Layer) -> Change:
    sizes = rounded_size(layer.size), rounded_size(layer.possible)
    return Change(Action.UPDATE, f"{layer.kind}:{layer.name}:size", *sizes)

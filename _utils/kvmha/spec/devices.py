"""Every disk that a pillar names, wherever it does, and other values of one kind."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

from kvmha.core.memo import derived
from kvmha.schema.fields import Meta, fields_of
from kvmha.spec import volumes
from kvmha.spec.cluster import ClusterSpec

# What stands there names disks that stand elsewhere too.
_NOT_OURS = ("consent",)


def devices(spec: ClusterSpec) -> Iterator[tuple[str, str]]:
    """Yield place and path of every value of the kind ``device``, but for consent."""
    yield from ((place, path) for place, path, _ in of_kind(spec, "device"))


@derived
def of_kind(spec: ClusterSpec, kind: str) -> tuple[tuple[str, Any, Meta], ...]:
    """Return place, value and field of everything of ``kind`` that is said, but for consent."""
    fields = (field for field in fields_of(ClusterSpec) if field[0] not in _NOT_OURS)
    return tuple(it for name, meta in fields for it in _walk(getattr(spec, name), name, meta, kind))


def paths(spec: ClusterSpec) -> list[str]:
    """Return the paths of all disks of ``spec``, each once, in the order of the pillar.

    Its logical volumes are none: they are made on disks.
    """
    made = {volumes.path(volume.name) for volume in volumes.volumes(spec)}
    return list(dict.fromkeys(path for _, path in devices(spec) if path not in made))


def _walk(value: Any, place: str, meta: Meta, kind: str) -> Iterator[tuple[str, Any, Meta]]:
    if isinstance(value, tuple):
        for index, item in enumerate(value):
            yield from _walk(item, f"{place}[{index}]", meta, kind)
    elif meta.kind == kind:
        if value:
            yield place, value, meta
    elif meta.kind == "object" and value is not None:
        cls: type = type(value)
        for name, below in fields_of(cls):
            if (below.of or below.kind == kind) and (inner := getattr(value, name)):
                yield from _walk(inner, f"{place}.{name}", below, kind)

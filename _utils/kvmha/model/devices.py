"""Every disk that a pillar names, wherever it does, and other values of one kind."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

from kvmha.core.memo import derived
from kvmha.model import volumes
from kvmha.model.cluster import ClusterSpec
from kvmha.model.schema.fields import Meta, values_in


def devices(spec: ClusterSpec) -> Iterator[tuple[str, str]]:
    """Yield place and path of every value of the kind ``device``, but for consent."""
    yield from ((place, path) for place, path, _ in of_kind(spec, "device"))


@derived
def of_kind(spec: ClusterSpec, kind: str) -> tuple[tuple[str, Any, Meta], ...]:
    """Return place, value and field of everything of ``kind`` that is said, but for consent.

    That names disks which stand elsewhere too.
    """
    found = values_in(spec, "", lambda meta: meta.kind == kind)
    return tuple(item for item in found if not item[0].startswith("consent."))


def paths(spec: ClusterSpec) -> list[str]:
    """Return the paths of all disks of ``spec``, each once, in the order of the pillar.

    Its logical volumes are none: they are made on disks.
    """
    made = {volumes.path(volume.name) for volume in volumes.volumes(spec)}
    return list(dict.fromkeys(path for _, path in devices(spec) if path not in made))


def storage_disks(spec: ClusterSpec) -> list[str]:
    """Return the devices of the volume groups and filesystems, which grow with them."""
    of_groups = [device for group in spec.storage.volume_groups for device in group.devices]
    return of_groups + [filesystem.device for filesystem in spec.storage.filesystems]

"""A pillar in several files: which files belong together, and how Salt merges them."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Any

from kvmha.core.errors import Problem
from kvmha.core.values import is_file_name
from kvmha.model.cluster import ClusterSpec
from kvmha.model.part import is_part
from kvmha.model.schema.fields import fields_of
from kvmha.stack.pillar.format_file import KEY, Finding, located, located_in_item, unmatched


@dataclass
class PillarFile:
    """A file with its findings so far. ``root`` is its YAML tree, None if it cannot be read."""

    path: str
    root: Any = None
    pillar: Mapping[str, Any] = field(default_factory=dict)
    problems: list[Finding] = field(default_factory=list)
    warnings: list[Finding] = field(default_factory=list)

    def has(self, key: str) -> bool:
        """Return True if the file sets ``key`` directly below ``kvmha``."""
        return isinstance(self.pillar.get(KEY), Mapping) and key in self.pillar[KEY]

    @property
    def is_complete(self) -> bool:
        """Whether it can be checked alone: it has all required keys, or is an export."""
        required = (name for name, meta in fields_of(ClusterSpec) if meta.required)
        return all(map(self.has, required)) or is_part(self.pillar.get(KEY))


def are_one_pillar(files: Sequence[PillarFile]) -> bool:
    """Return True unless ``files`` describe several clusters, or are all exports."""
    if all(is_part(file.pillar[KEY]) for file in files):
        return False
    return all(sum(file.has(key) for file in files) <= 1 for key in ("cluster", "nodes"))


def in_salt_order(files: Sequence[PillarFile]) -> list[PillarFile]:
    """Return ``files`` in the order of merging: a file overrides those that it includes."""
    return sorted(files, key=lambda file: "include" in file.pillar)


def merge(files: Sequence[PillarFile]) -> tuple[Any, list[Problem]]:
    """Return the document as Salt merges it by default, and a warning for each lost list."""
    document: Any = None
    warnings: list[Problem] = []
    for file in files:
        warnings += _lost_lists(document, file.pillar[KEY], "")
        document = _merged(document, file.pillar[KEY])
    return document, warnings


def cluster_names(file: PillarFile) -> list[str]:
    """Return the valid names in the section ``cluster`` of ``file``, the current one first."""
    cluster = file.pillar[KEY]["cluster"]
    if not isinstance(cluster, Mapping):
        return []
    former = cluster.get("former_names")
    names = (cluster.get("name"), *(former if isinstance(former, list) else [former]))
    texts = (str(name).strip() for name in names if isinstance(name, str | int))
    return [name for name in texts if is_file_name(name)]


def as_vm(file: PillarFile, vm: str) -> PillarFile | Finding:
    """Return kvmha's own ``file`` for ``vm``, or the reason why the external pillar refuses it."""
    if isinstance(file.pillar, Mapping) and file.pillar.get("name") == vm:
        return file
    hint = "the file has the keys of one item of vms, and is called after its VM"
    return Finding(1, 1, Problem("name", f"must be {vm}", hint, "MISSING"))


def with_vms(document: Any, vms: Sequence[PillarFile]) -> tuple[Any, dict[str, PillarFile]]:
    """Append kvmha's own files to ``vms``, as the external pillar does; also return their keys."""
    listed = (document.get("vms") or []) if vms else None
    if not isinstance(listed, list):
        return document, {}
    items = {f"vms[{index}]": file for index, file in enumerate(vms, len(listed))}
    return {**document, "vms": [*listed, *(file.pillar for file in vms)]}, items


def source(
    files: Sequence[PillarFile], problem: Problem, items: Mapping[str, PillarFile] | None = None
) -> tuple[PillarFile, Finding]:
    """Return the file whose value has caused ``problem`` in the merged document, and the line.

    ``items`` comes from ``with_vms``.
    """
    item, _, key = problem.place.partition(".")
    if own := (items or {}).get(item):
        return own, located_in_item(own.root, replace(problem, place=key or "file"))
    place = problem.place.partition("[")[0]  # a list comes from one file
    file = min(reversed(files), key=lambda file: len(unmatched(file.root, place)))
    return file, located(file.root, [problem])[0]


def _merged(earlier: Any, later: Any) -> Any:
    if not (isinstance(earlier, Mapping) and isinstance(later, Mapping)):
        return later
    return {**earlier, **{key: _merged(earlier.get(key), value) for key, value in later.items()}}


def _lost_lists(earlier: Any, later: Any, place: str) -> Iterator[Problem]:
    if isinstance(earlier, Mapping) and isinstance(later, Mapping):
        for key, value in later.items():
            yield from _lost_lists(earlier.get(key), value, f"{place}.{key}".lstrip("."))
    elif isinstance(earlier, list) and earlier and earlier != later:
        message = "replaces the list of another file, unless the master has pillar_merge_lists"
        yield Problem(place, message, "keep the whole list in one file", "KEY_REPEATED")

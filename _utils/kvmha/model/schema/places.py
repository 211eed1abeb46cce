"""Where a key of the pillar belongs: the hint for a key that stands where nothing is called so."""

from __future__ import annotations

import difflib
import functools
import re
from collections.abc import Mapping, Sequence
from typing import Any

from kvmha.model.schema.fields import Meta, class_of, fields_of

_BESIDE = "kvmha_"  # what stands beside the key kvmha is called so: kvmha_secrets
_SLIP = 0.85  # likeness of words that differ by one letter: link and links, tokn and token
_COMMON = 4  # a key at more places than this, such as timeout, says too little to name one far away
# The words of Proxmox, Open vSwitch and network scripts for our keys.
_SYNONYMS = {
    "vlan": ("tag", "tags", "vid", "pvid", "vlan_id", "vlan_tag"),
    "fast_failover": ("failover",),  # the option of kvmha init
    "mac": ("hwaddr", "lladdr", "macaddr", "macaddress", "mac_address"),
}


def hint(key: str, names: Sequence[str], place: str, root: type) -> tuple[str, str]:
    """Return the next step for ``key``, unknown at ``place``, and the name it was meant for.

    ``names`` are the keys that the place has, ``root`` is the class of the whole document. A slip
    of the pen or a synonym is looked for first, then the same word elsewhere, then a word that is
    a bit alike. The second value is empty where the key was not meant for this place.
    """
    normalized = key.lower().replace("-", "_")
    if normalized.startswith(_BESIDE):
        return f"move it out of kvmha: {key} is a top-level pillar key", ""
    close = difflib.get_close_matches(normalized, names, n=1, cutoff=_SLIP)
    close += [name for name in names if normalized in _SYNONYMS.get(name, ())]
    if not close:
        if elsewhere := _nearest_place(normalized, place, root):
            return _way_to(elsewhere, place), ""
        close = difflib.get_close_matches(normalized, names, n=1)
    if close:
        return f"did you mean {close[0]!r}?", close[0]
    return f"valid keys: {', '.join(names)}", ""


@functools.cache
def places(root: type) -> Mapping[str, tuple[str, ...]]:
    """Return each key of the vocabulary below ``root`` with its places: ``nodes[].links``."""
    by_name: dict[str, list[str]] = {}

    def walk(cls: type, path: str, around: tuple[type, ...]) -> None:
        for name, meta in fields_of(cls):
            place = f"{path}.{name}" if path else name
            by_name.setdefault(name, []).append(place)
            below = class_of(meta)
            if below is not None and below not in around:
                walk(below, f"{place}[]" if meta.many else place, (*around, below))

    walk(root, "", (root,))
    return {name: tuple(listed) for name, listed in by_name.items()}


def field_at(place: str, root: type) -> Meta | None:
    """Return the field at ``place``, such as ``vms[0].memory``; None where ``root`` has none."""
    cls: type | None = root
    meta = None
    for step in place.split("."):
        meta = dict(fields_of(cls)).get(step.partition("[")[0]) if cls else None
        cls = class_of(meta) if meta else None
    return meta


def hint_for_items(value: Any, place: str, root: type) -> str:
    """Return the next step for a mapping of items to words where one word is wanted, or nothing.

    ``allow: {db1: reload}`` is how a command says it; the pillar has ``vms[].allow`` for that.
    """
    name = place.rpartition(".")[2]
    lists = [path for path in places(root).get(name, ()) if path.endswith(f"[].{name}")]
    if not isinstance(value, Mapping) or not value or len(lists) != 1:
        return ""
    item, setting = next(iter(value.items()))
    return f"write {name}: {setting} in the item {item} of {lists[0].removesuffix(f'[].{name}')}"


def _way_to(target: str, place: str) -> str:
    """Return where to write a key; ``consent`` alone would not say that this is the top."""
    if "." in target or not place:
        return f"move it to {target}"
    return f"put {target} directly under kvmha, next to {re.split('[.[]', place)[0]}"


def _nearest_place(key: str, place: str, root: type) -> str:
    """Return the place of ``key`` around ``place``, else the one nearest to it."""
    known = places(root).get(key, ())
    here = re.sub(r"\[\d+\]", "[]", place).split(".") if place else []

    def distance(other: str) -> tuple[int, int]:
        steps = other.split(".")
        if steps[:-1] == here[: len(steps) - 1]:  # said for the whole of which this is a part
            return -len(here) - len(steps), 0
        pairs = zip(here, steps, strict=False)
        same = next((n for n, (a, b) in enumerate(pairs) if a != b), min(len(here), len(steps)))
        return -same, len(steps)

    nearest = min(known, key=distance, default="")
    return nearest if nearest and (distance(nearest)[0] or len(known) <= _COMMON) else ""

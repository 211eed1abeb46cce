"""Exported domains from which one value is taken out at random, as somebody edits the pillar."""

from __future__ import annotations

import copy
import dataclasses
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import yaml
from hypothesis import assume
from hypothesis import strategies as st

from kvmha.model.cluster import ClusterSpec
from kvmha.model.reader import read_part
from kvmha.model.vms import Vm

CASES = Path(__file__).parents[1] / "cases" / "domain_export"


def exported(name: str) -> dict[str, Any]:
    """Return the item of ``vms`` of a case."""
    (vm,) = yaml.safe_load((CASES / name / "pillar.yaml").read_text(encoding="utf-8"))["vms"]
    return dict(vm)


def with_vm(spec: ClusterSpec, item: dict[str, Any]) -> ClusterSpec:
    """Return ``spec`` with the one VM that ``item`` describes; a mistake in it ends the example."""
    vm, problems = read_part(Vm, item)
    assume(not problems)
    return dataclasses.replace(spec, vms=(vm,))


@st.composite
def with_one_value_less(
    draw: st.DrawFn, names: tuple[str, ...]
) -> tuple[str, dict[str, Any], dict[str, Any], str]:
    """Draw a case: its name, the whole item, one that says less, and the place of the difference.

    What leaves is a value, a device, or all that is said of something.
    """
    name = draw(st.sampled_from(names))
    whole = exported(name)
    path = draw(st.sampled_from([path for path in ways(whole["domain"]) if path != ("whole",)]))
    return name, whole, without(whole, ("domain", *path)), ".".join(map(str, path))


def without(data: Any, path: tuple[Any, ...]) -> Any:
    """Return a copy of ``data`` without what is at the end of ``path``."""
    less = copy.deepcopy(data)
    inner = less
    for step in path[:-1]:
        inner = inner[step]
    del inner[path[-1]]
    return less


def ways(data: Any) -> Iterator[tuple[Any, ...]]:
    """Yield the way to every value in ``data``, and to each mapping and list of them."""
    steps = data.items() if isinstance(data, dict) else enumerate(data)
    for step, value in steps:
        yield (step,)
        if isinstance(value, (dict, list)):
            yield from ((step, *rest) for rest in ways(value))

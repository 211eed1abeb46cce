"""Pillars: examples and cases, with values, keys and shapes that nobody meant."""

from __future__ import annotations

import copy
import datetime
import functools
from pathlib import Path
from random import Random
from typing import Any

import yaml

from kvmha.model.part import is_part
from kvmha.stack.corosync import desired as corosync_desired
from kvmha.stack.corosync import format_conf as corosync_conf
from kvmha.stack.fencing import desired_sbd as sbd
from kvmha.stack.pacemaker.cib import document as cib
from kvmha.stack.pacemaker.cib import merge as cib_merge
from kvmha.stack.pillar import load, load_part
from kvmha.stack.resources import desired as resources_desired
from kvmha.stack.vms.domain import desired as domain

ROOT = Path(__file__).parents[2]
NASTY: tuple[Any, ...] = (
    *(None, "", " ", True, False, 0, 1, -1, 10**30, -(10**18), 1.5, 1e308),
    *(float("inf"), float("nan"), [], {}, [[]], [None], {"": ""}, {None: 1}, {1: 2}, (1, 2)),
    *(
        "\x00",
        "a\nb",
        "\x1b[31m",
        "😀",
        "\ud800",
        "\ufffe",
        "ﬁ",
        "²",
        "٣",
        "a" * 5000,
        "**********",
    ),
    *("true", "off", "10s", "-5s", "1e9s", "10 GiB", "0x10", "INFINITY", "-INFINITY", "+1000000"),
    *("{{ pillar }}", "%s", "../..", "/dev/sda", "10.0.0.1", "::1", "fe80::1%eth0", "a:b:c:d"),
    *("<cib/>", "&amp;", "]]>", "a,b,,c", "#uname", "1-2", "vm web", "Zwölf", "'", '"', "\\"),
    *(b"bytes", datetime.date(2026, 1, 1), {1, 2}, object, [1, "a", None], {"name": "a"}),
)
KEYS = ("id", "name", "kind", "order", "more", "values", "pairs", "rule", "members", "xyz", "", "-")


@functools.cache
def originals() -> tuple[dict[str, Any], ...]:
    """Return all pillars that are to be broken."""
    examples = sorted((ROOT / "pillar" / "examples").glob("*.sls"))
    paths = sorted((ROOT / "tests" / "cases" / "cib_words").glob("*/pillar.yaml"))
    texts = [path.read_text(encoding="utf-8") for path in (*examples * 5, *paths)]
    return tuple(data.get("kvmha", data) for data in map(yaml.safe_load, texts))


def attempt(random: Random) -> str:
    """Break a pillar and bring it as far as it gets; return how far that was."""
    data = copy.deepcopy(random.choice(originals()))
    for _ in range(random.choice((1, 1, 1, 2, 3, 8))):
        break_one(data, random)
    if is_part(data):
        part = load_part(data)
        desired = resources_desired.of_words(part.cib, unmanaged=part.unmanaged)
        merged(desired)
        return "accepted as a part"
    spec = load(data)
    corosync_conf.render(corosync_desired.build(spec))
    sbd.settings(spec)
    sbd.dropin(spec)
    for vm in spec.vms:
        domain.desired_xml(spec, vm, domain.Observed())
    for part_name in resources_desired.PARTS:
        merged(
            resources_desired.build(spec, random.choice(("external/sbd", "fence_sbd")), part_name)
        )
    return "accepted"


def merged(desired: cib.DesiredCib) -> None:
    """Lay what is wanted into nothing, and once more over what that gave: it changes nothing."""
    new, _, _ = cib_merge.edit(cib.EMPTY, desired)
    again, changes, _ = cib_merge.edit(new, desired)
    assert again == new, [change.text() for change in changes][:3]


def places(data: Any) -> list[tuple[Any, Any]]:
    """Return every place in ``data``: a mapping or list with a key or index of it."""
    spots: list[tuple[Any, Any]] = []
    left = [data]
    while left:
        container = left.pop()
        keys = list(container) if isinstance(container, dict) else range(len(container))
        spots += [(container, key) for key in keys]
        left += [container[key] for key in keys if isinstance(container[key], (dict, list))]
    return spots


def break_one(data: dict[str, Any], random: Random) -> None:
    """Do one thing to ``data`` that nobody would."""
    everywhere = places(data)
    if not everywhere:
        return
    holder, key = random.choice(everywhere)
    kind = random.randrange(8)
    if kind <= 2:
        holder[key] = copy.deepcopy(random.choice(NASTY))
    elif kind == 3:
        del holder[key]
    elif kind == 4:
        other, index = random.choice(everywhere)
        if len(repr(other[index])) < 100_000:
            holder[key] = copy.deepcopy(other[index])
    elif kind == 5:
        wrap = random.choice(
            (lambda value: [value], lambda value: {"a": value}, str, lambda value: [value] * 3)
        )
        holder[key] = wrap(holder[key])
    elif kind == 6 and isinstance(holder, dict):
        text = str(key)
        cut = random.randrange(len(text) + 1)
        misspelt = (text[:cut] + text[cut + 1 :], text.upper(), text + "s", random.choice(KEYS))
        holder[random.choice(misspelt)] = holder.pop(key)
    else:
        deep: Any = random.choice(NASTY)
        for _ in range(random.choice((3, 30, 100))):
            deep = [deep] if random.random() < 0.5 else {random.choice(KEYS): deep}
        holder[key] = copy.deepcopy(deep) if random.random() < 0.5 else {"members": [deep]}

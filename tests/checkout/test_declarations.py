"""Declarations are complete and true: the fields of the pillar, and the rules between them."""

from __future__ import annotations

import yaml

from kvmha.model.cluster import ClusterSpec
from kvmha.model.rules import RULES
from kvmha.model.schema import kinds
from kvmha.model.schema.fields import class_of, default_of, fields_of
from kvmha.model.schema.written import written
from kvmha.stack.pillar import load, validate  # noqa: F401 - registers the rules
from scripts.pillar_page import example_line
from tests.conftest import ROOT
from tests.support.check_all import check_all
from tests.unit.model.test_json_schema import mistakes


def paths_to_fields():
    """Yield each field of each class once: the shortest path, steps of (class, name, meta)."""
    waiting, done = [((), ClusterSpec)], set()
    while waiting:
        path, cls = waiting.pop(0)
        if cls in done:
            continue
        done.add(cls)
        for name, meta in fields_of(cls):
            field_path = (*path, (cls, name, meta))
            yield field_path
            if class_of(meta):
                waiting.append((field_path, class_of(meta)))


PATHS = {".".join(name for _, name, _ in path): path for path in paths_to_fields()}
FIELDS = {place: path[-1] for place, path in PATHS.items()}
VALUES = {place: path for place, path in PATHS.items() if path[-1][2].kind != "object"}


@check_all(("cls", "name", "meta"), FIELDS)
def test_every_field_is_explained(cls, name, meta):
    assert meta.doc.endswith("."), f"no sentence: {meta.doc!r}"


@check_all("path", VALUES)
def test_every_value_has_an_example(path):
    assert path[-1][2].example is not None


@check_all(("cls", "name", "meta"), FIELDS)
def test_every_default_is_one_the_pillar_could_say(cls, name, meta):
    default = None if meta.required else default_of(cls, name)
    if meta.required or meta.of or meta.many or default in (None, ""):
        return
    assert kinds.read(written(default, meta), meta) == default


def skeleton(cls):
    """Return the least that says a ``cls``: its required keys with their examples."""
    data = {}
    for name, meta in fields_of(cls):
        if meta.required and meta.kind == "object":
            data[name] = [skeleton(class_of(meta))] if meta.many else skeleton(class_of(meta))
        elif meta.required:
            data[name] = meta.example
    return data


def set_kind(data, cls, meta):
    """Make an object of a kind that may have the key of ``meta``."""
    if meta.only:
        kind_key = next(name for name, field_meta in fields_of(cls) if field_meta.choices)
        data[kind_key] = meta.only[0]


def read(meta):
    """Return the example of ``meta`` as the loader keeps it."""
    if meta.kind == "nvsets":
        return (class_of(meta)(values=meta.example),)
    if meta.many:
        assert kinds.is_list(meta.example)
        return tuple(kinds.read(item, meta) for item in meta.example)
    return kinds.read(meta.example, meta)


@check_all("path", VALUES)
def test_every_example_loads_and_is_kept(path, example, monkeypatch):
    """Rules look at the whole document, an example is about one key: they are left out."""
    monkeypatch.setattr("kvmha.model.rules.RULES", {})
    *above, (cls, name, meta) = path
    data = example("minimal") | {"vms": example("three_node")["vms"]}
    inner = data
    for holder, step, between in above:
        set_kind(inner, holder, between)
        fresh = skeleton(class_of(between))
        if between.many and not kinds.is_list(inner.get(step)):
            inner[step] = [fresh]  # sets of values may be a mapping
        inner = inner[step][0] if between.many else inner.setdefault(step, fresh)
    set_kind(inner, cls, meta)
    inner.update(yaml.safe_load(example_line(name, meta)))
    assert mistakes(data) == []

    loaded = load(data)
    for _, step, between in above:
        loaded = getattr(loaded, step)[0] if between.many else getattr(loaded, step)
    assert getattr(loaded, name) == read(meta)


# --- rules -------------------------------------------------------------------------------------


def test_every_rule_has_a_case():
    cases = (ROOT / "tests/cases/spec").glob("*/problems.txt")
    assert {path.parent.name.partition("-")[0] for path in cases} == set(RULES)


@check_all("rule", RULES)
def test_every_rule_says_what_and_why(rule):
    assert rule.check.__doc__
    assert rule.check.__doc__.split()[0] in ("Want", "Require", "Refuse", "Keep")


def places(cls, prefix=""):
    for name, meta in fields_of(cls):
        place = f"{prefix}{name}"
        yield place
        if meta.many:
            place += "[]"
            yield place
        if class_of(meta) and not isinstance(meta.of, str):
            yield from places(meta.of, f"{place}.")


def test_needs_of_every_rule_are_places_of_the_pillar():
    known = set(places(ClusterSpec))
    problems = [
        f"{rule.name}: {need}"
        for rule in RULES.values()
        for need in rule.needs
        if need not in known
    ]
    assert not problems, "\n".join(problems)

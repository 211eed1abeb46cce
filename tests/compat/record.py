"""Print the names and keys that a tree of kvmha offers to programs, one on each line.

    python tests/compat/record.py TREE > tests/compat/releases/NAME.txt

Run it as a program: each tree calls its library ``kvmha``. Returned keys and exit statuses are
those of the calls in ``calls.yaml``; a call that fails is named on standard error.
"""

from __future__ import annotations

import inspect
import io
import re
import sys
import tempfile
from collections.abc import Mapping
from contextlib import redirect_stdout
from pathlib import Path

import yaml

HERE = Path(__file__).resolve().parent
# Mappings whose keys are names or findings, which differ from host to host.
_DATA = {
    *("errors", "devices", "mounts", "files", "drift", "old", "new", "allow", "disks", "used"),
    *("clusters", "states", "paths", "mislabelled", "properties", "settings", "huge_pages"),
    *("cmap", "params", "meta", "slots", "hidden", "linked", "maps", "regions", "failed_units"),
    "pids",
    "sick_hosts",
    *("failing_guests", "last_actions"),
}
_TYPES = {Mapping: "mapping", list | tuple: "list", str: "text", bool: "boolean"}
_TYPES |= {int | float: "number", type(None): "null"}


def functions(site):
    """Yield each function, with its arguments. States take theirs by name."""
    loaders = [("state", site.states), ("runner", site.runners)]
    for kind, loader in [*(("module", loader) for loader in site.modules.values()), *loaders]:
        for name in loader:
            function = loader[name].func
            if not function.__module__.startswith("salt.loaded"):  # only imported there
                continue
            yield f"function {kind} {name}"
            for place, it in enumerate(inspect.signature(function).parameters.values(), 1):
                if it.kind in (it.VAR_POSITIONAL, it.VAR_KEYWORD):
                    yield f"argument {kind} {name} {'*' if it.kind is it.VAR_POSITIONAL else '**'}"
                    continue
                yield f"argument {kind} {name} {it.name}"
                if kind != "state" and it.kind is not it.KEYWORD_ONLY:
                    yield f"position {kind} {name} {it.name} {place}"
                if it.default is it.empty:
                    yield f"required {kind} {name} {it.name}"


def answers(site, calls):
    """Yield the keys that ``calls`` return with their types, and the exit status of runners."""
    places = {"node": site.modules["ha-host1"], "master": site.modules["master"]}
    for place, loader in (places | {"runner": site.runners}).items():
        for call, arguments in calls[place].items():
            name, label = call.split()[0], f"{place} {call}"
            try:
                function, by_name = loader[name], isinstance(arguments, dict)
                answer = function(**arguments) if by_name else function(*arguments)
            except Exception as error:
                print(f"{label}: {type(error).__name__}: {error}"[:300], file=sys.stderr)
                continue
            yield from (f"returns {label} {key}" for key in _keys(answer, "."))
            if place == "runner":
                yield f"exit {label} {answer.get('retcode', 0) if answer else 0}"


def _keys(value, path):
    """Yield each path in ``value`` with its type; ``[]`` stands for the mappings in a list."""
    yield f"{path} {next(name for kind, name in _TYPES.items() if isinstance(value, kind))}"
    if isinstance(value, Mapping) and path.rpartition(".")[2] not in _DATA:
        for key in value.keys() - {"error"}:
            name = str(key).replace(str(HERE), "HERE")  # as in calls.yaml
            yield from _keys(value[key], f"{path.rstrip('.')}.{name}")
    elif isinstance(value, list | tuple):
        for item in value:
            yield from _keys(item, f"{path}[]") if isinstance(item, Mapping) else ()


def codes(tree):
    """Yield the codes that the library contains, and that its reference or its cases show."""
    sources = (path.read_text(encoding="utf-8") for path in tree.glob("_utils/**/*.py"))
    known = {code for text in sources for code in re.findall(r'["[]([A-Z][A-Z\d_]+)["\]]', text)}
    for kind, pattern, files in (
        ("status", r"^\| `(\w+)`", "docs/reference/status-codes.md"),
        ("input", r"^## (\w+)$", "docs/reference/pillar-codes.md"),
        ("input", r" \[([A-Z\d_]+)\]$", "tests/cases/**/*.txt"),
    ):
        for path in tree.glob(files):
            shown = re.findall(pattern, path.read_text(errors="replace"), re.MULTILINE)
            yield from (f"code {kind} {code}" for code in known.intersection(shown))


def sls_names(tree):
    """Yield the names that a top file or ``state.apply`` can use."""
    for path in (tree / "salt").rglob("*.sls"):
        name = ".".join(path.relative_to(tree / "salt").with_suffix("").parts)
        yield f"sls {name.removesuffix('.init')}"


def pillar_keys(schema, node, path="", entered=()):
    """Yield the path of each key below ``node``; a definition that holds itself is entered once."""
    if (name := node.get("$ref", "").rpartition("/")[2]) and name not in entered:
        yield from pillar_keys(schema, schema["$defs"][name], path, (*entered, name))
    for other in (it for word in ("anyOf", "oneOf", "allOf") for it in node.get(word, ())):
        yield from pillar_keys(schema, other, path, entered)
    below = {f".{key}": value for key, value in node.get("properties", {}).items()}
    below |= {"[]": node.get("items"), ".*": node.get("additionalProperties")}
    for step, value in below.items():
        if isinstance(value, dict):
            yield f"pillar {(path + step)[1:]}"
            yield from pillar_keys(schema, value, path + step, entered)


def main():
    """Print the list for the tree that the first argument names."""
    tree = Path(sys.argv[1]).resolve()
    sys.path[:1] = [str(tree / "_utils"), str(HERE.parents[1])]
    from tests.compat import offline  # noqa: PLC0415

    text = (HERE / "calls.yaml").read_text().replace("HERE/", f"{HERE}/")
    document = yaml.safe_load((HERE / "cluster.sls").read_text())["kvmha"]
    calls = yaml.safe_load(text.replace("SPEC", repr(document)))
    with tempfile.TemporaryDirectory() as folder, redirect_stdout(io.StringIO()):
        offline.confine(Path(folder).resolve())
        site = offline.Site(tree, Path(folder), document)
        assert Path(sys.modules["kvmha"].__file__).is_relative_to(tree), "another kvmha is loaded"
        schema = site.runners["kvmha.schema"]()
        lines = {*functions(site), *answers(site, calls), *pillar_keys(schema, schema)}
    print("\n".join(sorted({*lines, *codes(tree), *sls_names(tree)})))


if __name__ == "__main__":
    main()

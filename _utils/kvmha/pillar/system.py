"""Files of the pillar, read as Salt reads them, with the place of every mistake."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import yaml

from kvmha.core import files, limits, saved_text
from kvmha.core.errors import InvalidInput, KvmhaError, Problem
from kvmha.host import desired_packages, platforms
from kvmha.pillar import doubts, inline_secrets, load, load_part
from kvmha.pillar import format_file as pillar_file
from kvmha.pillar.format_file import Finding
from kvmha.pillar.numbers import reread
from kvmha.pillar.warnings import warnings
from kvmha.schema import extent
from kvmha.schema.fields import fields_of
from kvmha.spec.cluster import ClusterSpec
from kvmha.spec.part import ClusterPart, is_part

# What Salt says of a file that it cannot read. The rest would quote it, or sends to the log.
_UNREAD = re.compile(r"Rendering SLS '([^']+)' failed.*", re.DOTALL)
_LENIENT = getattr(yaml, "CSafeLoader", yaml.SafeLoader)
Grains = Callable[[Sequence[str]], Mapping[str, Mapping[str, Any]]]


@dataclass(frozen=True)
class _Checked:
    """What a file says, None where it has mistakes, and lines for a person."""

    spec: ClusterSpec | ClusterPart | None
    problems: list[str]
    warnings: list[str] = field(default_factory=list)


def findings(
    paths: Iterable[str], loader: type[yaml.SafeLoader], grains: Grains
) -> dict[str, dict[str, Any] | list[str]]:
    """Return the ``problems`` and ``warnings`` of all files, and their ``clusters`` by path.

    ``loader`` is Salt's own: what it reads is what Salt sees. ``grains`` returns those of minions,
    by id, as far as they are known.
    """
    read = {path: _check_file(path, loader, grains) for path in paths}
    clusters = {
        path: file.spec for path, file in read.items() if isinstance(file.spec, ClusterSpec)
    }
    return {
        "problems": [line for file in read.values() for line in file.problems],
        "warnings": [line for file in read.values() for line in file.warnings],
        "clusters": {
            path: {"cluster": spec.cluster.name, "nodes": [node.name for node in spec.nodes]}
            for path, spec in clusters.items()
        },
    }


def unread(line: str, roots: Mapping[str, Sequence[str]]) -> str:
    """Return ``line``; where Salt says in it that it cannot read a file of the pillar, which one.

    ``roots`` are ``pillar_roots`` of the master.
    """
    named = _UNREAD.search(line)
    if not named:
        return line
    relative = named[1].replace(".", "/")
    places = [Path(folder, relative) for folders in roots.values() for folder in folders]
    paths = [file for at in places for file in (at.with_name(f"{at.name}.sls"), at / "init.sls")]
    path = next((str(file) for file in paths if file.is_file()), "")
    name = path or f"{named[1]} of the pillar"
    hint = f"salt-run kvmha.validate_pillar {path or 'FILE'}"
    return f"{line[: named.start()]}Salt cannot read {name} (hint: {hint})"


def _check_file(path: str, loader: type[yaml.SafeLoader], grains: Grains) -> _Checked:
    try:
        with Path(path).open("rb") as stream:
            text = saved_text.utf8(files.content(stream, path, limits.PILLAR), path)
    except OSError as error:
        return _Checked(None, [f"{path}: {error.strerror}"])
    except saved_text.NotText as error:
        return _Checked(None, _lines(path, [pillar_file.no_text(error)]))
    except KvmhaError as error:
        problem = Problem("file", limits.PILLAR.excess, error.hint, "TOO_LARGE")
        return _Checked(None, _lines(path, [Finding(1, 1, problem)]))
    spec, problems, remarks = _read_document(text, loader, grains)
    return _Checked(None if problems else spec, _lines(path, problems), _lines(path, remarks))


def _lines(path: str, findings: Iterable[Finding]) -> list[str]:
    """Return the findings as lines, in the order of the file."""
    ordered = sorted(findings, key=lambda finding: (finding.line, finding.column))
    return [f"{path}:{finding}" for finding in ordered]


def _read_document(
    text: str, loader: type[yaml.SafeLoader], grains: Grains
) -> tuple[ClusterSpec | ClusterPart | None, list[Finding], list[Finding]]:
    """Return what ``text`` says, its mistakes, and what is probably not meant."""
    stopper = pillar_file.unrendered(text)
    if stopper:
        return None, [stopper], []
    try:
        if excess := extent.first_excess(yaml.parse(text, loader)):
            return None, [Finding(*pillar_file.position(excess[0]), excess[1])], []
        root = yaml.compose(text, loader)
        repeated = list(pillar_file.repeated_keys(root))
        # Salt's own reader sees what Salt sees, but stops at a key that stands there twice.
        document = yaml.load(text, _LENIENT if repeated else loader)
    except yaml.YAMLError as error:
        return None, [pillar_file.not_yaml(error, text)], []
    except (RecursionError, AttributeError, KeyError, ValueError) as error:
        return None, [pillar_file.beyond_python(error, text)], []
    stopper = pillar_file.without_key(root)
    if stopper:
        return None, [stopper, *repeated], []
    return _check_document(root, document[pillar_file.KEY], repeated, grains)


def _check_document(
    root: Any, data: Any, repeated: list[Finding], grains: Grains
) -> tuple[ClusterSpec | ClusterPart | None, list[Finding], list[Finding]]:
    """Return the same for ``data``, which stands below ``kvmha`` in the tree ``root``."""
    misplaced = list(pillar_file.misplaced(root, dict(fields_of(ClusterSpec))))
    unquoted, doubtful = reread(root)
    misplaced += doubtful
    problems, remarks = [*repeated, *unquoted], []
    try:
        remarks = doubts(data)
        spec = load_part(data) if is_part(data) else load(data)
    except InvalidInput as error:
        problems += pillar_file.located(root, error.problems)
        return None, problems, [*misplaced, *pillar_file.located(root, remarks)]
    if isinstance(spec, ClusterSpec):
        remarks += [*warnings(spec), *inline_secrets.warnings(spec)]
        problems += pillar_file.located(root, _unavailable(spec, grains))
    return spec, problems, [*misplaced, *pillar_file.located(root, remarks)]


def _unavailable(spec: ClusterSpec, grains: Grains) -> list[Problem]:
    """Return what the platforms of the nodes lack, each once, as far as these are known."""
    problems: list[Problem] = []
    for node_grains in grains([node.minion_id for node in spec.nodes]).values():
        try:
            problems += desired_packages.unavailable(platforms.for_grains(node_grains), spec)
        except KvmhaError:
            continue  # the preflight check names a platform that is not supported
    return list(dict.fromkeys(problems))

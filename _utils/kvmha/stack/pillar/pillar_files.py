"""Reads pillar files as Salt does, validates them, and reports the line of every error."""

from __future__ import annotations

import io
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import replace
from pathlib import Path
from typing import Any, TypedDict

import yaml

from kvmha.core import files, limits
from kvmha.core.errors import InvalidInput, KvmhaError, Problem
from kvmha.model.cluster import ClusterSpec
from kvmha.model.part import is_part
from kvmha.model.schema import extent
from kvmha.model.schema.fields import fields_of
from kvmha.stack.host import desired_packages, platforms
from kvmha.stack.pillar import doubts, format_file, inline_secrets, load, load_part, merging
from kvmha.stack.pillar.format_file import KEY, Finding
from kvmha.stack.pillar.format_yaml import SafeLoader
from kvmha.stack.pillar.merging import PillarFile
from kvmha.stack.pillar.numbers import reread
from kvmha.stack.pillar.warnings import warnings

# With one of these keys, or with none at all, a file needs no key kvmha.
_COMPANIONS = ("kvmha_secrets", "kvmha_authkey", "include")
_INCOMPLETE = Problem(
    KEY,
    "is only a part of a pillar",
    "name all files of one cluster, and no others; on the master: salt-run kvmha.validate_pillar",
    "MISSING",
)
_INCLUDES = Problem(
    "file", "includes other files, which were not checked", _INCOMPLETE.hint, "BESIDE"
)
Grains = Callable[[Sequence[str]], Mapping[str, Mapping[str, Any]]]


class Findings(TypedDict):
    """A validation result: the checked sources, errors, warnings, and valid clusters by source."""

    checked: list[str]
    problems: list[str]
    warnings: list[str]
    clusters: dict[str, ClusterSpec]


def findings(
    paths: Iterable[str], loader: type[yaml.SafeLoader], grains: Grains, config: Path | None = None
) -> Findings:
    """Validate pillar files: merged if they describe one cluster, otherwise one by one.

    ``loader`` reads YAML as Salt does. ``grains`` returns the known grains of minions, by ID.
    A cluster gets the VMs in kvmha's own files, if ``config`` is the folder of its master.
    """
    read = [read_file(path, loader) for path in dict.fromkeys(paths)]
    clusters = {}
    for group in _groups(read, grains):
        own = _vm_files(group, config, loader) if config else []
        read += own
        if spec := _check_group(group, grains, own):
            clusters[next((it for it in group if it.has("cluster")), group[0]).path] = spec
    return {
        "checked": [file.path for file in read],
        "problems": [line for file in read for line in as_lines(file.path, file.problems)],
        "warnings": [line for file in read for line in as_lines(file.path, file.warnings)],
        "clusters": clusters,
    }


def _vm_files(
    group: Sequence[PillarFile], config: Path, loader: type[yaml.SafeLoader]
) -> list[PillarFile]:
    """Read the files that the external pillar would add to the cluster in ``group``."""
    file = next((it for it in group if it.has("cluster")), None)
    if not file or is_part(file.pillar[KEY]):
        return []
    for name in merging.cluster_names(file):
        folder = config / "kvmha" / name / "vms"
        try:
            paths = [path for path in folder.iterdir() if path.match("[!.]*.yaml")]
        except PermissionError:
            message = f"the VMs in {folder} were not checked: permission denied"
            problem = Problem("file", message, "repeat the command as root", "BESIDE")
            file.warnings.append(Finding(1, 1, problem))
            break
        except OSError:
            continue
        by_vm = sorted(paths, key=lambda path: path.stem)
        return [read_file(str(path), loader, vm=path.stem) for path in by_vm]
    return []


def read_file(path: str, loader: type[yaml.SafeLoader], *, vm: str = "") -> PillarFile:
    """Read and parse a pillar file; a file that cannot be read has only ``problems``.

    kvmha's own file for a ``vm`` has one item of ``vms``, and Salt does not render it.
    """
    try:
        with Path(path).open("rb") as stream:
            data = files.content(stream, path, limits.PILLAR)
        text = io.TextIOWrapper(io.BytesIO(data), "utf-8-sig").read()
    except OSError as error:
        stopper = Finding(0, 0, Problem("", str(error.strerror)))
    except UnicodeDecodeError as error:
        stopper = format_file.not_utf8(error.object[: error.start].decode())
    except KvmhaError as error:
        stopper = Finding(1, 1, Problem("file", limits.PILLAR.excess, error.hint, "TOO_LARGE"))
    else:
        unrendered = None if vm else format_file.unrendered(text)
        parsed = format_file.wide(text) or unrendered or _parse(path, text, loader, vm)
        if isinstance(parsed, PillarFile):
            return parsed
        stopper = parsed
    return PillarFile(path, problems=[stopper])


def as_lines(path: str, findings: Iterable[Finding]) -> list[str]:
    """Return the findings as lines, in the order of the file."""
    ordered = sorted(findings, key=lambda finding: (finding.line, finding.column))
    return [f"{path}:{finding}" for finding in ordered]


def _parse(path: str, text: str, loader: type[yaml.SafeLoader], vm: str) -> PillarFile | Finding:
    """Parse a pillar file and collect its YAML errors; return a Finding if it cannot be parsed."""
    try:
        if excess := extent.first_excess(yaml.parse(text, loader)):
            return Finding(*format_file.position(excess[0]), excess[1])
        root = yaml.compose(text, loader)
        repeated = list(format_file.repeated_keys(root))
        # Salt's loader gives the same values as Salt, but fails on a duplicate key.
        pillar = yaml.load(text, SafeLoader if repeated else loader)
    except yaml.YAMLError as error:
        return format_file.not_yaml(error, text)
    except (RecursionError, AttributeError, KeyError, ValueError) as error:
        return format_file.beyond_python(error, text)
    if vm:
        return merging.as_vm(PillarFile(path, root, pillar, repeated), vm)
    if root is None:
        root, pillar = yaml.compose("{}", loader), {}
    is_companion = isinstance(pillar, Mapping) and (not pillar or pillar.keys() & _COMPANIONS)
    if not is_companion and (missing := format_file.without_key(root)):
        return PillarFile(path, problems=[missing, *repeated])
    unquoted, doubtful = reread(root)
    misplaced = format_file.misplaced(root, dict(fields_of(ClusterSpec)))
    return PillarFile(path, root, pillar, [*repeated, *unquoted], [*misplaced, *doubtful])


def _groups(read: Sequence[PillarFile], grains: Grains) -> list[list[PillarFile]]:
    """Group the files by the pillar that they form; add a finding to a file that fits no group."""
    readable = [file for file in read if file.root is not None]
    ours = [file for file in readable if KEY in file.pillar]
    if len(read) == 1 and "include" in read[0].pillar:
        read[0].warnings.append(Finding(1, 1, _INCLUDES))
    if not ours and len(readable) == len(read):
        for file in readable:
            file.problems += filter(None, [format_file.without_key(file.root)])
    if not merging.are_one_pillar(ours):
        return _independent(ours)
    together = merging.in_salt_order(ours)
    if len(readable) < len(read) and not all(file.is_complete for file in ours):
        return []  # the unreadable file may have all that the others lack
    if len(ours) > 1 and (conflicts := _conflicts(together, grains)):
        for file, finding in (merging.source(together, problem) for problem in conflicts):
            file.warnings.append(finding)
        return _independent(ours)
    return [together]


def _independent(ours: Sequence[PillarFile]) -> list[list[PillarFile]]:
    groups = []
    for file in ours:
        if file.is_complete or file.has("cluster") or file.has("nodes"):
            groups.append([file])
        else:
            file.problems += format_file.located(file.root, [_INCOMPLETE])
    return groups


def _conflicts(group: Sequence[PillarFile], grains: Grains) -> list[Problem]:
    """Return the problems that arise only when the files in ``group`` are merged into one pillar.

    Returns nothing unless each file is valid by itself. An example is a cluster's pillar file
    together with an exported configuration.
    """
    if any(check_document(file.pillar[KEY], grains)[1] for file in group):
        return []
    problems = check_document(merging.merge(group)[0], grains)[1]
    return [replace(it, message=f"if these files are one pillar: {it.message}") for it in problems]


def _check_group(
    group: Sequence[PillarFile], grains: Grains, vms: Sequence[PillarFile]
) -> ClusterSpec | None:
    """Add the findings of the merged document to its files; return its cluster if it is valid.

    ``vms`` are kvmha's own files.
    """
    if any(file.root is None for file in vms):
        return None  # the others may name its VM
    try:
        for file in group:
            extent.check(file.pillar[KEY])  # before merging follows its aliases
    except InvalidInput as error:
        file.problems += format_file.located(file.root, error.problems)
        return None
    document, lost = merging.merge(group)
    document, items = merging.with_vms(document, vms)
    spec, problems, remarks = check_document(document, grains)
    for file, finding in (merging.source(group, problem, items) for problem in problems):
        file.problems.append(finding)
    for file, finding in (merging.source(group, remark, items) for remark in (*lost, *remarks)):
        file.warnings.append(finding)
    return None if any(file.problems for file in (*group, *vms)) else spec


def check_document(
    data: Any, grains: Grains
) -> tuple[ClusterSpec | None, list[Problem], list[Problem]]:
    """Return the cluster in ``data``, if it has one, and its errors and warnings."""
    remarks = []
    try:
        remarks = doubts(data)
        spec = load_part(data) if is_part(data) else load(data)
    except InvalidInput as error:
        return None, list(error.problems), remarks
    if not isinstance(spec, ClusterSpec):
        return None, [], remarks
    remarks += [*warnings(spec), *inline_secrets.warnings(spec)]
    return spec, _unavailable(spec, grains), remarks


def _unavailable(spec: ClusterSpec, grains: Grains) -> list[Problem]:
    """Return the features that the nodes' known platforms lack, each once."""
    problems: list[Problem] = []
    for node_grains in grains([node.minion_id for node in spec.nodes]).values():
        try:
            problems += desired_packages.unavailable(platforms.for_grains(node_grains), spec)
        except KvmhaError:
            continue  # the preflight check names a platform that is not supported
    return list(dict.fromkeys(problems))

"""Traces the errors of a rendered pillar to their VMs, and to the lines of the pillar's files."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Any

from kvmha.core import printable
from kvmha.core.errors import InvalidInput, Problem
from kvmha.core.values import is_file_name
from kvmha.model.schema import extent
from kvmha.stack.pillar.format_file import KEY, located
from kvmha.stack.pillar.format_yaml import SafeLoader
from kvmha.stack.pillar.merging import PillarFile
from kvmha.stack.pillar.pillar_files import read_file

_SECTION = re.compile(r"[^.\[]*")
_VM = re.compile(r"vms\[(\d+)\]")
_HAS_KEY = re.compile(rb"^\W{0,3}kvmha\W?\s*:", re.MULTILINE)


def described(
    problems: Iterable[Problem], document: Any, roots: Mapping[str, Sequence[str]]
) -> list[str]:
    """Return each of the ``problems`` of ``document`` as ``FILE:LINE:COLUMN: VM NAME: problem``.

    Unknown parts are left out. ``roots`` is the master's ``pillar_roots`` setting.
    """
    if not isinstance(document, Mapping):
        return [str(problem) for problem in problems]
    files = list(_plain_files(roots))
    return [
        printable.line(f"{_position(it, document, files)}{_vm(it, document)}{it}")
        for it in problems
    ]


def _vm(problem: Problem, document: Mapping[str, Any]) -> str:
    if index := _VM.match(problem.place):
        with suppress(LookupError, TypeError):
            name = document["vms"][int(index[1])]["name"]
            if isinstance(name, str) and is_file_name(name):
                return f"VM {name}: "
    return ""


def _position(problem: Problem, document: Mapping[str, Any], files: Sequence[PillarFile]) -> str:
    """Return the position of ``problem``, if exactly one file has its section as Salt rendered it.

    Salt does not tell which file a value came from.
    """
    section = _SECTION.findall(problem.place)[0]
    sources = [
        file
        for file in files
        if file.has(section)
        and file.pillar[KEY][section] == document.get(section)
        and (not file.has("nodes") or file.pillar[KEY]["nodes"] == document.get("nodes"))
    ]
    if len(sources) != 1:
        return ""
    (finding,) = located(sources[0].root, [problem])
    return f"{sources[0].path}:{finding.line}:{finding.column}: "


def _plain_files(roots: Mapping[str, Sequence[str]]) -> Iterator[PillarFile]:
    """Yield the SLS files that have the key ``kvmha`` and no Jinja."""
    folders = {Path(folder) for listed in roots.values() for folder in listed}
    for path in sorted({path for folder in folders for path in folder.rglob("*.sls")}):
        with suppress(OSError, InvalidInput):
            if path.is_file() and _HAS_KEY.search(path.read_bytes()):
                file = read_file(str(path), SafeLoader)
                extent.check(file.pillar.get(KEY, {}))  # before a comparison follows its aliases
                yield file

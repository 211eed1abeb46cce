"""``kvmha check``: the errors of a pillar, and its consequences. Needs no Salt and no host."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Mapping, Sequence
from dataclasses import asdict
from pathlib import Path
from typing import Any

from kvmha.core import printable
from kvmha.operations.cluster.pillar_check.assessment import Assessment, assess
from kvmha.stack.pillar import pillar_files as pillar
from kvmha.stack.pillar.format_yaml import PillarLoader

_WARNINGS_OF_A_KIND = 3
_VM_FILE = re.compile(r"(.*/kvmha/[^/]+/vms)/[^/]+\.yaml")


def check_files(
    paths: Sequence[str], *, is_short: bool = False, config: Path | None = None
) -> dict[str, Any]:
    """Return the ``answer`` for pillar files; ``config`` is the folder of a master, if any."""
    findings = pillar.findings(paths, PillarLoader, lambda _minions: {}, config)
    return answer(findings, is_short=is_short)


def answer(findings: pillar.Findings, *, is_short: bool = False) -> dict[str, Any]:
    """Return ``findings`` as plain data, with an assessment of each valid cluster.

    An answer that ``is_short`` abbreviates lists of names, and is only for ``text``.
    """
    clusters = findings["clusters"]
    return {
        "retcode": 1 if findings["problems"] else 0,
        "valid": not findings["problems"],
        **findings,
        "clusters": {
            source: {"cluster": spec.cluster.name, "nodes": [node.name for node in spec.nodes]}
            for source, spec in clusters.items()
        },
        "assessments": {
            source: asdict(assess(spec, is_short=is_short)) for source, spec in clusters.items()
        },
    }


def text(answer: Mapping[str, Any]) -> str:
    """Return an ``answer`` for people: its errors, or else the consequences."""
    lines = _folded(answer["warnings"])
    if answer["problems"]:
        return printable.text("\n".join([*lines, *answer["problems"]]))
    lines.append(f"No errors in {_files(answer['checked'])}.")
    for source, assessment in answer["assessments"].items():
        title = f"{source}: " if len(answer["assessments"]) > 1 else ""
        lines += ["", title + Assessment(**assessment).text()]
    return printable.text("\n".join(lines))


def _files(checked: Sequence[str]) -> str:
    """Return the names of the files, with kvmha's own as their folder and number."""
    own = Counter(found[1] for path in checked if (found := _VM_FILE.fullmatch(path)))
    folders = (f"{printable.counted(count, 'VM')} in {folder}" for folder, count in own.items())
    return ", ".join([*(path for path in checked if not _VM_FILE.fullmatch(path)), *folders])


def _folded(warnings: Sequence[str]) -> list[str]:
    """Return the first warnings of each code, and a count of the others."""
    by_code: dict[str, list[str]] = {}
    for warning in warnings:
        by_code.setdefault(warning.rpartition(" ")[2], []).append(warning)
    lines = []
    for code, alike in by_code.items():
        lines += alike[:_WARNINGS_OF_A_KIND]
        if others := alike[_WARNINGS_OF_A_KIND:]:
            lines.append(f"{len(others)} more of this kind are in the JSON output {code}")
    return [f"warning: {line}" for line in lines]

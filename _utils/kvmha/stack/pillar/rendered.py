"""Validates a pillar that Salt has rendered, or explains why Salt could not render it."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

from kvmha.core.errors import Problem
from kvmha.core.secrets import without_values
from kvmha.model.cluster import ClusterSpec
from kvmha.model.schema.fields import fields_of
from kvmha.stack.pillar import format_file
from kvmha.stack.pillar.document import own_document, secrets_of
from kvmha.stack.pillar.format_file import Finding
from kvmha.stack.pillar.format_yaml import SafeLoader
from kvmha.stack.pillar.pillar_files import Findings, Grains, as_lines, check_document, read_file

# Salt's error for a file that it cannot render. The rest quotes the file or refers to the log.
_UNREAD = re.compile(r"Rendering SLS '([^']+)' failed.*", re.DOTALL)
_SYNTAX = ("NOT_YAML", "KEY_REPEATED", "NOT_UTF8")
Roots = Mapping[str, Sequence[str]]  # the master's setting ``pillar_roots``


def rendered_findings(
    source: str, pillar: Mapping[str, Any], grains: Grains, roots: Roots
) -> Findings:
    """Validate a ``pillar`` that Salt has rendered. Secrets are masked in all messages."""
    problems: Sequence[Problem | str]
    if errors := pillar.get("_errors"):
        spec, problems = None, [it for error in errors for it in _causes(source, str(error), roots)]
        remarks: list[Problem] = []
    else:
        spec, problems, remarks = check_document(own_document(pillar), grains)
        remarks += format_file.beside(pillar, dict(fields_of(ClusterSpec)))
    hidden = frozenset(secrets_of(pillar).values())
    return {
        "checked": [source],
        "problems": [without_values(str(problem), hidden) for problem in problems],
        "warnings": [without_values(str(remark), hidden) for remark in remarks],
        "clusters": {source: spec} if spec and not problems else {},
    }


def _causes(source: str, error: str, roots: Roots) -> list[str]:
    """Return the YAML errors behind Salt's ``error``, or else that error without its excerpt."""
    named = _UNREAD.search(error)
    if named and (path := _path_of(named[1], roots)) and (found := _syntax_errors(path)):
        return as_lines(path, found)
    cause = _UNREAD.sub(r"Salt cannot render the SLS \1", error).split("\n")[0]
    return [str(Problem(source, cause, "Salt has written the cause to the master's log"))]


def unread(line: str, roots: Roots) -> str:
    """Rewrite Salt's error about an SLS that it cannot render, so that the error names the file.

    Any other ``line`` is returned unchanged.
    """
    named = _UNREAD.search(line)
    if not named:
        return line
    path = _path_of(named[1], roots)
    name = f"{path}{_syntax_position(path)}" if path else f"{named[1]} of the pillar"
    hint = f"salt-run kvmha.validate_pillar {path or 'FILE'}"
    return f"{line[: named.start()]}Salt cannot read {name} (hint: {hint})"


def _path_of(sls: str, roots: Roots) -> str:
    """Return the file of the pillar's SLS with that name; empty if it is not below ``roots``."""
    relative = sls.replace(".", "/")
    places = [Path(folder, relative) for folders in roots.values() for folder in folders]
    paths = [file for at in places for file in (at.with_name(f"{at.name}.sls"), at / "init.sls")]
    return next((str(file) for file in paths if file.is_file()), "")


def _syntax_errors(path: str) -> list[Finding]:
    return [it for it in read_file(path, SafeLoader).problems if it.problem.code in _SYNTAX]


def _syntax_position(path: str) -> str:
    """Return ``:LINE:COLUMN`` of the first YAML error in a file; empty if that is not known."""
    for finding in _syntax_errors(path):
        if (finding.line, finding.column) > (1, 1):  # 1:1 stands for the whole file
            return f":{finding.line}:{finding.column}"
    return ""

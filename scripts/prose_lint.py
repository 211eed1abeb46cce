"""Run proselint and codespell with docs/vocabulary.yaml over the texts for users: scripts/prose."""

from __future__ import annotations

import os
import re
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path

import yaml
from proselint.checks import __register__ as standard_checks
from proselint.registry.checks import Check, types

from scripts import prose_texts

VOCABULARY = yaml.safe_load((prose_texts.ROOT / "docs/vocabulary.yaml").read_text(encoding="utf-8"))


def style(text: str) -> Iterator[tuple[int, str]]:
    """Yield the index of the line and the message for each finding of proselint."""
    checks = [
        Check(types.ExistenceSimple(rf"\b(?:{pattern})\b"), path="kvmha", message=f"'{{}}': {use}")
        for pattern, use in VOCABULARY["avoid"].items()
    ]
    enabled = VOCABULARY["proselint"]
    checks += [check for check in standard_checks if any(map(check.matches_partial, enabled))]
    for check in checks:
        for result in check.check_with_flags(text):
            yield text.count("\n", 0, result.span[0] + 1), f"{result.message} [{result.check_path}]"


def spelling(text: str) -> Iterator[tuple[int, str]]:
    """Yield the index of the line and the message for each finding of codespell."""
    with tempfile.NamedTemporaryFile("w", encoding="utf-8") as file:
        file.write(text)
        file.flush()
        accepted = ",".join(VOCABULARY["words"])
        command = [sys.executable, "-m", "codespell_lib", "-L", accepted, file.name]
        done = subprocess.run(command, stdout=subprocess.PIPE, text=True, check=False)
    if done.returncode != os.EX_DATAERR:  # the status with findings
        done.check_returncode()
    for line, message in re.findall(r":(\d+): (.+)", done.stdout):
        yield int(line) - 1, f"{message} [codespell]"


def main(paths: list[Path]) -> int:
    """Print the findings in ``paths``, and return the exit status."""
    texts = [(path, *part) for path in paths for part in prose_texts.texts(path)]
    whole = "".join(f"{text} |\n" for *_, text in texts)  # no phrase spans two texts
    for phrase in VOCABULARY["keep"]:
        whole = whole.replace(phrase, prose_texts.CODE)
    findings = sorted({*style(whole), *spelling(whole)})
    for index, message in findings:
        path, line, _ = texts[index]
        sys.stdout.write(f"{os.path.relpath(path)}:{line}: {message}\n")
    return int(bool(findings))


if __name__ == "__main__":
    sys.exit(main([Path(name) for name in sys.argv[1:]] or prose_texts.files()))

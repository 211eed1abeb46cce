"""The prose that users read, taken out of pages and source files."""

from __future__ import annotations

import ast
import re
from collections.abc import Iterator
from pathlib import Path

from markdown_it import MarkdownIt

ROOT = Path(__file__).resolve().parent.parent
SALT_FOLDERS = ("_modules", "_states", "_runners")
CODE = "<>"  # takes the place of code and of inserted values
_PATTERNS = (
    *("README.md", "docs/**/*.md", "docs/**/*.rst", "formulas/**/*.md"),
    *("_*/**/*.py", "scripts/uyuni_form.py", "pillar/**/*.sls"),
)


def files() -> list[Path]:
    """Return the files with texts for users."""
    return [path for pattern in _PATTERNS for path in sorted(ROOT.glob(pattern))]


def texts(path: Path) -> Iterator[tuple[int, str]]:
    """Yield the first line's number and the text of each paragraph or message, without code."""
    source = path.read_text(encoding="utf-8")
    if path.suffix == ".py":
        parts = _of_python(ast.parse(source), is_salt=path.parent.name in SALT_FOLDERS)
    elif path.suffix == ".sls":
        parts = enumerate((line.partition("# ")[2] for line in source.splitlines()), 1)
    else:
        parts = _of_markdown(source)
    for line, text in parts:
        if words := re.sub(r"`+[^`]+`+", CODE, text).split():
            yield line, " ".join(words)


def _of_markdown(source: str) -> Iterator[tuple[int, str]]:
    replaced = {"code_inline": CODE, "softbreak": " "}
    for token in MarkdownIt().enable("table").parse(source):
        if token.children and token.map:
            parts = (replaced.get(child.type, child.content) for child in token.children)
            yield token.map[0] + 1, "".join(parts)


def _of_python(node: ast.AST, *, is_salt: bool) -> Iterator[tuple[int, str]]:
    """Yield strings of several words, and the docstrings that Salt shows.

    The docstrings of rules and pillar sections are checked in the generated reference.
    """
    match node:
        case ast.Expr(value=ast.Constant(value=str(text))):
            if is_salt:
                yield node.lineno, re.split(r"CLI Example|\.\. code-block", text)[0]
        case ast.Constant(value=str(text)) if " " in text:
            yield node.lineno, text
        case ast.JoinedStr(values=values):
            parts = (part.value if isinstance(part, ast.Constant) else CODE for part in values)
            if " " in (text := "".join(parts)):
                yield node.lineno, text
        case _:
            is_private = isinstance(node, ast.FunctionDef) and node.name.startswith("_")
            for child in ast.iter_child_nodes(node):
                yield from _of_python(child, is_salt=is_salt and not is_private)

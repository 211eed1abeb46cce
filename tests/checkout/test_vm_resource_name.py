"""Only core/names.py knows that the Pacemaker resource of a VM is ``vm-NAME``."""

from __future__ import annotations

import ast
import re
from collections.abc import Iterator

from tests.conftest import ROOT

LIBRARY = ROOT / "_utils" / "kvmha"
EXEMPT = {
    "core/names.py",
    "stack/agents/embedded.py",
}  # the second is generated from the shell agents
OTHER_MEANINGS = {("operations/cli/arguments.py", "vm-"), ("jobs/role_verbs.py", "vm-backups")}
PREFIX = re.compile(r"\bvm-")
FILE_OR_LINK = re.compile(r"[\w/-]+\.(md|json)\b(#[\w-]+)?")


def strings(source: str) -> Iterator[str]:
    """Yield the constants and the fixed parts of f-strings, but no docstrings."""
    nodes = list(ast.walk(ast.parse(source)))
    docstrings = {node.value for node in nodes if isinstance(node, ast.Expr)}
    for node in nodes:
        if isinstance(node, ast.Constant) and node not in docstrings:
            yield str(node.value)


def test_no_other_file_spells_the_prefix():
    sources = {str(it.relative_to(LIBRARY)): it.read_text("utf-8") for it in LIBRARY.rglob("*.py")}
    found = {
        (path, text)
        for path, source in sources.items()
        if path not in EXEMPT and "vm-" in source
        for text in strings(source)
        if PREFIX.search(FILE_OR_LINK.sub("", text))
    }
    assert found == OTHER_MEANINGS, "use Vm.resource, or the functions in kvmha.core.names"

"""Files that tell an old Python what is missing are read by it: tests/salt/test_cannot_run.py."""

from __future__ import annotations

import ast

from tests.conftest import ROOT
from tests.support.check_all import check_all

FOLDERS = ("_modules", "_states", "_runners", "_grains")
FILES = [path for folder in FOLDERS for path in sorted((ROOT / folder).glob("*.py"))]
FILES += [ROOT / "_utils/kvmha/__init__.py"]


@check_all("path", {str(path.relative_to(ROOT)): path for path in FILES})
def test_what_an_old_python_reads_has_no_newer_syntax(path):
    """Salt's log would have a traceback for each file, before the sentence that helps."""
    tree = ast.parse(path.read_text(encoding="utf-8"), feature_version=(3, 6))
    imports = [node.module for node in ast.walk(tree) if isinstance(node, ast.ImportFrom)]
    assert "__future__" not in imports, "annotations are a feature of Python 3.7"


def test_the_external_pillar_runs_on_an_old_python():
    """It is not told to go: a server on SLES 15 gives keys to nodes that have a newer Python."""
    tree = ast.parse((ROOT / "_pillar/kvmha_pillar.py").read_text(), feature_version=(3, 6))
    nodes = list(ast.walk(tree))
    assert "__future__" not in [node.module for node in nodes if isinstance(node, ast.ImportFrom)]
    hints = [getattr(node, name, None) for node in nodes for name in ("annotation", "returns")]
    newer = [ast.unparse(hint) for hint in hints if isinstance(hint, ast.Subscript | ast.BinOp)]
    assert newer == [], "write them in quotes: Python 3.6 would calculate them"

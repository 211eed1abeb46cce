"""What a hint names exists: a function, a file, a key of the pillar."""

from __future__ import annotations

import ast
import re
from collections.abc import Iterator
from pathlib import Path

from kvmha.model.cluster import ClusterSpec
from kvmha.model.schema.places import places
from tests.conftest import ROOT

SOURCES = [
    path
    for folder in ("_utils", "_modules", "_states", "_runners")
    for path in ROOT.glob(f"{folder}/**/*.py")
]
STEP = r"[a-z_0-9]+(?:\[\])?"
NAME = re.compile(
    rf"(?<![\w./@:-])kvmha:[a-z_:]+|(?<![\w./@:-]){STEP}(?:\.{STEP})+(?![\w/])|docs/[\w./-]+\w"
)
FILES = re.compile(
    r"(fsck|iqn|this)\..*|.*\.(conf|img|xml|sls|md|raw|service|prom|yaml|json|log|py|com|org|example)\Z"
)
# Functions and settings of Salt itself.
SALT = {
    "keys.cache_driver",
    "pillar.get",
    "pillar.show_pillar",
    "saltutil.refresh_pillar",
    "saltutil.sync_all",
    "state.apply",
    "state.orchestrate",
}


def hints(path: Path) -> Iterator[str]:
    """Yield the texts in a source file that end up as hints."""
    for node in ast.walk(ast.parse(path.read_text(encoding="utf-8"))):
        values: list[ast.expr | None] = []
        if isinstance(node, ast.Call):
            values += [keyword.value for keyword in node.keywords if keyword.arg == "hint"]
            values += node.args[2:3] if getattr(node.func, "id", "") == "Problem" else []
        elif isinstance(node, (ast.Assign, ast.AugAssign)):
            targets = node.targets if isinstance(node, ast.Assign) else [node.target]
            names = {getattr(target, "id", "").lower() for target in targets}
            values += [node.value] if any("hint" in name for name in names) else []
        for value in filter(None, values):
            for part in ast.walk(value):
                if isinstance(part, ast.Constant) and isinstance(part.value, str):
                    yield part.value


def functions() -> set[str]:
    """Return every function and state of ours, as Salt calls it."""
    qualified = set()
    for path in SOURCES:
        if path.parent.name.startswith("_") and path.parent.name != "_utils":
            tree = ast.parse(path.read_text(encoding="utf-8"))
            names = re.findall(r'__virtualname__ = "(\w+)"', path.read_text(encoding="utf-8"))
            name = names[0] if names else path.stem
            defined = (
                statement.name for statement in tree.body if isinstance(statement, ast.FunctionDef)
            )
            qualified |= {f"{name}.{function}" for function in defined}
    return qualified


def exists(name: str, known: set[str], pillar: set[str]) -> bool:
    """Tell whether a hint may name this: a function, an SLS file, a key, a file, a document."""
    if name.startswith("docs/"):
        return (ROOT / name).exists()
    place = re.sub(r"\[\d*\]", "", name.removeprefix("kvmha:").replace(":", "."))
    sls = ROOT / "salt" / f"{name.replace('.', '/')}.sls"
    return bool(
        name in known | SALT
        or any(f".{key}".endswith(f".{place}") for key in pillar)
        or sls.exists()
        or FILES.match(name)
        or re.match(r"[\d.]+\Z", name)
    )


def test_no_message_names_salt_call_itself():
    """Hosts of SUSE Multi-Linux Manager call it otherwise: ``core/salt_commands.py`` knows."""
    named = []
    for path in (ROOT / "_utils").rglob("*.py"):
        tree = ast.parse(path.read_text(encoding="utf-8"))
        statements = (node.value for node in ast.walk(tree) if isinstance(node, ast.Expr))
        texts = {id(value) for value in statements}  # of documentation
        named += [
            f"{path.relative_to(ROOT)}:{node.lineno}"
            for node in ast.walk(tree)
            if isinstance(node, ast.Constant) and id(node) not in texts
            if re.search(r"salt-call\s", str(node.value))
        ]
    assert not named, "\n".join(named)


def test_what_a_hint_names_exists():
    pillar = {
        place.replace("[]", "") for listed in places(ClusterSpec).values() for place in listed
    }
    known = functions()
    missing = [
        f"{path.relative_to(ROOT)}: {name}"
        for path in SOURCES
        for hint in hints(path)
        for name in NAME.findall(hint)
        if not exists(name, known, pillar)
    ]
    assert not missing, "\n".join(sorted(set(missing)))

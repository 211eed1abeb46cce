"""No decision depends on our own texts.

Two things are wrong: to compare with a phrase that kvmha writes itself, and to search what is a
text by its name, such as a hint. Phrases of other programs are not ours.

Rewording a message would silently change such a decision. Decide by the code of a ``Problem``, a
field or an exception's type instead. The exception is the line of a change, which
``Change.from_text`` reads back.
"""

from __future__ import annotations

import ast
import re
from collections.abc import Iterator, Mapping
from functools import cached_property

from tests.checkout.test_layers import SALT_FOLDERS, python_files, short
from tests.conftest import ROOT
from tests.support.check_all import check_all

# Phrases that are values: they are shown as they are.
VALUES = {
    "not predicted",  # a verdict in the records of drills
    *("shut off", "paused (user)", "paused (I/O error)"),  # states of libvirt's
    " (deleted)",  # the kernel's, after the target of a link in /proc
    "unknown data",  # a type of signature, beside those that blkid names
    " and ",  # between the hosts of a sample in the records of drills
    " on ",  # between kind and node in the lock of a VM, which is a stored format
    "The corosync key is installed",  # the ID of a state
    "Changes nothing",  # in a function's help, where it switches the guard on: ADR 21
    "error: ",  # virsh's
    ' id="',  # XML, in the CIB of a backup
    "none: ",  # in the documentation of keys, before what an empty list means
}
# Attributes that are texts, and functions that return some.
TEXTS = re.compile(r"hint|message|evidence|what|(\w+_)?(notes|problems|doubts|texts)")
METHODS = {"startswith", "endswith", "partition", "rpartition", "split", "find", "index", "count"}


class Module:
    """The syntax of a module: which texts it writes, and which its decisions compare."""

    def __init__(self, name: str, source: str) -> None:
        self.name = name
        self.tree = ast.parse(source)
        self.nodes = list(ast.walk(self.tree))
        # Each decision about texts: itself, what it looks into, and all that it compares.
        self.decisions = [(node, *parts) for node in self.nodes if (parts := _parts(node))]
        self.compared = {
            part for *_, operands in self.decisions for item in operands for part in ast.walk(item)
        }

    @cached_property
    def imports(self) -> dict[str, str]:
        """What imported names stand for."""
        return {
            alias.asname or alias.name: f"{node.module}.{alias.name}"
            for node in self.nodes
            if isinstance(node, ast.ImportFrom)
            for alias in node.names
        }

    @cached_property
    def constants(self) -> dict[str, ast.expr]:
        """The values of the module's own names."""
        return {
            f"{self.name}.{node.targets[0].id}": node.value
            for node in self.tree.body
            if isinstance(node, ast.Assign) and isinstance(node.targets[0], ast.Name)
        }

    def full_name(self, node: ast.AST) -> str:
        """Return the name that a constant has for all modules; nothing for what is no name."""
        match node:
            case ast.Name(id=name):
                return self.imports.get(name, f"{self.name}.{name}")
            case ast.Attribute(value=ast.Name(id=name), attr=attr):
                return f"{self.imports.get(name, name)}.{attr}"
        return ""

    def used_names(self) -> set[str]:
        """Return the names that are read for more than to be compared."""
        read = (node for node in self.nodes if isinstance(getattr(node, "ctx", None), ast.Load))
        return {self.full_name(node) for node in read if node not in self.compared}

    def texts(self) -> Iterator[str]:
        """Yield what is written here: no documentation, and no constant, which others may use."""
        other = {*self.compared, *self.constants.values()}
        other |= {node.value for node in self.nodes if isinstance(node, ast.Expr)}
        yield from (text for node in self.nodes if node not in other for text in _texts(node))


def _parts(node: ast.AST) -> tuple[list[ast.expr], list[ast.expr]] | None:
    """Return what a decision looks into, and all that it compares; None for what is none."""
    match node:
        case ast.Compare(left=left, ops=[ast.In() | ast.NotIn()], comparators=[container]):
            return [container], [left, container]
        case ast.Compare(left=left, ops=[ast.Eq() | ast.NotEq()], comparators=[right]):
            return [left, right], [left, right]
        case ast.Call(func=ast.Attribute(value=ast.Name(id="re")), args=[pattern, *subjects]):
            return subjects, [pattern]
        case ast.Call(func=ast.Attribute(value=subject, attr=attr), args=args) if attr in METHODS:
            return [subject], args
        case ast.MatchValue(value=value):
            return [], [value]
    return None


def _texts(node: ast.AST) -> Iterator[str]:
    match node:
        case ast.JoinedStr(values=values):
            yield "{}".join(part.value for part in values if isinstance(part, ast.Constant))
        case ast.Constant(value=str(text)):
            yield text


def _is_phrase(text: str) -> bool:
    """Tell prose from names, and from the comments that mark our files."""
    return " " in text and text.upper() != text and not text.startswith("#")


def _is_text(node: ast.expr) -> bool:
    """Tell whether ``node`` is a text by its name, or one of several."""
    match node:
        case ast.Subscript(value=value):
            return _is_text(value)
        case ast.Call(func=ast.Name(id="str"), args=[ast.Name(id="error" | "problem" | "note")]):
            return True
        case ast.Call(func=ast.Name(id=name) | ast.Attribute(attr=name)):
            return name == "text" or TEXTS.fullmatch(name) is not None
        case ast.Attribute(attr=name):
            return TEXTS.fullmatch(name) is not None
    return False


def prose_decisions(sources: Mapping[str, str], others: str = "") -> list[str]:
    """Return the decisions in ``sources`` that depend on our own texts.

    ``sources`` are modules by their names, ``others`` is what is written elsewhere. Parsers, whose
    names begin with ``format``, look for what other programs print.
    """
    modules = [Module(name, source) for name, source in sources.items()]
    constants = {
        name: text
        for module in modules
        for name, value in module.constants.items()
        for text in _texts(value)
    }
    used = set().union(*(module.used_names() for module in modules))
    written = [others, *(text for module in modules for text in module.texts())]
    everything = "\n".join([*written, *(text for name, text in constants.items() if name in used)])

    def is_ours(module: Module, part: ast.AST) -> bool:
        texts = [*_texts(part), constants.get(module.full_name(part), "")]
        return any(_is_phrase(text) and text in everything for text in {*texts} - VALUES)

    return [
        f"{module.name}:{node.lineno}: {ast.unparse(node)}"
        for module in modules
        if not module.name.rpartition(".")[2].startswith("format")
        for node, subjects, operands in module.decisions
        if any(map(_is_text, subjects))
        or any(is_ours(module, part) for item in operands for part in ast.walk(item))
    ]


def test_no_decision_depends_on_our_own_texts():
    sources = {
        short(path).removesuffix(".py").removeprefix("_utils/").replace("/", "."): path.read_text()
        for path in python_files("_utils", *SALT_FOLDERS, "lab", "scripts")
    }
    states = "\n".join(path.read_text() for path in (ROOT / "salt").rglob("*.sls"))
    problems = prose_decisions(sources, states)
    assert not problems, "\n".join(problems)


WRITER = """
AWAY = "Pacemaker does not run on this node"
def why(disk): return f"{disk} is held by another map"
def state(): return AWAY
"""


@check_all(
    "decision",
    [
        "used.startswith('held by')",
        "'is held' in used",
        "used == 'The cluster is validated'",
        "used == writer.AWAY",
        "AWAY in lines",
        "re.search('held by', used)",
        "problem.hint.startswith('did you')",
        "'down' in event.what",
        "cluster_notes(spec)[0].partition(' = ')",
        "str(error).partition(': ')",
    ],
)
def test_planted_decisions_are_found(decision):
    reader = f"from kvmha import writer\nfrom kvmha.writer import AWAY\nif {decision}: pass"
    sources = {"kvmha.writer": WRITER, "kvmha.reader": reader}
    assert prose_decisions(sources, "The cluster is validated:") == [f"kvmha.reader:3: {decision}"]


@check_all(
    "decision",
    [
        "'is running on' in output",  # what another program prints
        "problem.code == 'NODE_SILENT'",
        "used == 'held'",
        "used.startswith('/dev/')",
        "len(plan.notes) == 2",
    ],
)
def test_other_decisions_are_not(decision):
    assert prose_decisions({"kvmha.writer": WRITER, "kvmha.reader": f"if {decision}: pass"}) == []

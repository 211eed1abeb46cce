"""Verbs and their overview, read from the runners' source: importing them would import Salt."""

from __future__ import annotations

import ast
import re
import shlex
import textwrap
from collections.abc import Mapping

from kvmha.core.immutable import immutable

_PUBLIC = re.compile(r"^def ([a-z]\w*)\(", re.MULTILINE)
_KEYWORD = re.compile(r"``(\w+)=[A-Z]+``")  # how a docstring names those of ``**more``
_PARAMETER = re.compile(r"^(?::param (?:\w+ )?(\w+):|(\w+)(?=\n ))(.*(?:\n +.+)*)", re.MULTILINE)
_EXAMPLE = re.compile(r"^ +salt-run kvmha\.\w+(.*)", re.MULTILINE)
_FUNCTION = re.compile(r"(?:salt-run |(?<=``))kvmha\.(?!sls)(\w+)")
# For docstrings that leave out the arguments which most functions share.
_USUAL = {
    "allow": "Highest permitted disruption.",
    "confirm": "The name that the preview asks for.",
    "minion": "A node whose pillar is used; needed with several clusters.",
    "pillar": "Pillar data for this run.",
    "test": "Only show the plan.",
}
# Verbs, and whole files of ``_runners``. Any other verb is listed under VMs.
_GROUPS = {
    "Observe": "status watch history explain drift migration-matrix tasks support",
    "Configure": "check kvmha_init kvmha_validate kvmha",
    "VMs": "adopt-vm delete-disks",
    "Snapshots": "kvmha_snapshots",
    "VM backups": "kvmha_vm_backups kvmha_restore",
    "Config backups": "kvmha_backup",
    "Maintenance": "kvmha_maintenance",
    "Whole cluster": "start stop poweroff continue-without",
    "Tests": "kvmha_drills kvmha_notifications",
    "This command": "help completion setup-access",
}
_FRAME = """\
usage: kvmha VERB [ARGUMENT...] [--test] [--yes] [--json]
       kvmha VERB --help | kvmha --version

{}

On a terminal, a deployment or an interruption shows its preview and asks."""
WIDTH = 79


@immutable
class Parameter:
    """An argument of a runner function; ``types`` are the alternatives of its annotation."""

    name: str
    types: frozenset[str]
    help: str = ""
    is_required: bool = False
    is_positional: bool = False

    def is_text(self, value: str) -> bool:
        """Return False if ``value`` must be read as YAML."""
        collection = {"{": "dict", "[": "list"}.get(value[:1], "")
        return "str" in self.types and self.types.isdisjoint({"bool", collection})


@immutable
class Verb:
    """A runner ``function``. ``files`` is the help for its ``*paths``, if any."""

    function: str
    description: str
    parameters: tuple[Parameter, ...]
    files: str | None
    examples: tuple[str, ...]


def dashed(name: str) -> str:
    """Return the verb or option for the ``name`` of a function or an argument."""
    return name.replace("_", "-")


def names_in(source: str) -> list[str]:
    """Return the verbs for the public functions in ``source``. Parsing it would take too long."""
    return [dashed(name) for name in _PUBLIC.findall(source)]


def verb_in(source: str, name: str) -> Verb:
    """Return the verb ``name``, which is one of ``names_in(source)``."""
    functions = (node for node in ast.parse(source).body if isinstance(node, ast.FunctionDef))
    return _verb(next(node for node in functions if dashed(node.name) == name))


def _verb(node: ast.FunctionDef) -> Verb:
    text, _, rest = (ast.get_docstring(node) or "").partition("CLI Example")
    helps = _USUAL | {it[1] or it[2]: _plain(it[3]) for it in _PARAMETER.finditer(text)}
    paragraphs = _PARAMETER.sub("", text).replace(":return:", "Returns").split("\n\n")
    examples = tuple(_EXAMPLE.findall(rest))
    parameters = _parameters(node.args, helps, examples)
    for name in _KEYWORD.findall(text) if node.args.kwarg else ():
        more = Parameter(name, frozenset({"str"}), helps.get(name, "See above."))
        parameters.setdefault(name, more)
    return Verb(
        node.name,
        "\n".join(filter(None, map(_plain, paragraphs))),
        tuple(parameters.values()),
        helps.get(node.args.vararg.arg, "") if node.args.vararg else None,
        examples,
    )


def _parameters(
    declared: ast.arguments, helps: dict[str, str], examples: tuple[str, ...]
) -> dict[str, Parameter]:
    """Only required arguments, a first or keyword-only ``name``, and the examples' go by position.

    So a VM's name never becomes the ``confirm`` of ``stop``, or the ``reason`` of ``backup``.
    """
    lines = [shlex.split(example.partition("|")[0], comments=True) for example in examples]
    required = len(declared.args) - len(declared.defaults)
    bare = (sum("=" not in word and word[:1] != "-" for word in line) for line in lines)
    positional = max(required, int([it.arg for it in declared.args[:1]] == ["name"]), *bare)
    return {
        it.arg: Parameter(
            it.arg,
            _types(it.annotation),
            helps.get(it.arg, ""),
            is_required=place < required,
            is_positional=place < positional if it in declared.args else it.arg == "name",
        )
        for place, it in enumerate([*declared.args, *declared.kwonlyargs])
    }


def _types(annotation: ast.expr | None) -> frozenset[str]:
    match annotation:
        case ast.BinOp(left=left, right=right):
            return _types(left) | _types(right)
        case ast.Name(id=name) | ast.Subscript(value=ast.Name(id=name)):
            return frozenset({name})
    return frozenset()


def _plain(text: str) -> str:
    line = _FUNCTION.sub(lambda it: f"kvmha {dashed(it[1])}", " ".join(text.split()))
    return line.replace("``", "").replace("--out=json", "--json").replace(" Default: False.", "")


def text(modules: Mapping[str, str]) -> str:
    """Return the help of the command. ``modules`` maps each verb to its runner file, if any."""
    titles = {member: title for title, members in _GROUPS.items() for member in members.split()}
    groups: dict[str, list[str]] = {title: [] for title in _GROUPS}
    for name, module in sorted(modules.items()):
        groups[titles.get(name) or titles.get(module, "VMs")].append(name)
    indent = max(map(len, groups)) + 2
    rows = (
        textwrap.fill(
            title.ljust(indent) + "  ".join(names),
            WIDTH,
            subsequent_indent=" " * indent,
            break_on_hyphens=False,
        )
        for title, names in groups.items()
    )
    return _FRAME.format("\n".join(rows))

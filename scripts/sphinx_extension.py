"""Additions to Sphinx: the reference of Salt functions, and message codes as search results."""

from __future__ import annotations

import ast
import copy
import re
from typing import ClassVar

from docutils import nodes
from docutils.parsers.rst import directives
from docutils.statemachine import StringList
from pygments.lexers.templates import YamlJinjaLexer
from sphinx.util.docutils import SphinxDirective
from sphinx.util.parsing import nested_parse_to_nodes

from scripts.salt_functions import is_step, modules


class SaltFunctions(SphinxDirective):
    """``.. salt-functions:: _modules`` documents each function there by its docstring.

    The option ``:steps: only`` or ``:steps: without`` selects by ``is_step``.

    autodoc does not fit: Salt names a module by ``__virtualname__``, several files share a name,
    and a runner, a state and an execution function may have the same one.
    """

    required_arguments = 1
    option_spec: ClassVar = {"steps": lambda word: directives.choice(word, ("only", "without"))}

    def run(self):
        """Return a section for each function, within one for its module if there are several."""
        listed = modules(self.arguments[0])
        is_grouped = len({module.name for module in listed}) > 1
        lines = StringList()
        for module in listed:
            functions = [it for it in module.functions if self._lists(f"{module.name}.{it.name}")]
            if not functions:
                continue
            parts = [(0, _section(module.name, "-", "", module.tree))] if is_grouped else []
            for function in functions:
                name = f"{module.name}.{function.name}"
                call = f"``{name}({_parameters(function)})``"
                parts.append((function.lineno - 1, _section(name, "~", call, function)))
            for number, text in parts:  # a warning names the function's line
                for line in text.splitlines():
                    lines.append(line, str(module.path), number)
        return nested_parse_to_nodes(self.state, lines)

    def _lists(self, name: str) -> bool:
        steps = self.options.get("steps")
        return steps is None or is_step(name) == (steps == "only")


def _section(title: str, underline: str, call: str, node: ast.AST) -> str:
    return f"{title}\n{underline * len(title)}\n\n{call}\n\n{ast.get_docstring(node)}\n\n"


def _parameters(function: ast.FunctionDef) -> str:
    """Return the parameters with their defaults, without Python's annotations."""
    parameters = copy.deepcopy(function.args)
    for node in ast.walk(parameters):
        if isinstance(node, ast.arg):
            node.annotation = None
    return ast.unparse(parameters)


def index_codes(app, doctree) -> None:
    """Make the search lead to the table row of a status code."""
    if app.env.docname != "reference/status-codes":
        return
    for row in doctree.findall(nodes.row):
        for literal in row[0].findall(nodes.literal):
            code = literal.astext()
            if re.fullmatch("[A-Z_]+", code):
                anchor = nodes.make_id(code)
                literal["ids"].append(anchor)
                app.env.domains["std"].note_object("status-code", code, anchor)


def setup(app):
    """Register the additions."""
    app.add_lexer("yaml", YamlJinjaLexer)  # SLS files have Jinja
    app.add_directive("salt-functions", SaltFunctions)
    app.add_crossref_type("status-code", "status-code", objname="status code")
    app.connect("doctree-read", index_codes)
    return {"parallel_read_safe": True}

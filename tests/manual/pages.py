"""The pages that users read, and the commands on them."""

from __future__ import annotations

import ast
import re
import shlex
from collections.abc import Iterator
from typing import NamedTuple

from markdown_it import MarkdownIt

from scripts.salt_functions import modules
from tests.conftest import ROOT

PAGES = {
    str(path.relative_to(ROOT)): path
    for pattern in ("README.md", "docs/**/*.md", "formulas/**/*.md")
    for path in sorted(ROOT.glob(pattern))
}
_PROGRAM = re.compile(r"(?:^|(?<=\s))(?:venv-)?(salt(?:-run|-call)?) (.+)")
_VERB = re.compile(r"(?:\S*/)?kvmha ([a-z][\w-]*)(?= |$)([^|]*)")
_WITH_VALUE = {"-t", "-c", "-l", "-b", "--out"}  # options of Salt's programs


class Command(NamedTuple):
    """A call of a Salt function or a verb. In a sentence, it may leave out required arguments."""

    program: str
    function: str
    arguments: tuple[str, ...]
    is_complete: bool


def commands(markdown: str) -> Iterator[Command]:
    """Yield the Salt commands in shell blocks and in code spans."""
    for line, is_complete in _lines(markdown):
        yield from _parsed(line, is_complete=is_complete)


def verb_commands(markdown: str) -> Iterator[Command]:
    """Yield the calls of the command ``kvmha``, with the verb as their function."""
    for line, is_complete in _lines(markdown):
        if match := _VERB.match(line):
            words = shlex.split(match[2], comments=True)
            yield Command("kvmha", match[1], tuple(words), is_complete)


def _lines(markdown: str) -> Iterator[tuple[str, bool]]:
    """Yield each line of a shell block with True, and each code span with False."""
    for token in MarkdownIt().enable("table").parse(markdown):
        if token.type == "fence" and token.info in ("console", "sh", "shell", "bash"):
            prompt = r"[\w-]*[#$] " if token.info == "console" else ""
            text = re.sub(r"\\\n>?", " ", token.content)
            for line in re.findall(rf"^{prompt}(.+)", text, re.MULTILINE):
                yield line, True
        for span in token.children or ():
            if span.type == "code_inline":
                yield span.content, False


def cli_examples() -> Iterator[Command]:
    """Yield the commands in the docstrings that become the reference."""
    for module in (*modules("_runners"), *modules("_modules")):
        for function in module.functions:
            examples = ast.get_docstring(function).partition("code-block:: bash")[2]
            yield from commands(f"```bash\n{examples}\n```")


def _parsed(line: str, *, is_complete: bool) -> Iterator[Command]:
    code = re.sub(r"(^|\s)#.*", "", line)
    code = re.sub(r"^mgrctl exec [^']*'(.*)'", r"\1", code)
    for part in re.split(r" (?:&&|\|\|?) | \d?[<>]|; ", code):
        if match := _PROGRAM.search(part):
            words = shlex.split(match[2])
            pairs = zip(["", *words], words, strict=False)
            plain = [
                word for before, word in pairs if word[:1] != "-" and before not in _WITH_VALUE
            ]
            call = plain[1:] if match[1] == "salt" else plain
            assert call or not is_complete or "." not in "".join(plain), f"no target: {line}"
            if call and re.fullmatch(r"[\w-]+\.[\w-]+", call[0]):
                yield Command(match[1], call[0], tuple(call[1:]), is_complete)

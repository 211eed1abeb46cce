"""Questions that are answered by an argument or on a terminal."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import field
from typing import TypeVar

from kvmha.core.errors import KvmhaError
from kvmha.core.immutable import immutable

T = TypeVar("T")
NONE = "none"


@immutable
class Question:
    """A question, and the ``argument`` that answers it.

    ``choices`` maps the answers to their descriptions; without any, the answer is free text.
    ``excluded`` is listed with the reason, and refused. ``most`` is how many may be chosen. The
    default of a question that ``is_required`` has to be accepted on a terminal.
    """

    argument: str
    title: str
    default: str = ""
    choices: Mapping[str, str] = field(default_factory=dict)
    excluded: Mapping[str, str] = field(default_factory=dict)
    most: int = 1
    is_required: bool = False

    def menu(self) -> str:
        """Return the title and the numbered choices."""
        rows = [(f"{number})", *item) for number, item in enumerate(self.choices.items(), 1)]
        rows += [("-", *item) for item in self.excluded.items()]
        width = max((len(name) for _, name, _ in rows), default=0)
        lines = (f"{mark:>4} {name:{width}}  {details}".rstrip() for mark, name, details in rows)
        return "\n".join([self.title, *lines])

    def parse(self, answer: str, *, by_number: bool) -> list[str]:
        """Return the values in ``answer``, an empty list for ``none``; KvmhaError if invalid."""
        values = answer.replace(",", " ").split()
        if not values:
            raise KvmhaError("an answer is required")
        if not self.choices:
            return [answer]
        numbered = {str(number): name for number, name in enumerate(self.choices, 1) if by_number}
        values = [numbered.get(value, value) for value in values]
        for value in values:
            if value in self.excluded:
                raise KvmhaError(f"{value} cannot be used: {self.excluded[value]}")
            if value not in self.choices:
                raise KvmhaError(f"{value} is not in the list")
            if values.count(value) > 1:
                raise KvmhaError(f"{value} is given twice")
        if len(values) > self.most:
            raise KvmhaError(f"choose at most {self.most}")
        if NONE in values and len(values) > 1:
            raise KvmhaError(f"{NONE} cannot be combined with another choice")
        return [value for value in values if value != NONE]


@immutable
class Dialogue:
    """The command's ``arguments``, and the terminal: ``prompt`` is None if there is none."""

    arguments: Mapping[str, str]
    show: Callable[[str], None]
    prompt: Callable[[str], str] | None = None

    def ask(self, question: Question, accept: Callable[..., T]) -> T:
        """Return ``accept(*values)`` for the answer; ask again while that raises KvmhaError.

        Without a terminal the error is raised, with the choices. Arguments take no numbers from the
        list, which may be in another order the next time.
        """
        answer = self.arguments.get(question.argument, "")
        if answer or self.prompt is None:
            answer = answer or ("" if question.is_required else question.default)
            try:
                return accept(*question.parse(answer, by_number=False))
            except KvmhaError as error:
                reason = f"{question.argument}={answer or '...'}: {error}"
                if self.prompt is None:
                    raise KvmhaError(f"{reason}\n{question.menu()}") from None
                self.show(f"\n{reason}")
        self.show(f"\n{question.menu()}")
        default = f" [{question.default}]" if question.default else ""
        while True:
            answer = self.prompt(f"{question.argument}{default}: ").strip()
            try:
                return accept(*question.parse(answer or question.default, by_number=bool(answer)))
            except KvmhaError as error:
                self.show(f"  {error}")

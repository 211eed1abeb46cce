"""The user of the command ``kvmha``, who can agree to a preview. ``salt-run`` has none. ADR 99."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from dataclasses import dataclass
from typing import TYPE_CHECKING

from kvmha.core.change import Disruption
from kvmha.core.errors import Refused
from kvmha.jobs import progress

if TYPE_CHECKING:
    from kvmha.model.cluster import ClusterSpec


@dataclass
class Attendant:
    """``answer`` shows a question and returns the reply; without it, nobody is asked.

    ``confirms`` is ``--yes``. ``agreed`` are the lines of the plan that the user has agreed to.
    ``cluster`` is the one that the command has worked on. ``survey`` has the nodes' plans for a
    deployment, from its question to its orchestration.
    """

    answer: Callable[[str], str] | None = None
    confirms: bool = False
    agreed: frozenset[str] | None = None
    cluster: ClusterSpec | None = None
    survey: object = None

    @property
    def can_be_asked(self) -> bool:
        """True until the user has agreed: a command has only one question."""
        return self.answer is not None and self.agreed is None

    def ask(self, preview: str, lines: Collection[str], impact: Disruption, name: str) -> None:
        """Show ``preview``, the text for ``lines``; raise Refused unless the user agrees.

        For a stop of the cluster or a loss of data, the user must type ``name``.
        """
        must_type = name if impact >= Disruption.CLUSTER_STOP else ""
        with progress.awaiting(None):
            reply = self.reply(preview, must_type)
        if reply.strip().lower() not in ({must_type.lower()} if must_type else {"y", "yes"}):
            raise Refused("not confirmed; nothing was changed")
        self.agreed = frozenset(lines)

    def reply(self, preview: str, must_type: str) -> str:
        """Return the answer to ``preview``. ``must_type`` is empty if a yes is enough."""
        question = f"To proceed, type {must_type}:" if must_type else "Proceed? [y/N]"
        return self.answer(f"{preview}\n{question} ") if self.answer else ""

    def show(self, preview: Callable[[], str]) -> None:
        """Take the ``preview`` of a job that now begins. A terminal shows only the result."""

    def refuse_unseen(self, lines: Collection[str]) -> None:
        """Raise Refused if the user has agreed to a plan that lacks any of ``lines``."""
        if self.agreed is not None and (new := [it for it in lines if it not in self.agreed]):
            text = "\n  ".join(["nothing was changed, because the preview did not show:", *new])
            raise Refused(text, hint="repeat the command to see the new plan")


_PRESENT: ContextVar[Attendant] = ContextVar("attendant")


def current() -> Attendant:
    """Return the attendant of this command, or one who neither answers nor confirms."""
    return _PRESENT.get(Attendant())


@contextmanager
def present(user: Attendant) -> Iterator[None]:
    """Let ``user`` attend the jobs of the block."""
    before = _PRESENT.set(user)
    try:
        yield
    finally:
        _PRESENT.reset(before)

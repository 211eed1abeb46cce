"""A problem that lasts: it is announced, repeated daily, and announced again at its end."""

from __future__ import annotations

from kvmha.core.immutable import immutable


@immutable
class Condition:
    """``kind`` is the message's event; with ``subject`` it identifies the problem.

    ``sentence`` is sent when the problem has lasted ``after`` seconds, and ``ended`` when it is
    gone. The DC sends them, unless the problem ``is_local``: no other node sees it. A ``sender``
    announces it in place of the DC. A problem whose ``severity`` rises is announced again.
    """

    kind: str
    subject: str
    sentence: str
    ended: str
    after: float = 0.0
    is_local: bool = False
    sender: str = ""
    severity: int = 0

    @property
    def key(self) -> str:
        """Kind and subject as one text."""
        return f"{self.kind} {self.subject}"

"""A problem that lasts: it is announced, repeated daily, and announced again at its end."""

from __future__ import annotations

from dataclasses import dataclass


@dataclass(frozen=True)
class Condition:
    """``kind`` is the message's event; with ``subject`` it identifies the problem.

    ``sentence`` is sent when the problem has lasted ``after`` seconds, and ``ended`` when it is
    gone. The DC sends them, unless the problem ``is_local``: no other node sees it.
    """

    kind: str
    subject: str
    sentence: str
    ended: str
    after: float = 0.0
    is_local: bool = False

"""A message, and how it looks as a mail and as the body of a webhook."""

from __future__ import annotations

import html
import json
from dataclasses import dataclass
from email.message import EmailMessage
from email.utils import formatdate

from kvmha.core.printable import short
from kvmha.core.values import utc

VERSION = 1


@dataclass(frozen=True)
class Message:
    """One ``sentence`` for the recipient ``to``; ``error`` is why its last delivery failed."""

    id: str
    time: float
    cluster: str
    node: str
    kind: str
    sentence: str
    to: str = ""
    error: str = ""
    version: int = VERSION


def mail(message: Message, sender: str) -> EmailMessage:
    """Return the mail. Each attempt has the same ID, so that a receiver can drop a duplicate."""
    letter = EmailMessage()
    letter["From"], letter["To"] = sender, message.to
    # The mail library would decode what looks like an encoded word, line breaks included.
    letter["Subject"] = short(f"[{message.cluster}] {message.sentence}", 200).replace("=?", "= ?")
    letter["Date"] = formatdate(message.time, usegmt=True)
    letter["Message-ID"] = f"<{message.id}@{sender.rpartition('@')[2]}>"
    letter["Auto-Submitted"] = "auto-generated"
    letter["X-Kvmha-Kind"] = message.kind
    origin = f"Cluster {message.cluster}, {utc(message.time)}, reported by {message.node}."
    letter.set_content(f"{message.sentence}\n\n{origin}\n", cte="quoted-printable")
    return letter


def webhook(message: Message) -> bytes:
    """Return the JSON. Chat servers show ``text``, in which ``<``, ``>`` and ``&`` are markup."""
    text = f"[{message.cluster}] {message.sentence} ({utc(message.time)})"
    keys = ("id", "time", "cluster", "node", "kind", "sentence")
    body = {"text": html.escape(text, quote=False), **{key: getattr(message, key) for key in keys}}
    return json.dumps(body).encode()

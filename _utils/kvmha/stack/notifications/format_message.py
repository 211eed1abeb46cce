"""A message, and how it looks as a mail and as the body of a webhook."""

from __future__ import annotations

import html
import json
import re
from email.message import EmailMessage
from email.utils import formatdate

from kvmha.core.immutable import immutable
from kvmha.core.printable import short
from kvmha.core.values import utc

VERSION = 1
_DISCORD = re.compile(r"/api(/v\d+)?/webhooks/\d{15,}/[\w-]+/?")  # not its variant /slack
_MATTERMOST = re.compile(r".*/hooks/[a-z0-9]{26}/?")
_SLACK = re.compile(r"/services/T\w+/B\w+/\w+/?")
_TEAMS = "/triggers/manual/paths/invoke"
_DISCORD_LONGEST = 2000  # characters


@immutable
class Message:
    """One ``sentence`` for the recipient ``to``; ``error`` is why its last delivery failed.

    The end of a problem ``resolves`` the kind with which that was announced.
    """

    id: str
    time: float
    cluster: str
    node: str
    kind: str
    sentence: str
    to: str = ""
    error: str = ""
    version: int = VERSION
    resolves: str = ""


@immutable
class Delay:
    """The age of the oldest message that waits for a recipient, and its last ``error``."""

    seconds: int
    error: str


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
    if message.resolves:
        letter["X-Kvmha-Resolves"] = message.resolves
    origin = f"Cluster {message.cluster}, {utc(message.time)}, reported by {message.node}."
    letter.set_content(f"{message.sentence}\n\n{origin}\n", cte="quoted-printable")
    return letter


def is_discord(path: str) -> bool:
    """Tell whether ``path`` is that of a Discord webhook."""
    return bool(_DISCORD.fullmatch(path))


def webhook(message: Message, path: str) -> bytes:
    """Return the JSON for a URL with ``path``."""
    text = f"[{message.cluster}] {message.sentence} ({utc(message.time)})"
    if is_discord(path):
        return json.dumps(_discord(text)).encode()
    keys = ("id", "time", "cluster", "node", "kind", "sentence", "resolves")
    body = {"text": _without_markup(text, path), **{key: getattr(message, key) for key in keys}}
    # A workflow of the user's own has the same URL as Teams' template, and may read those keys.
    return json.dumps({**body, **(_teams(text) if _TEAMS in path else {})}).encode()


def _without_markup(text: str, path: str) -> str:
    """For Slack, and those who imitate it, ``<>&`` are markup even in a code block."""
    if _MATTERMOST.fullmatch(path):
        return _code_block(text)
    return html.escape(_code_block(text) if _SLACK.fullmatch(path) else text, quote=False)


def _code_block(text: str) -> str:
    """Return ``text``, which may quote a guest, in a block that it cannot end."""
    return "\n".join(["```", text.replace("`", "'"), "```"])


def _discord(text: str) -> dict[str, object]:
    """See "Execute Webhook" in Discord's reference. A code block has no markup."""
    content = _code_block(short(text, _DISCORD_LONGEST - len(_code_block(""))))
    return {"content": content, "allowed_mentions": {"parse": []}}


def _teams(text: str) -> dict[str, object]:
    """See "When a Teams webhook request is received". A TextRun has no markup but ``{{DATE}}``."""
    run = {"type": "TextRun", "text": re.sub(r"\{(?=\{)", "{ ", text)}
    card = {
        "$schema": "http://adaptivecards.io/schemas/adaptive-card.json",
        "type": "AdaptiveCard",
        "version": "1.2",
        "body": [{"type": "RichTextBlock", "inlines": [run]}],
    }
    kind = "application/vnd.microsoft.card.adaptive"
    attachment = {"contentType": kind, "contentUrl": None, "content": card}
    return {"type": "message", "attachments": [attachment]}

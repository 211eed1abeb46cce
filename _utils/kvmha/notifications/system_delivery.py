"""Delivering the outbox by SMTP and HTTP. A message leaves it when its server has accepted it."""

from __future__ import annotations

import http.client
import logging
import smtplib
import ssl
import time
from contextlib import closing, suppress
from dataclasses import replace
from pathlib import Path
from urllib.parse import urlsplit

from kvmha.core import printable
from kvmha.core.errors import KvmhaError
from kvmha.core.secrets import without_values
from kvmha.notifications import format_message
from kvmha.notifications import system_outbox as outbox
from kvmha.notifications.desired import Settings
from kvmha.notifications.format_message import Message
from kvmha.notifications.schema import WEBHOOK, Mail

log = logging.getLogger(__name__)

TIMEOUT = 15.0  # seconds for each response of a server
_EXPIRY = 7 * 86_400  # seconds


def deliver(settings: Settings, root: Path, *, retry: bool) -> None:
    """Send what waits, in order for each recipient; one that fails holds up no other.

    Without ``retry``, a recipient that has failed is tried only if it has a new message.
    """
    queues: dict[str, list[Message]] = {to: [] for to in settings.notifications.recipients}
    for message in outbox.messages(root):
        if message.to in queues and time.time() < message.time + _EXPIRY:
            queues[message.to].append(message)
        else:
            log.warning("giving up the message to %s: %s", message.to, message.sentence)
            outbox.remove(message, root)
    for queue in queues.values():
        if retry or not all(message.error for message in queue):
            _deliver_queue(settings, queue, root)


def _deliver_queue(settings: Settings, queue: list[Message], root: Path) -> None:
    error = ""
    for message in queue:
        error = error or _attempt(settings, message)
        if not error:
            log.info("delivered to %s: %s", message.to, message.sentence)
            outbox.remove(message, root)
        elif error != message.error:
            log.warning("not yet delivered to %s: %s", message.to, error)
            outbox.store(replace(message, error=error), root)


def _attempt(settings: Settings, message: Message) -> str:
    """Send ``message``; return nothing, or the reason for the failure without any secret."""
    notifications, hidden = settings.notifications, set(settings.secrets.values())
    try:
        if message.to == WEBHOOK:
            url = settings.secrets[notifications.webhook]
            hidden.add(urlsplit(url).hostname or url)
            _post(url, message)
        elif mail := notifications.mail:
            _mail(mail, settings.secrets.get(mail.password, ""), message)
    except (KvmhaError, OSError, ValueError, http.client.HTTPException) as error:
        reason = without_values(_reason(error), frozenset(hidden))
        return printable.short(printable.line(reason), 300)
    return ""


def _reason(error: Exception) -> str:
    if isinstance(error, smtplib.SMTPRecipientsRefused):
        error = smtplib.SMTPResponseException(*next(iter(error.recipients.values())))
    if isinstance(error, smtplib.SMTPResponseException):
        reply = error.smtp_error
        text = reply.decode(errors="replace") if isinstance(reply, bytes) else reply
        return f"the server responded {error.smtp_code} {text}"
    if isinstance(error, http.client.HTTPException):  # it may quote the request
        return f"the server gave no valid HTTP response ({type(error).__name__})"
    return str(error) or type(error).__name__


def _mail(mail: Mail, password: str, message: Message) -> None:
    with closing(smtplib.SMTP(mail.server, mail.port, message.node, TIMEOUT)) as server:
        assert server.sock
        # Strict servers refuse a greeting with a short host name, but not one with an address.
        address = server.sock.getsockname()[0]
        server.local_hostname = f"[IPv6:{address}]" if ":" in address else f"[{address}]"
        if mail.starttls:
            server.starttls(context=ssl.create_default_context())
        if mail.user:
            server.login(mail.user, password)
        server.send_message(format_message.mail(message, mail.sender), mail.sender, [message.to])
        with suppress(OSError):  # it has accepted the mail
            server.quit()


def _post(url: str, message: Message) -> None:
    """Follows no redirection: the URL is a secret, and a redirected POST loses its body."""
    parts = urlsplit(url)
    connect = http.client.HTTPSConnection if parts.scheme == "https" else http.client.HTTPConnection
    target = (parts.path or "/") + (f"?{parts.query}" if parts.query else "")
    headers = {"Content-Type": "application/json", "User-Agent": "kvmha"}
    with closing(connect(parts.netloc, timeout=TIMEOUT)) as server:
        server.request("POST", target, format_message.webhook(message), headers)
        status = server.getresponse().status
    if not 200 <= status < 300:
        raise KvmhaError(f"the server responded with HTTP status {status}")

"""Delivering the outbox by SMTP and HTTP. A message leaves it when its server has accepted it."""

from __future__ import annotations

import http.client
import logging
import smtplib
import ssl
import time
from contextlib import closing, suppress
from dataclasses import dataclass, field, replace
from pathlib import Path
from urllib.parse import urlsplit

from kvmha.core import printable
from kvmha.core.immutable import immutable
from kvmha.core.secrets import without_values
from kvmha.model.notifications import WEBHOOK, Mail
from kvmha.stack.notifications import format_message, outbox
from kvmha.stack.notifications.desired import Settings
from kvmha.stack.notifications.format_message import Message

log = logging.getLogger(__name__)

TIMEOUT = 15.0  # seconds for each response of a server
_EXPIRY = 7 * 86_400  # seconds
# Seconds between attempts. They double, up to a limit for outages and one for refusals.
_FIRST, _OUTAGE, _REFUSAL = 30.0, 120.0, 3600.0


@immutable
class _Failure:
    """A refusal ``is_permanent``. Unless it ``affects_all``, the next message may be accepted."""

    reason: str
    is_permanent: bool = False
    affects_all: bool = True


@dataclass
class Courier:
    """Delivers the outbox. ``retries`` has the next attempt and the last wait, by recipient."""

    root: Path
    settings: Settings | None = None
    seen: set[str] = field(default_factory=set)
    retries: dict[str, tuple[float, float]] = field(default_factory=dict)

    def deliver(self, now: float) -> None:
        """Send to each recipient that is due at the monotonic time ``now``, or has a new message.

        With new settings, all are due.
        """
        waiting = outbox.waiting(self.root)
        if not waiting or not (settings := outbox.read_settings(self.root)):
            self.retries.clear()
            return
        new = waiting - self.seen if settings == self.settings else waiting
        if not new and all(now < due for due, _ in self.retries.values()):
            return
        queues = _queues(settings, waiting, self.root)
        self.seen, self.settings = waiting, settings
        self.retries = {to: self.retries.get(to, (now, 0.0)) for to in queues}
        for to, queue in queues.items():
            if now >= self.retries[to][0] or any(message.id in new for message in queue):
                self._try(settings, to, queue, now)

    def _try(self, settings: Settings, to: str, queue: list[Message], now: float) -> None:
        wait = max(_FIRST, 2 * self.retries[to][1])
        self.retries[to] = (now + _OUTAGE, _OUTAGE)  # in case the outbox cannot be written
        if failure := _deliver_queue(settings, queue, self.root):
            wait = min(wait, _REFUSAL if failure.is_permanent else _OUTAGE)
            self.retries[to] = (now + wait, wait)
        else:
            del self.retries[to]


def _queues(settings: Settings, ids: set[str], root: Path) -> dict[str, list[Message]]:
    queues: dict[str, list[Message]] = {}
    for message in outbox.messages(root):
        is_wanted = message.to in settings.notifications.recipients
        if not is_wanted or time.time() >= message.time + _EXPIRY:
            _give_up(message, root)
        elif message.id in ids:
            queues.setdefault(message.to, []).append(message)
    return queues


def _deliver_queue(settings: Settings, queue: list[Message], root: Path) -> _Failure | None:
    """Send in order, and return the last failure.

    A refused message waits, since the settings may be at fault, until a later one is accepted.
    """
    failure: _Failure | None = None
    refused: list[Message] = []
    for message in queue:
        if failure and not failure.affects_all and failure.reason == message.error:
            continue  # one attempt shows that this refusal stands
        if not (failure and failure.affects_all):
            if not (result := _attempt(settings, message)):
                log.info("delivered to %s: %s", message.to, message.sentence)
                outbox.remove(message, root)
                while refused:
                    _give_up(refused.pop(), root)
                continue
            failure = result
            refused.append(message)
        if failure and failure.reason != message.error:
            log.warning("not yet delivered to %s: %s", message.to, failure.reason)
            outbox.store(replace(message, error=failure.reason), root)
    return failure


def _give_up(message: Message, root: Path) -> None:
    log.warning("giving up the message to %s: %s", message.to, message.sentence)
    outbox.remove(message, root)


def _attempt(settings: Settings, message: Message) -> _Failure | None:
    """Send ``message``; the reason of a failure has no secret."""
    notifications, hidden = settings.notifications, set(settings.secrets.values())
    try:
        if message.to == WEBHOOK:
            url = settings.secrets[notifications.webhook]
            hidden.add(urlsplit(url).hostname or url)
            return _post(url, message)
        if mail := notifications.mail:
            _mail(mail, settings.secrets.get(mail.password, ""), message)
    except (OSError, ValueError, http.client.HTTPException) as error:
        failure = _failure(error)
        reason = without_values(failure.reason, frozenset(hidden))
        return replace(failure, reason=printable.short(printable.line(reason), 300))
    return None


def _failure(error: Exception) -> _Failure:
    if isinstance(error, smtplib.SMTPRecipientsRefused):
        error = smtplib.SMTPResponseException(*next(iter(error.recipients.values())))
    if isinstance(error, smtplib.SMTPResponseException):
        reply = error.smtp_error
        text = reply.decode(errors="replace") if isinstance(reply, bytes) else reply
        reason = f"the server responded {error.smtp_code} {text}"
        is_permanent = error.smtp_code >= 500  # RFC 5321, 4.2.1
        is_content = is_permanent and isinstance(error, smtplib.SMTPDataError)
        return _Failure(reason, is_permanent, affects_all=not is_content)
    if isinstance(error, http.client.HTTPException):  # it may quote the request
        return _Failure(f"the server gave no valid HTTP response ({type(error).__name__})")
    return _Failure(str(error) or type(error).__name__)


def _connect(mail: Mail, node: str) -> smtplib.SMTP:
    if mail.has_implicit_tls:
        context = ssl.create_default_context()
        return smtplib.SMTP_SSL(mail.server, mail.port, node, timeout=TIMEOUT, context=context)
    return smtplib.SMTP(mail.server, mail.port, node, TIMEOUT)


def _mail(mail: Mail, password: str, message: Message) -> None:
    with closing(_connect(mail, message.node)) as server:
        assert server.sock
        # Strict servers refuse a greeting with a short host name, but not one with an address.
        address = server.sock.getsockname()[0]
        server.local_hostname = f"[IPv6:{address}]" if ":" in address else f"[{address}]"
        if mail.starttls and not mail.has_implicit_tls:
            server.starttls(context=ssl.create_default_context())
        if mail.user:
            server.login(mail.user, password)
        server.send_message(format_message.mail(message, mail.sender), mail.sender, [message.to])
        with suppress(OSError):  # it has accepted the mail
            server.quit()


def _post(url: str, message: Message) -> _Failure | None:
    """Follows no redirection: the URL is a secret, and a redirected POST loses its body."""
    parts = urlsplit(url)
    connect = http.client.HTTPSConnection if parts.scheme == "https" else http.client.HTTPConnection
    query = parts.query
    if format_message.is_discord(parts.path) and "wait=" not in query:
        query = f"{query}&wait=true".lstrip("&")  # or it reports no error for a message it drops
    target = (parts.path or "/") + (f"?{query}" if query else "")
    headers = {"Content-Type": "application/json", "User-Agent": "kvmha"}
    with closing(connect(parts.netloc, timeout=TIMEOUT)) as server:
        server.request("POST", target, format_message.webhook(message, parts.path), headers)
        status = server.getresponse().status
    if 200 <= status < 300:
        return None
    is_permanent = status < 500 and status not in (408, 425, 429)
    reason = f"the server responded with HTTP status {status}"
    return _Failure(reason, is_permanent, affects_all=not is_permanent)

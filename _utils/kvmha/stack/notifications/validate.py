"""Rules for ``notifications``."""

from __future__ import annotations

import re
from collections.abc import Iterator

from kvmha.core.errors import Problem
from kvmha.core.secrets import REFERENCE
from kvmha.model.cluster import ClusterSpec
from kvmha.model.rules import rule

_ADDRESS = re.compile(r"[\w.!#$%&'*+/=?^`{|}~-]+@[\w.-]+", re.ASCII)
_SERVER = re.compile(r"[\w-]+(\.[\w-]+)*\.?|[\da-fA-F]*:[\da-fA-F]*:[\da-fA-F:.]*", re.ASCII)


@rule("notifications.webhook", "notifications.mail.password")
def notification_secrets_are_references(spec: ClusterSpec) -> Iterator[Problem]:
    """Require ``secret:NAME`` for the mail password and the webhook's URL.

    Whoever knows a webhook's URL can post to it, and more minions than the nodes read ``kvmha``.

    Source: Slack's documentation, "Sending messages using incoming webhooks".
    """
    for place, value in spec.notifications.secrets.items():
        if not value.startswith(REFERENCE):
            hint = "use secret:NAME here, and put the value under the pillar key kvmha_secrets"
            yield Problem(place, "this is a plain-text secret", hint, "NOTIFY_SECRET_INLINE")


@rule("notifications.mail.server", "notifications.mail.sender", "notifications.mail.to[]")
def mail_addresses_are_plain(spec: ClusterSpec) -> Iterator[Problem]:
    """Require a bare host name for the mail server, and one bare address in each other value.

    Source: RFC 5321, section 4.1.2.
    """
    if not (mail := spec.notifications.mail):
        return
    if not _SERVER.fullmatch(mail.server):
        message, hint = "this is not a host name or IP address", "set the port with port"
        yield Problem("notifications.mail.server", message, hint, "MAIL_ADDRESS")
    addresses = {"sender": mail.sender, **{f"to[{n}]": to for n, to in enumerate(mail.to)}}
    for key, address in addresses.items():
        if not _ADDRESS.fullmatch(address):
            message = f"{address!r} is not a mail address"
            hint = "write one address without a name, such as ops@example.com"
            yield Problem(f"notifications.mail.{key}", message, hint, "MAIL_ADDRESS")


@rule("notifications.mail.user", "notifications.mail.password", "notifications.mail.starttls")
def mail_login_is_whole_and_encrypted(spec: ClusterSpec) -> Iterator[Problem]:
    """Require user, password and TLS together: a login must not travel as plain text.

    Source: RFC 4954, section 4.
    """
    mail = spec.notifications.mail
    if (
        mail
        and (mail.user or mail.password)
        and not (mail.user and mail.password and (mail.starttls or mail.has_implicit_tls))
    ):
        message = "a login needs user, password and starttls: true"
        hint = "set all three, or remove user and password"
        yield Problem("notifications.mail", message, hint, "MAIL_LOGIN")

"""Pillar keys of ``notifications``."""

from __future__ import annotations

from kvmha.core.immutable import immutable
from kvmha.model.schema.fields import field, part

WEBHOOK = "webhook"
TLS_PORT = 465  # RFC 8314


@immutable
class Mail:
    """``notifications.mail``: delivery by SMTP."""

    server: str = field("text", "Name or address of the mail server.", example="smtp.example.com")
    port: int = field(
        "integer",
        "Port of the mail server. With 465, the connection uses TLS from its start.",
        default=25,
        minimum=1,
        maximum=65535,
        example=587,
    )
    starttls: bool = field(
        "boolean",
        "Require STARTTLS, with a certificate that the nodes trust. Ignored with port 465.",
        default=True,
        example=False,
    )
    user: str = field("text", "User name. Empty: no login.", default="", example="kvmha")
    password: str = field(
        "text",
        "Password, as `secret:NAME`, which refers to NAME in the pillar key `kvmha_secrets`.",
        default="",
        example="secret:smtp",
    )
    sender: str = field("text", "Address of the sender.", example="kvmha@example.com")
    to: tuple[str, ...] = field(
        "text", "Addresses of the recipients.", many=True, example=["ops@example.com"]
    )

    @property
    def has_implicit_tls(self) -> bool:
        """Whether the connection uses TLS from its start."""
        return self.port == TLS_PORT


@immutable
class Notifications:
    """``notifications``: messages about failures. Disabled by default."""

    mail: Mail | None = part("Send each message by mail.", Mail)
    webhook: str = field(
        "text",
        "URL to post each message to, as `secret:NAME`, which refers to NAME in the pillar key "
        "`kvmha_secrets`.",
        default="",
        example="secret:chat",
    )

    @property
    def recipients(self) -> tuple[str, ...]:
        """WEBHOOK if there is one, and the mail addresses. Empty if nobody is notified."""
        addresses = self.mail.to if self.mail else ()
        return tuple(dict.fromkeys((WEBHOOK, *addresses) if self.webhook else addresses))

    @property
    def secrets(self) -> dict[str, str]:
        """The keys that refer to a secret, with their values."""
        keys = {"webhook": self.webhook, "mail.password": self.mail.password if self.mail else ""}
        return {f"notifications.{key}": value for key, value in keys.items() if value}

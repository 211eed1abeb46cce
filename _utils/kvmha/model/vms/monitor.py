"""Pillar keys of ``vms[].monitor`` and ``vms[].watchdog``: health checks of a guest."""

from __future__ import annotations

import re
from datetime import timedelta

from kvmha.core.immutable import immutable
from kvmha.model.schema.fields import field, optional_field, part

_URL = re.compile(r"https?://(\[[0-9A-Fa-f:]+\]|[\w.-]+)(?::(\d{1,5}))?(/[!-~]*)?")


@immutable
class SerialProbe:
    """``vms[].monitor.serial``: checks for recent output on the guest's first serial port."""

    max_age: timedelta = field(
        "duration",
        "Maximum time since the last output.",
        default=timedelta(seconds=30),
        example="30s",
    )


@immutable
class TcpProbe:
    """``vms[].monitor.tcp``: checks that a TCP port of the guest accepts connections."""

    host: str = field("text", "Host name or IP address of the guest.", example="192.168.56.20")
    port: int = field("integer", "TCP port.", minimum=1, maximum=65535, example=5432)


@immutable
class HttpProbe:
    """``vms[].monitor.http``: checks that the guest responds to an HTTP request."""

    url: str = field(
        "text",
        "URL to request. With HTTPS, the certificate is not verified.",
        example="http://192.168.56.20/health",
    )
    expect: str = field(
        "text",
        "Text that the response must contain. Default: any response with a status below 400.",
        default="",
        example="ready",
    )

    @property
    def has_tls(self) -> bool:
        """Whether the URL uses HTTPS."""
        return self.url.startswith("https:")


@immutable
class Monitor:
    """``vms[].monitor``: guest health checks. The VM is restarted if any of them fails."""

    guest_agent: bool = field(
        "boolean", "Check that the QEMU guest agent responds.", default=False, example=True
    )
    serial: SerialProbe | None = part("Check for recent output on the serial console.", SerialProbe)
    tcp: TcpProbe | None = part("Check that a TCP port accepts connections.", TcpProbe)
    http: HttpProbe | None = part("Check an HTTP URL.", HttpProbe)
    timeout: timedelta = field(
        "duration",
        "How long failing checks are retried before the guest is considered hung.",
        default=timedelta(seconds=20),
        minimum=timedelta(seconds=1),
        example="20s",
    )
    reboot_timeout: timedelta | None = optional_field(
        "duration",
        "How long a guest that reboots, or writes much, may fail its checks. Default: 30min.",
        minimum=timedelta(0),
        example="1h",
    )


@immutable
class Watchdog:
    """``vms[].watchdog``: a virtual watchdog device, which the guest must feed."""

    model: str = field(
        "text",
        "Model of the device.",
        default="i6300esb",
        choices=("i6300esb", "ib700", "itco"),
        example="i6300esb",
    )
    action: str = field(
        "text",
        "Action when the watchdog fires. After `poweroff`, the cluster restarts the VM.",
        default="reset",
        choices=("reset", "shutdown", "poweroff", "pause", "none", "dump", "inject-nmi"),
        example="reset",
    )


def place_of(url: str) -> tuple[str, int, str] | None:
    """Return host, port and path of an HTTP or HTTPS URL, None for anything else."""
    match = _URL.fullmatch(url)
    default = 443 if url.startswith("https:") else 80
    port = int(match[2] or default) if match else 0
    return (match[1].strip("[]"), port, match[3] or "/") if match and 0 < port < 65536 else None

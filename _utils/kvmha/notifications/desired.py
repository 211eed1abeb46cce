"""What a node needs to send notifications: its settings, and the service of the watcher."""

from __future__ import annotations

import re
from collections.abc import Mapping
from dataclasses import dataclass

import kvmha
from kvmha.core import records
from kvmha.core.errors import KvmhaError
from kvmha.core.plan import Change, Plan
from kvmha.notifications.schema import Notifications

SETTINGS = "/etc/kvmha/notifications.json"
NAME = "kvmha-notifications"
UNIT = f"{NAME}.service"
SERVICE = f"/etc/systemd/system/{UNIT}"
VERSION = 1
_URL = re.compile(r"https?://([\w.-]+|\[[\da-fA-F:.]+\])(:\d{1,5})?([/?][!-~]*)?", re.ASCII)


@dataclass(frozen=True, repr=False)
class Settings:
    """All that a node needs without Salt. ``secrets`` has the value of each ``secret:NAME``."""

    cluster: str
    node: str
    notifications: Notifications
    secrets: Mapping[str, str]
    version: int = VERSION


def check(settings: Settings) -> None:
    """Raise KvmhaError, without quoting it, for a secret or a login that cannot be used."""
    webhook, mail = settings.notifications.webhook, settings.notifications.mail
    if webhook and not _URL.fullmatch(settings.secrets[webhook]):
        hint = "it must begin with https:// or http://, and contain no user name or space"
        raise KvmhaError("the secret of notifications.webhook is not a valid URL", hint=hint)
    if mail and mail.password and not (mail.user + settings.secrets[mail.password]).isascii():
        hint = "use an account with other credentials"
        raise KvmhaError("notifications.mail: user and password must be ASCII", hint=hint)


def files(settings: Settings, python: str, library: str) -> dict[str, str]:
    """Return path -> text; nothing if nobody is notified.

    The service names kvmha's version, so that an update restarts it.
    """
    if not settings.notifications.recipients:
        return {}
    service = (
        f"# Managed by kvmha {kvmha.__version__}.\n"
        "[Unit]\nDescription=Notifications about failures in the cluster\n"
        f"[Service]\nEnvironment=PYTHONPATH={library}\n"
        f"ExecStart={python} -m kvmha.notifications.system_watcher\n"
        f"Restart=always\nRestartSec=5s\nRuntimeDirectory={NAME}\nRuntimeDirectoryPreserve=restart\n"
        "[Install]\nWantedBy=multi-user.target\n"
    )
    return {SETTINGS: records.text_of(settings, sort_keys=True), SERVICE: service}


def plan(
    settings: Settings, desired: Mapping[str, str], existing: Mapping[str, str | None]
) -> Plan:
    """Return the files that differ. No fingerprint is shown: a password can be guessed by one."""
    labels = {
        SETTINGS: ("other settings", f"notify {', '.join(settings.notifications.recipients)}"),
        SERVICE: ("another version", "service"),
    }
    return Plan(
        tuple(
            Change.between(
                f"file:{path}",
                None if existing[path] is None else old,
                new if path in desired else None,
            )
            for path, (old, new) in labels.items()
            if existing[path] != desired.get(path)
        )
    )

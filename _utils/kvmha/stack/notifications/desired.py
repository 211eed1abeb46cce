"""What a node needs to send notifications: its settings, and the service of the watcher."""

from __future__ import annotations

import re
from collections.abc import Mapping
from dataclasses import dataclass, replace

from kvmha.core import records
from kvmha.core.errors import KvmhaError
from kvmha.core.plan import Change, Plan
from kvmha.model.notifications import Notifications
from kvmha.stack.host.desired_runtime import COMMAND_MODULE, LAUNCH, Service

SETTINGS = "/etc/kvmha/notifications.json"
NAME = "kvmha-notifications"
UNIT = f"{NAME}.service"
SERVICE = f"/etc/systemd/system/{UNIT}"
VERSION = 1
_URL = re.compile(r"https?://([\w.-]+|\[[\da-fA-F:.]+\])(:\d{1,5})?([/?][!-~]*)?", re.ASCII)
_MODULE = "kvmha.unattended.watcher.watcher"
# It waits for no cluster service at boot. At shutdown it stops after them, and before the network.
_SERVICE = f"""\
# Managed by kvmha.
[Unit]
Description=History and notifications of failures in the cluster
After=network.target
Before=corosync.service pacemaker.service
StartLimitIntervalSec=0
[Service]
SyslogIdentifier={NAME}
ExecStart={LAUNCH} --serve {_MODULE}
Restart=always
RestartSec=5s
WatchdogSec=2min
WatchdogSignal=SIGKILL
TimeoutStopSec=15s
RuntimeDirectory={NAME}
RuntimeDirectoryPreserve=restart
[Install]
WantedBy=multi-user.target
"""
WATCHER = Service(NAME, UNIT, (_MODULE, COMMAND_MODULE), {SERVICE: _SERVICE})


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


def files(settings: Settings) -> dict[str, str]:
    """Return path -> text. Without recipients, the watcher gets no secret."""
    if not settings.notifications.recipients:
        settings = replace(settings, notifications=Notifications(), secrets={})
    return {SETTINGS: records.text_of(settings, sort_keys=True), **WATCHER.files}


def plan(settings: Settings, existing: Mapping[str, str | None]) -> Plan:
    """Return the files that differ. No fingerprint is shown: a password can be guessed by one."""
    recipients = ", ".join(settings.notifications.recipients) or "nobody"
    labels = {
        SETTINGS: ("other settings", f"notify {recipients}"),
        SERVICE: ("another version", "the watcher, which records and reports failures"),
    }
    return Plan(
        tuple(
            Change.between(f"file:{path}", None if existing[path] is None else old, new)
            for path, (old, new) in labels.items()
            if existing[path] != files(settings)[path]
        )
    )

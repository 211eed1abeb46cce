"""Compares a node's iSCSI records and sessions with the pillar, and plans the changes.

An I/O error makes OCFS2 panic and GFS2 withdraw, so a data disk without multipath waits for its
portal without a limit. Its retries are unlimited too: otherwise the kernel fails a request that is
older than 180 s at the unit attention after the new login. Moving such a disk to multipath would
need an outage.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass, field

from kvmha.core.errors import KvmhaError, Refused
from kvmha.core.immutable import immutable
from kvmha.core.plan import Action, Change, Disruption, Plan
from kvmha.core.secrets import HIDDEN, fingerprint
from kvmha.core.values import SECOND
from kvmha.model.cluster import ClusterSpec
from kvmha.model.storage.iscsi import IscsiTarget, portal
from kvmha.stack.storage.iscsi import format as iscsi_format

_AUTH = "node.session.auth"
_REPLACEMENT = "node.session.timeo.replacement_timeout"
_UNLIMITED, _SOON = "-1", "5"
RULE_FILE = "/etc/udev/rules.d/90-kvmha-iscsi.rules"
_RULE = (
    'ACTION=="add", SUBSYSTEM=="block", ENV{{DEVTYPE}}=="disk", '
    'ENV{{ID_PATH}}=="*-iscsi-{iqn}-lun-*", ENV{{DM_MULTIPATH_DEVICE_PATH}}!="1", '
    'ATTR{{device/scsi_disk/*/max_retries}}="-1"\n'
)
_SECRETS = (f"{_AUTH}.password", f"{_AUTH}.password_in")


@dataclass(frozen=True, order=True)
class Path:
    """One portal of one target: one session, one path to its disks."""

    iqn: str
    address: str
    port: int

    @property
    def portal(self) -> str:
        """The portal as iscsiadm takes it: an IPv6 address in brackets."""
        return f"[{self.address}]:{self.port}" if ":" in self.address else self.where

    @property
    def where(self) -> str:
        """The portal as ``ADDRESS:PORT``, for messages."""
        return f"{self.address}:{self.port}"

    def __str__(self) -> str:
        return f"iscsi:{self.iqn}@{self.where}"


@immutable
class Session:
    """An iSCSI session in the kernel, logged in or not, and the kinds of disks on it.

    ``timeout`` is the sysfs file of the session's replacement timeout, and ``seconds`` is that
    file's current value. ``retries`` has the value of each disk's file ``max_retries``. ``data``
    lists the pillar's data disks that use this session without multipath.
    """

    timeout: str
    seconds: str
    retries: Mapping[str, str] = field(default_factory=dict)
    data: tuple[str, ...] = ()
    has_sbd: bool = False
    has_maps: bool = False


@immutable
class Observed:
    """The current iSCSI state of a node.

    ``initiator`` is None if the node has no initiator name yet. ``records`` has open-iscsi's node
    records for each path, as {file name: text}; ``sessions`` has the paths that are logged in.
    Neither is shown in full: records hold passwords.
    """

    initiator: str | None = None
    records: Mapping[Path, Mapping[str, str]] = field(default_factory=dict, repr=False)
    sessions: Collection[Path] = ()
    running: Mapping[Path, Session] = field(default_factory=dict)
    rules: str = ""  # for udev

    @property
    def digest(self) -> str:
        """A hash of the initiator name, records and sessions, to detect a stale plan."""
        parts = [self.initiator, sorted((p, sorted(t.items())) for p, t in self.records.items())]
        return fingerprint([*parts, sorted(self.sessions)])


def paths_of(target: IscsiTarget) -> list[Path]:
    """Return the paths to ``target``, one for each portal."""
    return [Path(target.iqn, *portal(text)) for text in target.portals]


def initiator(spec: ClusterSpec, node: str) -> str:
    """Return the desired initiator name of ``node``; empty if it keeps its existing name."""
    prefix = spec.storage.iscsi.initiator_prefix
    return f"{prefix}:{node}".lower() if prefix else ""


def replacement(target: IscsiTarget, session: Session | None) -> str:
    """Return the desired replacement timeout in seconds; empty if multipathd sets it.

    The timeout is short with multipath, and for SBD. A data disk with a single path waits
    indefinitely (open-iscsi's README, 8.1 and 8.2), even if an SBD disk shares the session.
    """
    if target.replacement_timeout is not None:
        return str(target.replacement_timeout // SECOND)
    if len(target.portals) > 1:
        return _SOON
    if session and session.has_maps:
        return _SOON if session.seconds == _UNLIMITED else ""
    return _SOON if session and session.has_sbd and not session.data else _UNLIMITED


def rules(spec: ClusterSpec) -> str:
    """Return udev rules that allow unlimited retries on the disks of targets with only one portal.

    After an outage, a storage array answers the first request with a SCSI unit attention. Without
    the rules, the kernel then fails that request if it is older than its retries allow, which is
    180 s (``scsi_cmd_runtime_exceeced``).
    """
    single = [target.iqn for target in spec.storage.iscsi.targets if len(target.portals) == 1]
    lines = "".join(_RULE.format(iqn=re.sub(r"[^\w.:-]", "?", iqn)) for iqn in single)
    return f"# Managed by kvmha.\n{lines}" if lines else ""


def live_values(spec: ClusterSpec, observed: Observed) -> Iterator[tuple[Change, str, str]]:
    """Yield the changes to apply to running sessions, each with its sysfs file and value."""
    for target in spec.storage.iscsi.targets:
        for path in paths_of(target):
            if not (session := observed.running.get(path)) or path not in observed.sessions:
                continue
            seconds = replacement(target, session)
            is_ours = not session.has_maps or session.seconds == _UNLIMITED
            if is_ours and seconds != session.seconds:
                value = "off" if seconds == _UNLIMITED else seconds
                change = Change.between(f"{path}:recovery_tmo", session.seconds, seconds)
                yield change, session.timeout, value
            retries = session.retries if len(target.portals) == 1 and not session.has_maps else {}
            for file, count in retries.items():
                if count != _UNLIMITED:
                    lun = file.split("/")[-2].rpartition(":")[2]
                    address = f"{path}:lun[{lun}].max_retries"
                    yield Change.between(address, count, _UNLIMITED), file, _UNLIMITED


def record(
    target: IscsiTarget, secrets: Mapping[str, str], session: Session | None = None
) -> dict[str, str | None]:
    """Return the settings that a record of ``target`` must have; None: it must not be set."""
    seconds = replacement(target, session)
    return {
        "node.startup": target.startup,
        "node.conn[0].startup": target.startup,
        **({_REPLACEMENT: seconds} if seconds else {}),
        "node.conn[0].timeo.noop_out_interval": str(target.noop_interval // SECOND),
        "node.conn[0].timeo.noop_out_timeout": str(target.noop_timeout // SECOND),
        f"{_AUTH}.authmethod": "CHAP" if target.user else "None",
        f"{_AUTH}.username": target.user or None,
        f"{_AUTH}.password": secrets[target.secret] if target.user else None,
        f"{_AUTH}.username_in": target.mutual_user or None,
        f"{_AUTH}.password_in": secrets[target.mutual_secret] if target.mutual_user else None,
    }


def refuse_missing(spec: ClusterSpec, secrets: Mapping[str, str]) -> None:
    """Raise KvmhaError listing every CHAP password that is missing from ``secrets``."""
    missing = [
        f"storage.iscsi.targets[{index}].{name}: kvmha_secrets has no {key!r}"
        for index, target in enumerate(spec.storage.iscsi.targets)
        for name, key in (("secret", target.secret), ("mutual_secret", target.mutual_secret))
        if key and key not in secrets
    ]
    if missing:
        hint = "add the password under the pillar key kvmha_secrets, for the nodes only"
        raise KvmhaError("\n".join(missing), hint=hint)


def plan(spec: ClusterSpec, node: str, secrets: Mapping[str, str], observed: Observed) -> Plan:
    """Plan the changes that log ``node`` in to every iSCSI target in the pillar.

    Records and sessions of other targets are ignored. Passwords are not shown. An active session
    gets a new replacement timeout at once, and other settings at its next login; it is not logged
    out for that.
    """
    refuse_missing(spec, secrets)
    changes = list(_initiator(spec, node, observed))
    if observed.rules != (text := rules(spec)):
        old = "other rules" if observed.rules else None
        new = "disks with one portal retry without a limit" if text else None
        changes.append(Change.between("udev:iscsi", old, new))
    notes = []
    for target in spec.storage.iscsi.targets:
        for path in paths_of(target):
            session = observed.running.get(path)
            _refuse_mixed(target, path, session)
            desired = record(target, secrets, session)
            differences = list(_record(path, desired, observed.records.get(path, {})))
            changes += differences
            if path not in observed.sessions:
                changes.append(Change(Action.RUN, f"{path}:session", None, "log in"))
            elif any(not it.address.endswith(_REPLACEMENT) for it in differences):
                notes.append(f"{path} is logged in: the new settings take effect at the next login")
    changes += (change for change, _, _ in live_values(spec, observed))
    return Plan(tuple(changes), observed.digest, tuple(notes))


def _refuse_mixed(target: IscsiTarget, path: Path, session: Session | None) -> None:
    is_default = len(target.portals) == 1 and target.replacement_timeout is None
    if is_default and session and session.has_maps and session.data:
        raise Refused(
            f"{', '.join(session.data)} fails I/O within seconds without its array: it is not on "
            f"multipath, which shortens the timeout of {path} for other disks",
            hint="give it a name in storage.multipath.aliases and use /dev/mapper/NAME, or accept "
            "that with replacement_timeout: 5s",
        )


def edited(
    spec: ClusterSpec, secrets: Mapping[str, str], observed: Observed
) -> Iterator[tuple[str, str]]:
    """Yield the file name and new text of every node record that differs from the pillar."""
    for target in spec.storage.iscsi.targets:
        for path in paths_of(target):
            desired = record(target, secrets, observed.running.get(path))
            for name, text in observed.records.get(path, {}).items():
                settings = iscsi_format.parse(text)
                if any(settings.get(key) != value for key, value in desired.items()):
                    yield name, iscsi_format.edit(text, desired)


def portals_of(texts: Collection[str]) -> set[tuple[str, int]]:
    """Parse ``texts`` into (address, port) pairs; raise KvmhaError for an invalid portal."""
    try:
        return {portal(text) for text in texts}
    except ValueError as error:
        raise KvmhaError(f"{error}", hint="specify a portal as ADDRESS or ADDRESS:PORT") from None


def plan_out(
    iqn: str, portals: Collection[str], observed: Observed, users: Mapping[Path, Collection[str]]
) -> Plan:
    """Plan to log out of the target ``iqn`` and delete its records, optionally only on ``portals``.

    ``users`` lists, for each path, the users of the disks that would vanish with it. Raises Refused
    if a path to log out of has any such user.
    """
    chosen = portals_of(portals)
    known = {*observed.records, *observed.sessions}
    ours = sorted(
        path
        for path in known
        if path.iqn == iqn and (not chosen or (path.address, path.port) in chosen)
    )
    busy = [f"{path}: {who}" for path in ours for who in users.get(path, ())]
    if busy:
        raise Refused(
            "refused, disks are in use:\n  " + "\n  ".join(busy),
            hint="stop or unmount everything that uses these disks, then try again",
        )
    changes = []
    for path in ours:
        if path in observed.sessions:
            changes.append(Change(Action.RUN, f"{path}:session", "logged in", "log out"))
        if path in observed.records:
            changes.append(Change(Action.DELETE, str(path), "node record"))
    return Plan(tuple(changes), observed.digest)


def _initiator(spec: ClusterSpec, node: str, observed: Observed) -> Iterator[Change]:
    name = initiator(spec, node)
    if name and observed.initiator != name:
        # Targets know their initiators by name: a session that has to log in again may be refused.
        cost = Disruption.RESOURCE_RESTART if observed.sessions else Disruption.RELOAD
        yield Change.between("iscsi:initiator", observed.initiator, name, cost)


def _record(
    path: Path, desired: Mapping[str, str | None], files: Mapping[str, str]
) -> Iterator[Change]:
    if not files:
        user = desired[f"{_AUTH}.username"]
        chap = f"CHAP as {user}" if user else "no CHAP"
        yield Change(Action.CREATE, str(path), None, f"node record ({chap})")
        return
    records = [iscsi_format.parse(text) for text in files.values()]
    for key, value in desired.items():
        current = next((stored.get(key) for stored in records if stored.get(key) != value), value)
        if current != value:
            yield Change.between(f"{path}:{key}", _shown(key, current), _shown(key, value))


def _shown(key: str, value: str | None) -> str | None:
    return HIDDEN if value is not None and key in _SECRETS else value

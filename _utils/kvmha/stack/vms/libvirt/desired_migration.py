"""The SSH keys that each node must trust for live migration, and the plan to install them.

Why the keys travel as they do: docs/adr/0013-public-keys-travel-as-pillar.md.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import field
from typing import Any

from kvmha.core import marked_block
from kvmha.core.errors import KvmhaError
from kvmha.core.immutable import immutable
from kvmha.core.plan import Action, Change, Plan
from kvmha.core.secrets import fingerprint
from kvmha.model.cluster import ClusterSpec
from kvmha.stack.vms.libvirt import format_openssh, format_x509

KEY = "kvmha_migration"  # below ~/.ssh of root
KNOWN_HOSTS = "/etc/ssh/ssh_known_hosts"


@immutable
class Identity:
    """A node's public keys: root's public key for migrations, and its host keys.

    ``certificate`` is the certificate of the node's own TLS certificate authority. ``speeds`` has
    the speed of each of the node's cluster links in Mbit/s.
    """

    key: str
    host_keys: tuple[str, ...] = ()
    certificate: str = ""
    speeds: tuple[int, ...] = ()

    def describe(self) -> str:
        """Return the keys' fingerprints and the link speeds as one line for a plan."""
        parts = [format_openssh.fingerprint(key) for key in (self.key, *self.host_keys) if key]
        if self.certificate:
            parts.append(f"certificate {format_x509.fingerprint(self.certificate)}")
        speeds = (f"{speed} Mbit/s" if speed else "unknown speed" for speed in self.speeds)
        parts += [f"link {link} with {speed}" for link, speed in enumerate(speeds)]
        return ", ".join(parts)


@immutable
class TlsTrust:
    """A node's TLS setup for migrations: its own certificate, and those that it accepts.

    Both are given as fingerprints. ``targets`` are the nodes to which it migrates with TLS.
    """

    own: str = ""
    accepted: tuple[str, ...] = ()
    targets: tuple[str, ...] = ()

    def accepts(self, other: TlsTrust) -> bool:
        """Return True if this node accepts the certificate of ``other``."""
        return other.own in self.accepted


@immutable
class Observed:
    """This node's SSH setup: texts of files (None: no file), and whether it has its key."""

    has_key: bool = False
    config: str | None = None
    authorized: str | None = None
    known: str | None = None


@immutable
class DesiredTrust:
    """The desired lines of kvmha's block in each SSH file; empty if no VM migrates over SSH.

    ``keeps`` is True if the pillar has no node's public keys at all. The node then keeps the keys
    that it already trusts.
    """

    key: bool = False
    keeps: bool = False
    config: tuple[str, ...] = ()
    authorized: Mapping[str, str] = field(default_factory=dict)
    known: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    notes: tuple[str, ...] = ()


def is_needed(spec: ClusterSpec) -> bool:
    """Return True if VMs migrate over SSH."""
    return spec.moves and spec.libvirt.migration.transport == "ssh"


def identities(entries: Mapping[str, Any]) -> dict[str, Identity]:
    """Return each node's public keys, from the pillar key ``kvmha_ssh``.

    Raises KvmhaError, naming the node, for a value that is not a public key: it would be written
    into files that give root access.
    """
    by_node = {}
    for node, entry in entries.items():
        try:
            keys = tuple(format_openssh.public_key(str(key)) for key in entry.get("host_keys", ()))
            by_node[node] = Identity(
                format_openssh.public_key(str(entry.get("key", ""))),
                keys,
                format_x509.certificate(str(entry.get("certificate", ""))),
                tuple(max(int(speed), 0) for speed in entry.get("speeds", ())),
            )
        except (KvmhaError, AttributeError, TypeError, ValueError) as error:
            raise KvmhaError(
                f"kvmha_ssh of {node}: {getattr(error, 'message', 'expected a mapping')}",
                hint="run salt-run kvmha.deploy to collect the keys again",
            ) from None
    return by_node


def desired_trust(spec: ClusterSpec, node: str, known: Mapping[str, Identity]) -> DesiredTrust:
    """Return the keys that ``node`` must trust; nodes whose keys are not known yet are noted."""
    if not is_needed(spec):
        return DesiredTrust()
    peers = [peer for peer in spec.nodes if peer.name != node]
    missing = [peer.name for peer in peers if peer.name not in known]
    notes = [
        f"{name}: its public key is not known yet (hint: run a highstate on that node)"
        for name in missing
    ]
    known_peers = [peer for peer in peers if peer.name in known]
    return DesiredTrust(
        key=True,
        keeps=not known,
        config=tuple(format_openssh.identity([peer.name for peer in peers], f"~/.ssh/{KEY}")),
        authorized={
            peer.name: format_openssh.authorized(
                known[peer.name].key, peer.links, f"kvmha-{peer.name}"
            )
            for peer in known_peers
        },
        known={
            peer.name: tuple(
                format_openssh.known_host([peer.name, *peer.links], key)
                for key in known[peer.name].host_keys
            )
            for peer in known_peers
        },
        notes=tuple(notes),
    )


def plan(desired: DesiredTrust, observed: Observed) -> Plan:
    """Plan the changes to kvmha's SSH key and its blocks in the SSH files. Safe at any time."""
    changes = []
    if desired.key and not observed.has_key:
        changes.append(Change(Action.CREATE, f"ssh:{KEY}", None, "a new key pair"))
    if not desired.key and observed.has_key:
        changes.append(Change(Action.DELETE, f"ssh:{KEY}", "a key pair", None))
    for name, text, lines in files(desired, observed):
        old = marked_block.lines_of(text or "")
        if (old or []) != lines:
            shown = (_describe_lines(old), _describe_lines(lines))
            changes.append(Change.between(f"ssh:{name}", *shown))
    base = fingerprint(observed)
    return Plan(tuple(changes), base, desired.notes)


def sent(address: str, old: Identity | None, new: Identity | None) -> tuple[Change, ...]:
    """Return the change that publishes this node's public keys; empty if they are up to date."""
    if old == new and new is not None:
        return ()
    before, after = (identity.describe() if identity else None for identity in (old, new))
    return (Change.between(address, before, after or "the new key"),)


def files(desired: DesiredTrust, observed: Observed) -> list[tuple[str, str | None, list[str]]]:
    """Return each SSH file's name, its current text, and the desired lines of kvmha's block."""
    authorized = list(desired.authorized.values())
    known = [line for lines in desired.known.values() for line in lines]
    if desired.keeps:
        from kvmha.upgrades.authorized_keys import without_shell  # noqa: PLC0415 - ADR 80

        authorized, known = (
            marked_block.lines_of(text or "") or []
            for text in (observed.authorized, observed.known)
        )
        authorized = [without_shell(line, format_openssh.LIBVIRT_ONLY) for line in authorized]
    return [
        ("config", observed.config, list(desired.config)),
        ("authorized_keys", observed.authorized, authorized),
        ("known_hosts", observed.known, known),
    ]


def _describe_lines(lines: Sequence[str] | None) -> str | None:
    """Join the lines of an SSH file for display, with fingerprints in place of keys."""
    return "; ".join(map(_describe_line, lines)) if lines else None


def _describe_line(line: str) -> str:
    parts = line.split(" ")
    for at, part in enumerate(parts[:-1]):
        if part.startswith(("ssh-", "ecdsa-")):
            try:
                shown = format_openssh.fingerprint(" ".join(parts[at : at + 2]))
            except ValueError:
                break
            return " ".join([*parts[:at], shown, *parts[at + 2 :]])
    return line.strip()

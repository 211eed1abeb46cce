"""All that a node needs to send and receive VMs: SSH keys, certificates and routes."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace
from functools import cached_property
from pathlib import Path

from kvmha.core import files, marked_block
from kvmha.core.errors import Refused
from kvmha.core.plan import Change, Plan
from kvmha.core.runner import Runner
from kvmha.model.cluster import ClusterSpec
from kvmha.model.vms.migration import needs_tls
from kvmha.stack.agents.state import ROUTES
from kvmha.stack.host import link_speed
from kvmha.stack.vms.libvirt import desired_migration, format_conf, format_x509, migration_routes
from kvmha.stack.vms.libvirt.desired import QEMU_CONF
from kvmha.stack.vms.libvirt.desired_migration import Identity, TlsTrust
from kvmha.stack.vms.libvirt.migration_routes import PLAIN, TLS, Route
from kvmha.stack.vms.libvirt.migration_tls import Certificates
from kvmha.stack.vms.libvirt.openssh import Ssh

ROOT = Path("/")
_EVERYWHERE = ("0.0.0.0", "::")


def remove_certificates_and_routes() -> None:
    """Delete them from a host that leaves its cluster."""
    files.remove(files.below(ROOT, ROUTES))
    Certificates(_qemu_conf(), ROOT).remove()


def _qemu_conf() -> Mapping[str, object]:
    return format_conf.parse(files.read(files.below(ROOT, QEMU_CONF)) or "")


class Setup:
    """The files of ``node``. ``known`` always means the published identities, by node."""

    def __init__(self, runner: Runner, spec: ClusterSpec, node: str) -> None:
        self._runner, self._spec, self._node = runner, spec, node
        self._routes = files.below(ROOT, ROUTES)
        self._qemu_conf = _qemu_conf()
        # The pillar's settings come in the same run. A caller's document may probe no other path.
        coming = {
            name: value
            for name, value in spec.libvirt.qemu_conf.items()
            if name == "group" or (str(value).startswith("/etc/pki/") and ".." not in str(value))
        }
        if "libvirt" in spec.as_found:
            coming = {}
        self._certificates = Certificates({**self._qemu_conf, **coming}, ROOT)

    def identity(self) -> Identity | None:
        """Return what the other nodes need to know of this one; None while it has no key."""
        if (keys := self._ssh.identity()) is None:
            return None
        return replace(keys, certificate=self._certificates.authority(), speeds=self._speeds)

    def tls_trust(self) -> TlsTrust:
        """Return the certificates with which this node would migrate."""
        return TlsTrust(
            format_x509.fingerprint(self._certificates.authority()),
            tuple(map(format_x509.fingerprint, self._certificates.trusted().values())),
            tuple(sorted({it.node for it in self._written_routes() if it.encryption == TLS})),
        )

    def plan(self, known: Mapping[str, Identity]) -> Plan:
        """Return what has to change. Raises Refused if migrations cannot be encrypted."""
        self._refuse_clear_text()
        trust = desired_migration.desired_trust(self._spec, self._node, known)
        keys = desired_migration.plan(trust, self._ssh.observe())
        plain = self._without_tls(known)
        routes = migration_routes.changes(self._written_routes(), self._new_routes(known), plain)
        notes = [
            f"migrations to {peer} are not encrypted yet (hint: run salt-run kvmha.deploy, or a "
            "highstate on all nodes twice)"
            for peer in plain
            if self._spec.libvirt.migration.encrypts and self._certificates.authority()
        ]
        changes = (*keys.changes, *self._tls_changes(known), *routes)
        return Plan(changes, keys.base, (*keys.notes, *notes))

    def apply(self, known: Mapping[str, Identity]) -> None:
        """Carry out the ``plan``. Routes never ask for a certificate that is not there yet."""
        routes = self._new_routes(known)
        if self._uses_certificates and self._tls_changes(known):
            self._certificates.write(self._node, self._authorities(known))
        if not routes:
            files.remove(self._routes)
        elif routes != self._written_routes():
            files.write(self._routes, migration_routes.text(routes), mode=0o644)
        if not self._uses_certificates and self._tls_changes(known):
            self._certificates.remove()
        trust = desired_migration.desired_trust(self._spec, self._node, known)
        observed = self._ssh.observe()
        self._ssh.apply(trust, observed, desired_migration.plan(trust, observed))

    @cached_property
    def _ssh(self) -> Ssh:
        return Ssh(self._runner, self._spec.libvirt.migration.user)

    @cached_property
    def _speeds(self) -> tuple[int, ...]:
        own = (node.links for node in self._spec.nodes if node.name == self._node)
        return link_speed.speeds(self._runner, next(own, ()), ROOT)

    @cached_property
    def _uses_certificates(self) -> bool:
        """They are also kept ready without ``encrypt``, so that nodes can switch one by one."""
        is_needed = desired_migration.is_needed(self._spec)
        return is_needed and format_x509.can_issue() and not self._certificates.are_foreign()

    def _refuse_clear_text(self) -> None:
        migration = self._spec.libvirt.migration
        moving = (vm for vm in self._spec.vms if vm.migrate)
        used = (str(vm.params.get("migrate_options", migration.options)) for vm in moving)
        if not (migration.encrypts and any(map(needs_tls, used))) or self._uses_certificates:
            return
        if not format_x509.can_issue():
            raise Refused(
                f"cannot encrypt migrations: {self._node} lacks the package cryptography",
                hint="install it for Salt's Python, in the same way as lxml: "
                "docs/how-to/nodes.md#python-for-salt",
            )
        other = "/etc/pki/qemu/migration"
        raise Refused(
            f"cannot encrypt migrations: {self._certificates.name} on {self._node} has "
            "certificates that kvmha did not create",
            hint="to migrate with them, add --tls --parallel to libvirt.migration.options and to "
            "any VM's migrate_options; "
            f"otherwise run mkdir -p {other} on each node, and set "
            f"migrate_tls_x509_cert_dir: {other} in libvirt.qemu_conf",
        )

    def _tls_changes(self, known: Mapping[str, Identity]) -> list[Change]:
        if self._uses_certificates:
            return self._certificates.changes(self._node, self._authorities(known))
        return self._certificates.removal()

    def _authorities(self, known: Mapping[str, Identity]) -> dict[str, str]:
        """Return the certificates of the other nodes; if none is ``known``, the present ones."""
        found = {name: identity.certificate for name, identity in known.items()}
        found = found or self._certificates.trusted()
        peers = (node.name for node in self._spec.nodes if node.name != self._node)
        return {name: found[name] for name in peers if found.get(name)}

    def _without_tls(self, known: Mapping[str, Identity]) -> dict[str, str]:
        """Return the nodes to which the agent adds no TLS, each with a description.

        Two nodes that exchanged SSH keys without certificates go on migrating as they did. A new
        node publishes both at once, so it never sends or gets clear text.
        """
        migration = self._spec.libvirt.migration
        peers = [node.name for node in self._spec.nodes if node.name != self._node]
        if not migration.encrypts:
            return dict.fromkeys(peers, "not encrypted")
        if not self._uses_certificates:
            return dict.fromkeys(peers, "encrypted by libvirt.migration.options")
        if known:
            lacking = {name for name, identity in known.items() if not identity.certificate}
        else:
            lines = marked_block.lines_of(self._ssh.observe().known or "") or []
            lacking = {line.partition(",")[0] for line in lines} - {*self._authorities(known)}
        # An exception never returns, not even for a node that has lost its certificate.
        encrypted = {it.node for it in self._written_routes() if it.encryption == TLS}
        pending = (peer for peer in peers if peer not in encrypted)
        later = "encrypted once both nodes have exchanged certificates"
        return {peer: later for peer in pending if lacking & {peer, self._node}}

    def _new_routes(self, known: Mapping[str, Identity]) -> list[Route]:
        if not self._spec.moves:
            return []
        plain, conf = self._without_tls(known), self._qemu_conf
        listens = str(conf.get("migration_address", ""))
        chosen = str(conf.get("migration_host") or ("" if listens in _EVERYWHERE else listens))
        return [
            route
            for peer in self._spec.nodes
            if peer.name != self._node
            for route in migration_routes.to_peer(
                self._spec,
                peer,
                (self._speeds, known[peer.name].speeds if peer.name in known else ()),
                PLAIN if peer.name in plain else TLS,
                chosen,
            )
        ]

    def _written_routes(self) -> list[Route]:
        return migration_routes.parse(files.read(self._routes) or "")

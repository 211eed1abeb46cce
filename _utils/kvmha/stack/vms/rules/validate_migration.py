"""Validation rules for live migration and disk locking."""

from __future__ import annotations

from collections.abc import Iterator

from lxml import etree

from kvmha.core import values
from kvmha.core.errors import KvmhaError, Problem
from kvmha.model.cluster import ClusterSpec
from kvmha.model.rules import rule
from kvmha.model.vms import Vm
from kvmha.model.vms.migration import AGENT_USER, QEMU_GROUPS, needs_tls
from kvmha.stack.vms.domain import migration_blockers
from kvmha.stack.vms.domain.desired_xml import encode

# Parameters of the resource agent that a pillar key controls, with that key.
_PARAM_KEYS = {
    "config": "vms[].filesystem",
    "migration_transport": "libvirt.migration.transport",
    "migration_user": "libvirt.migration.user",
}
# Settings of qemu.conf that a pillar key controls, with that key.
_SETTINGS = {
    "migration_address": "libvirt.migration.link",
    "migration_host": "libvirt.migration.link",
    "migration_port_min": "libvirt.migration.port_min",
    "migration_port_max": "libvirt.migration.port_max",
    "lock_manager": "libvirt.locking",
}
_FIRST_PORT, _LAST_PORT = 49152, 49215


@rule()
def agent_params_have_no_word(spec: ClusterSpec) -> Iterator[Problem]:
    """Refuse VirtualDomain parameters that another pillar key controls."""
    for index, vm in enumerate(spec.vms):
        for name in vm.params:
            if name in _PARAM_KEYS:
                message = f"is controlled by {_PARAM_KEYS[name]}"
                yield Problem(
                    f"vms[{index}].params.{name}",
                    message,
                    f"set {_PARAM_KEYS[name]} instead",
                    "PARAM_HAS_WORD",
                )


@rule()
def agent_params_agree(spec: ClusterSpec) -> Iterator[Problem]:
    """Refuse parameter combinations that the agent rejects (VirtualDomain, validate_all)."""
    for index, vm in enumerate(spec.vms):
        place = f"vms[{index}].params"
        if _is_true(vm.params.get("force_stop")) and vm.params.get("snapshot"):
            hint = "remove either force_stop or snapshot"
            message = "conflicts with force_stop, which kills the VM without saving its memory"
            yield Problem(f"{place}.snapshot", message, hint, "PARAMS_CONTRADICT")
        if _is_true(vm.params.get("stateless")) and not vm.params.get("backingfile"):
            message = (
                "a stateless VM needs a backing file, from which it is recreated at each start"
            )
            yield Problem(f"{place}.stateless", message, "set backingfile", "PARAMS_CONTRADICT")


@rule("vms[].migrate", "vms[].domain")
def migrating_domains_can_migrate(spec: ClusterSpec) -> Iterator[Problem]:
    """Refuse ``migrate`` for a domain that libvirt or QEMU would never migrate."""
    for index, vm in enumerate(spec.vms):
        try:
            parts = (
                migration_blockers.certain(encode(vm.domain)) if vm.migrate and vm.domain else []
            )
        except (KvmhaError, ValueError, etree.LxmlError):  # other rules report what is malformed
            continue
        if parts:
            message = f"'{vm.name}' cannot migrate live: it has {' and '.join(parts)}"
            hint = "set migrate: false; the VM keeps running, and restarts when it moves"
            yield Problem(f"vms[{index}].migrate", message, hint, "MIGRATE_BLOCKED")


@rule("vms[].migrate", "libvirt.migration.transport", "libvirt.migration.user")
def migration_user_is_accepted(spec: ClusterSpec) -> Iterator[Problem]:
    """Refuse a migration user whose name the resource agent ignores."""
    user, transport = spec.libvirt.migration.user, spec.libvirt.migration.transport
    if spec.moves and transport == "ssh" and user and not AGENT_USER.fullmatch(user):
        message = f"the resource agent ignores the name '{user}', and would connect as root"
        hint = "use a name of lower-case letters, digits and hyphens that begins with a letter"
        yield Problem("libvirt.migration.user", message, hint, "MIGRATION_USER_IGNORED")


@rule()
def migrations_can_be_encrypted(spec: ClusterSpec) -> Iterator[Problem]:
    """Refuse settings that would make each encrypted migration fail."""
    migration, code = spec.libvirt.migration, "MIGRATION_NOT_ENCRYPTABLE"
    clear = "to send guest memory as clear text, set libvirt.migration.encrypt: false"
    if migration.encrypt and not migration.encrypts:
        hint = "set libvirt.migration.transport: ssh, or remove encrypt"
        yield Problem("libvirt.migration.encrypt", "the transport tcp encrypts nothing", hint, code)
    if not migration.encrypts:
        return
    if (option := _against_tls(migration.options)) and needs_tls(migration.options):
        message = f"{option} does not work with encrypted, parallel connections"
        yield Problem("libvirt.migration.options", message, f"remove it; {clear}", code)
    for index, vm in enumerate(spec.vms):
        options = str(vm.params.get("migrate_options", migration.options))
        if vm.migrate is False or not needs_tls(options):
            continue
        for name in ("migrate_options", "migrateuri"):
            if option := _against_tls(str(vm.params.get(name, ""))):
                message = f"{option} does not work with encrypted, parallel connections"
                yield Problem(f"vms[{index}].params.{name}", message, f"remove it; {clear}", code)
        if label := _label_without_key(spec, vm):
            message = f"QEMU cannot read the key for encrypted migrations as {label}"
            hint = "give the VM params: {migrate_options: --auto-converge --p2p --tunnelled}"
            yield Problem(f"vms[{index}].domain.seclabels", message, hint, code)


def _against_tls(options: str) -> str:
    """Return an option of virsh, or an address, that rules out TLS or parallel connections."""
    words = options.replace("=", " ").split()
    # Only zlib and zstd compress parallel connections, and they need --parallel.
    compression = () if "--parallel" in words else ("--compressed", "--comp-")
    starts = ("--zerocopy", "rdma:", "unix:", *compression)
    return next((word for word in words if word.startswith(starts)), "")


def _label_without_key(spec: ClusterSpec, vm: Vm) -> str:
    """Return the VM's static DAC label (``user:group``) if it may lack access to the TLS key.

    The result is empty if the VM has no such label, or the label names root or QEMU's usual group.
    """
    readers = {"root", "0", *QEMU_GROUPS, str(spec.libvirt.qemu_conf.get("group", "")).lstrip("+")}
    labels = (vm.domain.seclabels or ()) if vm.domain else ()
    own = (it.label for it in labels if (it.model, it.type) == ("dac", "static") and it.label)
    return next((it for it in own if readers.isdisjoint(it.replace("+", "").split(":"))), "")


@rule("nodes[].links", "libvirt.migration.link")
def migration_link_exists(spec: ClusterSpec) -> Iterator[Problem]:
    """Require the migration link to exist on every node."""
    link = spec.libvirt.migration.link
    short = [] if link is None else [node for node in spec.nodes if len(node.links) <= link]
    if short:
        message = f"there is no link {link} on {', '.join(node.name for node in short)}"
        hint = (
            "links are numbered from 0; use one of: "
            f"{', '.join(map(str, range(len(short[0].links))))}"
        )
        yield Problem("libvirt.migration.link", message, hint, "MIGRATION_LINK_UNKNOWN")


@rule("libvirt.migration.port_min", "libvirt.migration.port_max")
def migration_ports_are_a_range(spec: ClusterSpec) -> Iterator[Problem]:
    """Refuse an empty migration port range; unset limits take libvirt's defaults (qemu.conf)."""
    migration = spec.libvirt.migration
    first, last = migration.port_min or _FIRST_PORT, migration.port_max or _LAST_PORT
    if first > last:
        place = "libvirt.migration.port_max" if migration.port_max else "libvirt.migration.port_min"
        message = f"the port range {first} to {last} is empty"
        yield Problem(
            place,
            message,
            "set port_min to the lowest port and port_max to the highest",
            "MIGRATION_PORTS",
        )


@rule()
def qemu_conf_has_no_word(spec: ClusterSpec) -> Iterator[Problem]:
    """Refuse qemu.conf settings that another pillar key controls."""
    for name in spec.libvirt.qemu_conf:
        if name in _SETTINGS:
            message = f"is controlled by {_SETTINGS[name]}"
            place = f"libvirt.qemu_conf.{name}"
            yield Problem(place, message, f"set {_SETTINGS[name]} instead", "SETTING_HAS_WORD")


@rule("storage.filesystems[].name", "libvirt.lockspace", "libvirt.locking")
def leases_have_a_filesystem(spec: ClusterSpec) -> Iterator[Problem]:
    """Require a cluster filesystem for virtlockd's leases, so that every node sees them."""
    names = [filesystem.name for filesystem in spec.storage.filesystems]
    if spec.libvirt.locking != "virtlockd":
        return
    if not names:
        message = "virtlockd has no cluster filesystem for its leases"
        hint = "add a filesystem to storage.filesystems"
        yield Problem("libvirt.locking", message, hint, "LOCKSPACE_HOMELESS")
    elif spec.libvirt.lockspace and spec.libvirt.lockspace not in names:
        message = f"there is no filesystem '{spec.libvirt.lockspace}'"
        hint = values.nearest(spec.libvirt.lockspace, names) or f"known: {', '.join(names)}"
        yield Problem("libvirt.lockspace", message, hint, "FILESYSTEM_UNKNOWN")


@rule(
    *(f"storage.filesystems[].{key}" for key in ("name", "type", "options")),
    *("storage.ocfs2.stack", "libvirt.lockspace", "libvirt.locking"),
)
def leases_are_cluster_wide(spec: ClusterSpec) -> Iterator[Problem]:
    """Refuse a lockspace whose locks are local to a host: its leases would protect nothing."""
    name, storage = spec.libvirt.lockspace, spec.storage
    chosen = next((fs for fs in storage.filesystems if not name or fs.name == name), None)
    if spec.libvirt.locking != "virtlockd" or spec.lockspace or chosen is None:
        return
    message = (
        f"other nodes cannot see leases on filesystem {chosen.name}: with "
        f"{storage.why_locks_are_local(chosen)}, locks are local to a host"
    )
    if storage.lease_filesystems:
        hint = f"set libvirt.lockspace: {storage.lease_filesystems[0].name}"
    else:
        hint = "set libvirt.locking: none; leases need GFS2, or OCFS2 with the pcmk stack"
    place = "libvirt.lockspace" if name else "libvirt.locking"
    yield Problem(place, message, hint, "LOCKSPACE_LOCAL")


def _is_true(value: object) -> bool:
    return str(value).lower() in ("1", "yes", "true", "on")

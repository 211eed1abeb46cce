"""Checks of a migration's options, and of the connections to libvirt and QEMU on other nodes."""

from __future__ import annotations

import socket
from collections.abc import Collection
from concurrent.futures import ThreadPoolExecutor

from kvmha.core.errors import CommandFailed, Refused
from kvmha.core.runner import Runner
from kvmha.core.salt_commands import salt_call
from kvmha.model.cluster import ClusterSpec, Node
from kvmha.stack.resources.rules.objects import Objects
from kvmha.stack.vms.libvirt import migration_routes
from kvmha.stack.vms.libvirt.client import SYSTEM, Libvirt

_PORTS = "49152-49215/tcp, or libvirt.migration.port_min to port_max"


def refuse_unknown_options(runner: Runner, spec: ClusterSpec) -> list[str]:
    """Raise Refused for migration options that this host's virsh does not know.

    Such options would make every migration fail. The check appends ``--help``, so virsh only parses
    the options. It is skipped if virsh is missing or broken.

    If no VM sets ``migrate: true`` explicitly, the errors are returned as notes instead of raised.
    Migration is then only a default, which must not stop a deployment.
    """
    if not spec.moves:
        return []
    objects = Objects(spec)
    resources = (objects.resources.get(vm.resource) for vm in spec.vms if vm.migrate)
    used = {objects.parameter(it.resource, "migrate_options") for it in resources if it}

    def error(options: str) -> str:
        return Libvirt(runner).usage_error("migrate", *options.split())

    notes = []
    for options in sorted(filter(None, used)):
        if (why := error(options).removeprefix("error: ")) and not error(""):
            why = why if error(f"{options} --help") else "the last one lacks its value"
            refusal = Refused(
                f"virsh refuses the migration options {options!r}: {why}",
                hint="correct libvirt.migration.options, or the VM's parameter migrate_options; "
                "for a list, see: virsh help migrate",
            )
            if any(vm.migrate and vm.name not in spec.migrate_by_default for vm in spec.vms):
                raise refusal
            notes.append(str(refusal))
    return notes


def peers(runner: Runner, spec: ClusterSpec, names: Collection[str]) -> dict[str, str]:
    """Return for each node in ``names`` why VMs cannot migrate to it; empty where they can.

    Each node's libvirt is queried over the same connection as in a migration. A migration port is
    then probed on each link that the resource agent would try. "Connection refused" counts as
    success, because it shows that no firewall drops the packets.
    """
    others = [peer for peer in spec.nodes if peer.name in names]
    with ThreadPoolExecutor(max_workers=max(len(others), 1)) as pool:
        answers = pool.map(lambda peer: _check_peer(runner, spec, peer), others)
        return {peer.name: why for peer, why in zip(others, answers, strict=True)}


def remote_uri(spec: ClusterSpec, node: str) -> str:
    """Return the URI of libvirt on ``node`` as the agent makes it (VirtualDomain, migrate_to)."""
    migration = spec.libvirt.migration
    user = f"{migration.user}@" if migration.user else ""
    scheme, _, rest = SYSTEM.partition("://")
    return f"{scheme}+{migration.transport}://{user}{node}{rest}"


def _check_peer(runner: Runner, spec: ClusterSpec, node: Node) -> str:
    uri = remote_uri(spec, node.name)
    batch = "?no_tty=1" if spec.libvirt.migration.transport == "ssh" else ""
    try:
        Libvirt(runner, f"{uri}{batch}").run(
            "hostname", timeout=spec.deadlines.answer.total_seconds()
        )
    except CommandFailed as error:
        why = error.output.splitlines()[-1] if error.output else error.message
        why = why.removeprefix("error: ").strip()
        return f"{uri}: {why} (hint: see: {salt_call()} libvirt_migration.plan)"
    for link in migration_routes.links(spec):
        if not (why := _probe_port(node.links[link], spec)):
            break
    return why


def _probe_port(address: str, spec: ClusterSpec) -> str:
    port = migration_routes.probed_port(spec)
    try:
        with socket.create_connection((address, port), timeout=5):
            return ""
    except ConnectionRefusedError:
        return ""
    except OSError as error:
        return f"{address}, port {port}: {error.strerror or error} (hint: open {_PORTS})"

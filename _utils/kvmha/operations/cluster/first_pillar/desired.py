"""The pillar file for a set of answers, and the steps that follow it."""

from __future__ import annotations

import posixpath
import shlex
from collections.abc import Iterator, Sequence

import yaml

from kvmha.core.errors import InvalidInput, KvmhaError, texts
from kvmha.core.immutable import immutable
from kvmha.core.values import rounded_size
from kvmha.model.cluster import ClusterSpec
from kvmha.model.schema.written import yaml_line
from kvmha.operations.cluster.first_pillar import inventory
from kvmha.operations.cluster.first_pillar.inventory import BY_ID, SOFTDOG, Hosts, SharedDisk
from kvmha.stack.corosync import validate_version
from kvmha.stack.pillar import load

_STORE = "vmstore"


@immutable
class Draft:
    """The answers so far. The defaults stand in for later ones, so that each can be validated."""

    name: str
    hosts: Hosts
    links: Sequence[str] = ()
    watchdog: str = SOFTDOG
    sbd: Sequence[SharedDisk] = (SharedDisk(f"{BY_ID}/unanswered"),)
    disk: SharedDisk | None = None
    filesystem: str = "ocfs2"
    mount: str = f"/srv/{_STORE}"
    bridge: str = ""
    fast_failover: bool = False
    fast_failover_offer: str = ""  # its time and price; empty if it does not fit


@immutable
class Destination:
    """The file that was ``written``, and its ``relative`` place below the pillar's ``root``."""

    written: str
    root: str
    relative: str
    top: str  # the existing top file, if any


def spec_of(draft: Draft) -> ClusterSpec:
    """Load the pillar of ``draft``; raise InvalidInput if it has errors."""
    return load(yaml.safe_load(render(draft))["kvmha"])


def validated(draft: Draft) -> Draft:
    """Return ``draft`` if its pillar is valid for its hosts; otherwise raise KvmhaError."""
    try:
        spec = spec_of(draft)
        for version in {host.corosync for host in draft.hosts.values()}:
            validate_version.fitted(spec, version)
    except InvalidInput as error:
        raise KvmhaError("\n".join(texts(error.problems))) from None
    return draft


def render(draft: Draft) -> str:
    """Return the pillar file, with comments."""
    head = [
        "# Written by salt-run kvmha.init. Edit it freely, and preview with salt-run kvmha.plan.",
        "# The manual lists all keys in docs/reference/pillar.md.",
        "kvmha:",
        "  cluster:",
        f"    name: {yaml_line(draft.name)}",
    ]
    sections = [head, _nodes(draft), _fencing(draft), _storage(draft), _vms(draft)]
    return "\n\n".join(filter(None, map("\n".join, sections))) + "\n"


def _nodes(draft: Draft) -> Iterator[str]:
    networks = inventory.networks(draft.hosts)
    yield "  # name: the output of uname -n. id: never reuse the ID of a removed node."
    yield f"  # links: the addresses for corosync, in {', '.join(draft.links)}."
    yield "  nodes:"
    for number, (minion, host) in enumerate(draft.hosts.items(), 1):
        links = [inventory.ip(networks[network][minion]) for network in draft.links]
        node = {"name": host.hostname, "id": number, "links": links}
        yield f"    - {yaml_line(node if minion == host.hostname else node | {'minion': minion})}"


def _fencing(draft: Draft) -> Iterator[str]:
    yield "  # Fencing resets a failed node before its VMs start on another one."
    yield "  fencing:"
    yield "    sbd:"
    if draft.sbd:
        yield "      devices:  # The first deployment writes an SBD header to these disks."
        yield from (f"        - {_device(name, disk)}" for name, disk in _sbd(draft).items())
    else:
        yield "      devices: []  # Diskless: the watchdog resets a node that loses quorum."
    if draft.watchdog == SOFTDOG:
        yield "      # softdog may not fire if the kernel hangs. Prefer a hardware watchdog."
    else:
        yield f"      watchdog_device: {draft.watchdog}"
    if module := inventory.watchdogs(draft.hosts).get(draft.watchdog):
        yield f"      watchdog_module: {yaml_line(module)}"
    if draft.fast_failover_offer:
        yield f"    # {draft.fast_failover_offer.capitalize()}."
        yield "    fast_failover: true" if draft.fast_failover else "    # fast_failover: true"


def _sbd(draft: Draft) -> dict[str, SharedDisk]:
    return {f"sbd{number}": disk for number, disk in enumerate(draft.sbd, 1)}


def _device(alias: str, disk: SharedDisk) -> str:
    path = f"/dev/mapper/{alias}" if disk.unjoined_wwid else disk.path
    return f"{yaml_line(path)}  # {rounded_size(disk.size)}"


def _storage(draft: Draft) -> Iterator[str]:
    disks = _sbd(draft) | ({_STORE: draft.disk} if draft.disk else {})
    unjoined = {name: disk.unjoined_wwid for name, disk in disks.items() if disk.unjoined_wwid}
    if unjoined or draft.disk:
        yield "  storage:"
    if unjoined:
        yield "    multipath:  # Joins the paths to each disk as /dev/mapper/NAME."
        yield "      aliases:"
        for name, wwid in unjoined.items():
            yield f'        - {{name: {name}, wwid: "{wwid}"}}'
    if draft.disk:
        yield "    filesystems:  # The first deployment formats the disk if it is still blank."
        yield f"      - name: {_STORE}"
        yield f"        type: {draft.filesystem}"
        yield f"        device: {_device(_STORE, draft.disk)}"
        yield f"        mount: {yaml_line(draft.mount)}"
        yield f"        max_nodes: {max(8, len(draft.hosts))}  # Can be raised later, not lowered."


def _vms(draft: Draft) -> Iterator[str]:
    if not draft.disk:
        yield "  # Before you add VMs, add a filesystem: see docs/how-to/filesystems.md."
        return
    yield "  # To add a VM, put its image on the master and uncomment these lines."
    yield "  # vms:"
    yield "  #   - name: web1"
    yield "  #     memory: 2GiB"
    yield "  #     migrate: true"
    yield "  #     disks:"
    yield '  #       - {file: os.qcow2, format: qcow2, size: 20GiB, source: "salt://web1.qcow2"}'
    if draft.bridge:
        yield f"  #     interfaces: [{yaml_line({'bridge': draft.bridge})}]"


def next_steps(minions: Sequence[str], master: str, place: Destination) -> str:
    """Return what to type next.

    ``master`` is the master's id; empty if it has another cluster's pillar, with which Salt would
    merge this one.
    """
    path = posixpath.join(place.root, place.relative)
    top = place.top or posixpath.join(place.root, "top.sls")
    sls = yaml_line(place.relative.removesuffix(".sls").replace("/", "."))
    targets = f"  '{','.join(minions)}':\n    - match: list\n    - {sls}"
    targets += f"\n  '{master}':\n    - {sls}" if master else ""
    steps = []
    if place.written != path:
        commands = ["mkdir", "-p", posixpath.dirname(path)], ["cp", "-i", place.written, path]
        steps += ["# Copy the file into the pillar:\n" + "\n".join(map(shlex.join, commands))]
    if place.top:
        steps += [f"# Add this below base: in {top}. If a target exists, extend it.\n{targets}"]
    else:
        steps += [
            f"# Create the top file:\ncat > {shlex.quote(top)} <<'EOF'\nbase:\n{targets}\nEOF"
        ]
    node = "" if master else f" minion={minions[0]}"
    steps += [f"# Preview the deployment:\nsalt-run kvmha.plan{node}"]
    steps += [f"# If the plan is correct, deploy:\nsalt-run kvmha.deploy{node}"]
    return "\n\n".join(steps)

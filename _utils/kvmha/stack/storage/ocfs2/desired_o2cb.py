"""Plans a node's configuration of o2cb, the classic cluster stack of OCFS2."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import field

from kvmha.core.errors import KvmhaError
from kvmha.core.immutable import immutable
from kvmha.core.plan import Action, Change, Disruption, Plan
from kvmha.core.secrets import fingerprint
from kvmha.core.values import MILLISECOND
from kvmha.model.storage_part import HasStorage, StoragePart
from kvmha.stack.host import format_sysconfig as sysconfig
from kvmha.stack.storage.ocfs2 import format_o2cb

STACK = "o2cb"
SERVICE = "o2cb"
CONF = "/etc/ocfs2/cluster.conf"
# Pacemaker starts after this target, and so after what it requires.
DROPIN = "/etc/systemd/system/resource-agents-deps.target.d/kvmha-o2cb.conf"
_DROPIN = "# Managed by kvmha.\n[Unit]\nRequires=o2cb.service\nAfter=o2cb.service\n"
# The kernel's name of each setting, below the cluster's folder of configfs.
SETTINGS = {
    "O2CB_HEARTBEAT_THRESHOLD": "heartbeat/dead_threshold",
    "O2CB_IDLE_TIMEOUT_MS": "idle_timeout_ms",
    "O2CB_KEEPALIVE_DELAY_MS": "keepalive_delay_ms",
    "O2CB_RECONNECT_DELAY_MS": "reconnect_delay_ms",
}


@immutable
class ObservedFiles:
    """The contents of a node's o2cb files (None if missing), and whether o2cb is enabled."""

    conf: str | None
    config: str | None
    dropin: str | None
    enabled: bool


@immutable
class ObservedKernel:
    """The o2cb state in a node's kernel.

    ``nodes`` are the known members, by name; empty while the cluster is not registered.
    ``settings`` has the keys of SETTINGS. ``regions`` counts the heartbeat regions, one for each
    mounted volume; ``mounts`` are the OCFS2 mount points.
    """

    stack: str
    active: bool
    nodes: Mapping[str, Mapping[str, str]] = field(default_factory=dict)
    settings: Mapping[str, str] = field(default_factory=dict)
    regions: int = 0
    mounts: tuple[str, ...] = ()
    others: tuple[str, ...] = ()


def cluster(spec: HasStorage) -> format_o2cb.DesiredCluster:
    """Return the desired contents of cluster.conf, with each node's address on link 0."""
    port = str(spec.storage.ocfs2.port)
    nodes = {
        node.name: {"ip_port": port, "ip_address": node.links[0], "number": str(node.id)}
        for node in spec.nodes
    }
    return format_o2cb.DesiredCluster(spec.cluster.name, nodes)


def timeouts(spec: HasStorage) -> dict[str, str]:
    """Return the settings that must be the same on all nodes (o2cb.sysconfig(5))."""
    ocfs2 = spec.storage.ocfs2
    times = (ocfs2.idle_timeout, ocfs2.keepalive_delay, ocfs2.reconnect_delay)
    values = (ocfs2.heartbeat_threshold, *(time // MILLISECOND for time in times))
    return dict(zip(SETTINGS, map(str, values), strict=True))


def settings(spec: HasStorage) -> dict[str, str]:
    """Return the o2cb sysconfig settings that kvmha manages; the others are left to the user."""
    name = spec.cluster.name
    own = {"O2CB_ENABLED": "true", "O2CB_STACK": STACK, "O2CB_BOOTCLUSTER": name}
    return own | timeouts(spec)


def plan_files(spec: HasStorage, observed: ObservedFiles, config: str) -> Plan:
    """Plan the changes to a node's o2cb files, and enable the service at boot.

    ``config`` is the path of the sysconfig file. These changes are safe at any time: only
    ``plan_online`` affects the running kernel.
    """
    changes = list(format_o2cb.diff(format_o2cb.parse(observed.conf or ""), cluster(spec)))
    changes += sysconfig.diff(config, observed.config, settings(spec))
    if not isinstance(spec, StoragePart) and observed.dropin != _DROPIN:
        changes.append(Change.between(f"file:{DROPIN}", observed.dropin, _DROPIN))
    if not observed.enabled:
        changes.append(Change(Action.RUN, f"service:{SERVICE}.enable", "disabled", "enable"))
    seconds = spec.storage.ocfs2.dead_seconds
    note = f"a node is declared dead after {seconds} s without a disk heartbeat"
    return Plan(tuple(changes), fingerprint(observed), (note,))


def plan_online(spec: HasStorage, observed: ObservedKernel) -> Plan:
    """Plan to bring the o2cb cluster online on a node, with the desired members and timeouts.

    Timeouts cannot change while a volume is mounted: a note then reports the active values. Raises
    KvmhaError if a volume is mounted with another stack or cluster, since the kernel runs only one
    at a time.
    """
    _refuse_other(spec, observed)
    changes = []
    if observed.stack not in ("", STACK):
        changes.append(Change(Action.UPDATE, "ocfs2:stack", observed.stack, STACK))
    changes += [
        Change(Action.RUN, f"o2cb:{name}.unregister", name, "unregister")
        for name in observed.others
    ]
    if not observed.active:
        changes.append(Change(Action.RUN, f"service:{SERVICE}.start", "inactive", "start"))
        return Plan(tuple(changes), fingerprint(observed))
    if observed.nodes != cluster(spec).nodes:
        old = ", ".join(observed.nodes) or None
        new = ", ".join(node.name for node in spec.nodes)
        changes.append(Change(Action.RUN, f"o2cb:{spec.cluster.name}.register", old, new))
    differ = {
        key: value for key, value in timeouts(spec).items() if observed.settings.get(key) != value
    }
    if observed.regions:
        return Plan(tuple(changes), fingerprint(observed), tuple(_timeout_notes(observed, differ)))
    changes += [
        Change(Action.UPDATE, f"o2cb:{spec.cluster.name}:{key}", observed.settings.get(key), value)
        for key, value in differ.items()
    ]
    return Plan(tuple(changes), fingerprint(observed))


def plan_absent(spec: HasStorage, files: ObservedFiles, observed: ObservedKernel) -> Plan:
    """Plan to stop and disable o2cb on a node, and to remove the cluster from its files.

    Raises KvmhaError while a volume is mounted.
    """
    if observed.regions or (observed.stack == STACK and observed.mounts):
        raise KvmhaError(
            f"OCFS2 is mounted at {', '.join(observed.mounts) or '?'}",
            hint="unmount it first with the state ocfs2.unmounted",
        )
    name, changes = spec.cluster.name, []
    stop = Disruption.RESOURCE_RESTART
    if observed.active:
        changes.append(Change(Action.RUN, f"service:{SERVICE}.stop", "active", "stop", stop))
    if files.enabled:
        changes.append(Change(Action.RUN, f"service:{SERVICE}.disable", "enabled", "disable"))
    stanzas = format_o2cb.parse(files.conf or "")
    if format_o2cb.without(stanzas, name) != stanzas:
        changes.append(Change(Action.DELETE, f"cluster.conf:{name}", name))
    if files.dropin is not None:
        changes.append(Change(Action.DELETE, f"file:{DROPIN}", files.dropin))
    return Plan(tuple(changes), fingerprint((files, observed)))


def _refuse_other(spec: HasStorage, observed: ObservedKernel) -> None:
    if not observed.mounts:
        return
    where = ", ".join(observed.mounts)
    if observed.stack not in ("", STACK):
        raise KvmhaError(
            f"OCFS2 is mounted at {where} with the cluster stack {observed.stack}",
            hint="the kernel runs one stack at a time: unmount these filesystems on this node, "
            "then try again",
        )
    if observed.others and not observed.nodes:
        raise KvmhaError(
            f"this node is a member of the o2cb cluster {', '.join(observed.others)}, with OCFS2 "
            f"mounted at {where}",
            hint="the kernel joins one cluster at a time: unmount these filesystems so that "
            f"{spec.cluster.name} can start",
        )


def _timeout_notes(observed: ObservedKernel, differ: Mapping[str, str]) -> list[str]:
    return [
        f"{key} is still {observed.settings.get(key)}: to set {value}, unmount OCFS2 on every node "
        "and try again"
        for key, value in differ.items()
    ]

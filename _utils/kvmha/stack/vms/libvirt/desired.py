"""What libvirt needs on a node so that the cluster alone decides which domain runs where."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import field, replace

from kvmha.core.immutable import immutable
from kvmha.core.plan import Action, Change, Disruption, Plan
from kvmha.core.secrets import fingerprint
from kvmha.model.cluster import ClusterSpec
from kvmha.model.storage import Filesystem
from kvmha.stack.vms.libvirt import desired_restarts, desired_shutdown, desired_tcp, format_conf

QEMU_CONF = "/etc/libvirt/qemu.conf"
LOCKD_CONF = "/etc/libvirt/qemu-lockd.conf"
AUTOSTART = "/etc/libvirt/qemu/autostart"
RUNNING = "/run/libvirt/qemu"
VIRTLOCKD = "virtlockd.socket"
TAP_RULE = "apparmor:libvirt-qemu"
DROP_INS = (*desired_shutdown.PATHS, *desired_restarts.PATHS)

_Settings = dict[str, str | int | bool]


@immutable
class Observed:
    """What there is: file texts (None: no file), and what libvirt starts on its own.

    ``active`` tells that the daemon runs, ``stale`` that it started before one of its files was
    last written, ``virtlockd`` that this daemon's socket is enabled and listens. ``autostart``
    and ``running`` have domain names.
    """

    qemu_conf: str | None = None
    lockd_conf: str | None = None
    drop_ins: Mapping[str, str | None] = field(default_factory=dict)
    active: bool = False
    stale: bool = False
    virtlockd: bool = False
    autostart: Sequence[str] = ()
    running: Sequence[str] = ()
    tcp: desired_tcp.Observed = desired_tcp.Observed()
    lacks_tap_rule: bool = False


def settings(spec: ClusterSpec, minion: str) -> _Settings:
    """Return what qemu.conf has to say on the node of ``minion``.

    ``migration_host`` is what this node tells others to send a guest's memory to,
    ``migration_address`` where it listens for that.
    """
    migration = spec.libvirt.migration
    values: _Settings = {**spec.libvirt.qemu_conf}
    node = next((node for node in spec.nodes if node.minion_id == minion), None)
    if migration.link is not None and node is not None:
        address = node.links[migration.link]
        values |= {"migration_address": address, "migration_host": address}
    for name in ("migration_port_min", "migration_port_max"):
        port = getattr(migration, name.removeprefix("migration_"))
        if port is not None:
            values[name] = port
    if spec.lockspace is not None:
        values["lock_manager"] = "lockd"
    return values


def lockd_settings(spec: ClusterSpec) -> _Settings:
    """Return what qemu-lockd.conf has to say: a lease for every disk, on the shared filesystem.

    Source: the comments in the file that libvirt ships.
    """
    if spec.lockspace is None:
        return {}
    return {
        "auto_disk_leases": 1,
        "require_lease_for_disks": 1,
        "file_lockspace_dir": lockspace(spec.lockspace.mount),
    }


def lockspace(mount: str) -> str:
    """Return the folder that holds the leases, on the filesystem mounted at ``mount``."""
    return f"{mount}/.virtlockd"


def former_lockspace(spec: ClusterSpec, observed: Observed) -> Filesystem | None:
    """Return the filesystem that this host's leases have yet to leave: see ``vms.leases``."""
    if spec.lockspace is None or not uses_virtlockd(observed.qemu_conf or ""):
        return None
    folder = format_conf.parse(observed.lockd_conf or "").get("file_lockspace_dir")
    others = (it for it in spec.storage.lease_filesystems if it != spec.lockspace)
    return next((it for it in others if lockspace(it.mount) == folder), None)


def _lockd_for_now(spec: ClusterSpec, observed: Observed) -> _Settings:
    """A host that changed its lockspace alone would not see the leases of the others."""
    return {} if former_lockspace(spec, observed) else lockd_settings(spec)


def drop_ins(spec: ClusterSpec, service: str) -> dict[str, str | None]:
    """Return the text of each of ``DROP_INS``; None for one that must not exist."""
    texts = desired_shutdown.drop_ins(spec, service) | desired_restarts.drop_ins(service)
    return {path: texts.get(path) for path in DROP_INS}


def plan(spec: ClusterSpec, service: str, observed: Observed, minion: str = "") -> Plan:
    """Return what has to change on the node of ``minion``, whose libvirt daemon is ``service``.

    A restart of the daemon leaves running domains alone, so it counts as a reload. The watcher
    gives them their first leases; any other change of locking reaches them at their next start.
    """
    changes = _conf_changes(spec, minion, observed)
    for path, new in drop_ins(spec, service).items():
        if (old := observed.drop_ins.get(path)) != new:
            changes.append(Change.between(f"file:{path}", old, new))
    if spec.lockspace is not None and not observed.virtlockd:
        changes.append(Change(Action.RUN, f"service:{VIRTLOCKD}", None, "enable and start"))
    if observed.lacks_tap_rule:
        changes.append(Change(Action.CREATE, TAP_RULE, None, "a rule for macvtap devices"))
    ours = {vm.name for vm in spec.vms}
    changes += [
        Change(Action.UPDATE, f"domain:{name}:autostart", "yes", "no")
        for name in observed.autostart
        if name in ours
    ]
    tcp, notes = desired_tcp.changes(spec, service, minion, observed.tcp)
    changes += tcp
    if observed.stale and not any(map(_rereads, changes)):
        reason = "restart to load the current qemu.conf; VMs keep running"
        changes.append(Change(Action.RUN, f"service:{service}", None, reason, Disruption.RELOAD))
    others = sorted(set(observed.autostart) - ours)
    notes += [
        f"{name} has libvirt autostart enabled but is not in the pillar: left unchanged"
        for name in others
    ]
    notes += _lock_notes(spec, changes, observed)
    base = fingerprint(observed)
    pending = sorted(ours & set(observed.running)) if any(map(_needs_start, changes)) else ()
    return Plan(tuple(changes), base, tuple(notes), pending=tuple(pending))


def desired_qemu_conf(spec: ClusterSpec, observed: Observed, minion: str = "") -> str | None:
    """Return the text that qemu.conf must get, None where it is in the desired state."""
    text = observed.qemu_conf or ""
    desired = _with_locking_off(spec, minion, text)
    return format_conf.edit(text, desired) if format_conf.diff(text, desired) else None


def desired_lockd_conf(spec: ClusterSpec, observed: Observed) -> str | None:
    """Return the text that qemu-lockd.conf must get, None where it is in the desired state."""
    text, desired = observed.lockd_conf or "", _lockd_for_now(spec, observed)
    return format_conf.edit(text, desired) if format_conf.diff(text, desired) else None


def _conf_changes(spec: ClusterSpec, minion: str, observed: Observed) -> list[Change]:
    text = observed.qemu_conf or ""
    changes = format_conf.diff(text, _with_locking_off(spec, minion, text))
    lockd = _lockd_for_now(spec, observed)
    changes += format_conf.diff(observed.lockd_conf or "", lockd, "qemu-lockd.conf")
    if _begins_leases(spec, observed) and not _outside(spec, observed):
        return changes
    return [
        replace(change, disruption=Disruption.RESOURCE_RESTART)
        if _is_locking(change) and observed.running
        else change
        for change in changes
    ]


def _begins_leases(spec: ClusterSpec, observed: Observed) -> bool:
    manager = format_conf.parse(observed.qemu_conf or "").get("lock_manager", "nop")
    return spec.lockspace is not None and manager == "nop"


def _outside(spec: ClusterSpec, observed: Observed) -> list[str]:
    return sorted({*observed.running} - {vm.name for vm in spec.vms})


def _with_locking_off(spec: ClusterSpec, minion: str, text: str) -> _Settings:
    """Return the settings, with virtlockd off for ``none``; another lock manager is not ours."""
    desired = settings(spec, minion)
    if spec.libvirt.locking == "none" and uses_virtlockd(text):
        return {**desired, "lock_manager": "nop"}
    return desired


def uses_virtlockd(text: str) -> bool:
    """Return True if ``text``, that of qemu.conf, selects virtlockd."""
    return format_conf.parse(text).get("lock_manager") == "lockd"


def accepts_leases(spec: ClusterSpec, qemu_conf: str, lockd_conf: str) -> bool:
    """Return True if a host with these files has no lock manager, or the one of kvmha."""
    if not uses_virtlockd(qemu_conf):
        return format_conf.parse(qemu_conf).get("lock_manager", "nop") == "nop"
    folder = format_conf.parse(lockd_conf).get("file_lockspace_dir")
    return any(folder == lockspace(it.mount) for it in spec.storage.lease_filesystems)


def _is_locking(change: Change) -> bool:
    return change.address == "qemu.conf:lock_manager" or change.address.startswith(
        "qemu-lockd.conf:"
    )


def _needs_start(change: Change) -> bool:
    return _is_locking(change) and change.disruption is Disruption.RESOURCE_RESTART


def _lock_notes(spec: ClusterSpec, changes: Sequence[Change], observed: Observed) -> list[str]:
    if spec.libvirt.locking == "auto" and uses_virtlockd(observed.qemu_conf or ""):
        return [
            "this node keeps its disk leases, but a new node would get none: set libvirt.locking "
            "to virtlockd, or to none to switch them off"
        ]
    if not any(map(_needs_start, changes)):
        return []
    if _begins_leases(spec, observed):
        return [
            f"with leases, {', '.join(_outside(spec, observed))} would end when this node unmounts "
            "their filesystem: first adopt them, and add them to the pillar"
        ]
    names = ", ".join(observed.running)
    return [
        f"VMs on this node ({names}) keep their current locking until they next start: put the "
        "node in standby first, and apply this change before the VMs return"
    ]


def _rereads(change: Change) -> bool:
    """Tell whether ``change`` has the daemon restarted anyway."""
    return change.address.partition(":")[0] in ("qemu.conf", "qemu-lockd.conf", "libvirtd.conf")

"""libvirt's daemon on this node: what its files say, and whether it has read them."""

from __future__ import annotations

import contextlib
import time
from pathlib import Path

from kvmha.core import files
from kvmha.core.errors import CommandFailed
from kvmha.core.immutable import immutable
from kvmha.core.plan import Plan
from kvmha.core.runner import Runner
from kvmha.core.wait import eventually
from kvmha.model.cluster import ClusterSpec
from kvmha.stack.host import services
from kvmha.stack.pacemaker import pacemaker
from kvmha.stack.resources import migration_time
from kvmha.stack.vms.libvirt import apparmor, desired_shutdown, desired_tcp, format_conf
from kvmha.stack.vms.libvirt import desired as libvirt_desired
from kvmha.stack.vms.libvirt.client import Libvirt

_SHOWN = "ActiveState,UnitFileState,ExecMainStartTimestampMonotonic"


@immutable
class Host:
    """This node: its libvirt daemon, and the id of its minion."""

    service: str
    minion: str


def observe_host(runner: Runner, service: str) -> libvirt_desired.Observed:
    """Return what libvirt is set to on this node, with one program."""
    names = [f"{service}.service", libvirt_desired.VIRTLOCKD, desired_tcp.socket(service)]
    daemon, locks, tcp = services.properties(runner, names, _SHOWN)
    began = _began(daemon)
    conf = desired_tcp.conf_path(service)
    read = [libvirt_desired.QEMU_CONF, libvirt_desired.LOCKD_CONF]
    read += [conf] if desired_tcp.daemon(service) == service else []
    return libvirt_desired.Observed(
        qemu_conf=files.read(libvirt_desired.QEMU_CONF),
        lockd_conf=files.read(libvirt_desired.LOCKD_CONF),
        drop_ins={path: files.read(path) for path in libvirt_desired.DROP_INS},
        active=began is not None,
        stale=began is not None and any(_is_newer(Path(path), began) for path in read),
        virtlockd=_listens(locks),
        autostart=_names(libvirt_desired.AUTOSTART),
        running=_names(libvirt_desired.RUNNING),
        tcp=desired_tcp.Observed(
            conf=files.read(conf),
            drop_in=files.read(desired_tcp.drop_in_path(service)),
            listens=_listens(tcp),
        ),
        lacks_tap_rule=apparmor.lacks_tap_rule(),
    )


def domains() -> list[str]:
    """Return the domains that run on this node, or that libvirt starts at boot."""
    return sorted({*_names(libvirt_desired.RUNNING), *_names(libvirt_desired.AUTOSTART)})


def apply_host(
    runner: Runner, spec: ClusterSpec, host: Host, observed: libvirt_desired.Observed, todo: Plan
) -> None:
    """Do what ``build.libvirt_host.plan`` found; restart the daemon if it runs and must read.

    Domains keep running. A restart ends what somebody has the daemon do, as the start of a VM: a
    running cluster finishes first what it is at. Raises TimedOut when it does not within
    ``deadlines.resources`` and the time for migrations.
    """
    if todo and observed.active and pacemaker.query(runner) is not None:
        pacemaker.settle(runner, migration_time.to_settle(spec))
    service, minion = host.service, host.minion
    addresses = {change.address for change in todo.changes}
    drop_in = desired_tcp.drop_in(spec, minion)
    moved = f"file:{desired_tcp.drop_in_path(service)}" in addresses
    if moved and drop_in is None:
        # While the drop-in is there: without it the socket would listen everywhere.
        runner.run(["systemctl", "disable", "--now", desired_tcp.socket(service)], timeout=120)
    if observed.running and f"file:{desired_shutdown.ORDER}" in addresses:
        runner.run(["systemctl", "start", desired_shutdown.GUESTS], ok=None)
    units = libvirt_desired.drop_ins(spec, service)
    _write_units(runner, units | {desired_tcp.drop_in_path(service): drop_in}, addresses)
    for address in sorted(addresses):
        if address.startswith("domain:"):
            Libvirt(runner).set_autostart(address.split(":")[1], False)
    if libvirt_desired.TAP_RULE in addresses:
        apparmor.add_tap_rule()
    if spec.lockspace is not None and "qemu-lockd.conf:file_lockspace_dir" in addresses:
        _make_mount_point(spec.lockspace.mount)
    written = _write_files(spec, service, observed, minion)
    if f"service:{libvirt_desired.VIRTLOCKD}" in addresses:
        runner.run(["systemctl", "enable", "--now", libvirt_desired.VIRTLOCKD], timeout=120)
    if f"service:{desired_tcp.socket(service)}" in addresses:
        _listen(runner, service)
    elif moved and desired_tcp.daemon(service) != service:
        runner.run(["systemctl", "try-restart", f"{desired_tcp.daemon(service)}.service"])
    if observed.active and (written or moved or observed.stale):
        restart(runner, service)


def restart(runner: Runner, service: str) -> None:
    """Restart the daemon; domains keep running."""
    runner.run(
        ["systemctl", "restart", f"{service}.service"],
        timeout=120,
        hint=f"see: journalctl -b -u {service}",
    )


def _make_mount_point(mount: str) -> None:
    """Create the lockspace's mount point before virtlockd does.

    It would create all missing parents with mode 0700, and QEMU's user could not reach its disks.
    """
    if not Path(mount).exists():
        files.make_folder(mount)


def _write_units(runner: Runner, units: dict[str, str | None], addresses: set[str]) -> None:
    due = {path: text for path, text in units.items() if f"file:{path}" in addresses}
    for path, text in due.items():
        if text is None:
            files.remove(path)
        else:
            files.write(path, text)
    if due:
        runner.run(["systemctl", "daemon-reload"])


def _write_files(
    spec: ClusterSpec, service: str, observed: libvirt_desired.Observed, minion: str
) -> bool:
    """Write the daemon's files that are not in the desired state; tell whether there was one."""
    tcp = desired_tcp.settings(spec, minion, observed.tcp)
    listening = observed.tcp.conf or ""
    desired = {
        libvirt_desired.LOCKD_CONF: libvirt_desired.desired_lockd_conf(spec, observed),
        libvirt_desired.QEMU_CONF: libvirt_desired.desired_qemu_conf(spec, observed, minion),
        desired_tcp.conf_path(service): (
            format_conf.edit(listening, tcp) if format_conf.diff(listening, tcp) else None
        ),
    }
    for path, text in desired.items():
        if text is not None:
            files.write(path, text)
    return any(text is not None for text in desired.values())


def _listen(runner: Runner, service: str) -> None:
    """Have systemd listen for the daemon, which must be off for that moment.

    Whoever asks libvirt anything meanwhile, as the cluster's monitors do, has it started again,
    and systemd then refuses: so this is tried again.
    """
    unit, daemon = desired_tcp.socket(service), desired_tcp.daemon(service)

    def refused() -> str:
        try:
            runner.run(["systemctl", "stop", f"{daemon}.service"], timeout=120)
            runner.run(["systemctl", "restart", unit])
        except CommandFailed as error:
            return str(error)
        return ""

    runner.run(["systemctl", "enable", unit])
    eventually(refused, timeout=30, interval=0.5)
    if daemon == service:
        with contextlib.suppress(CommandFailed):  # the socket starts it when it is asked
            runner.run(["systemctl", "start", f"{daemon}.service"], timeout=120)


def _listens(unit: dict[str, str]) -> bool:
    return unit.get("ActiveState") == "active" and unit.get("UnitFileState") == "enabled"


def _names(folder: str) -> tuple[str, ...]:
    return tuple(sorted(path.stem for path in Path(folder).glob("*.xml")))


def _began(daemon: dict[str, str]) -> float | None:
    """Return when the daemon started, by the present clock; None while it is off."""
    if daemon.get("ActiveState") != "active":
        return None
    boot = time.time() - time.clock_gettime(time.CLOCK_MONOTONIC)
    return boot + int(daemon.get("ExecMainStartTimestampMonotonic") or 0) / 1e6


def _is_newer(path: Path, began: float) -> bool:
    """Tell whether ``path`` was written after ``began``.

    So that a run which was killed between write and restart is finished by the next one. A
    file from the future, after the clock was set back, does not count.
    """
    try:
        return began < path.stat().st_mtime <= time.time()
    except FileNotFoundError:
        return False

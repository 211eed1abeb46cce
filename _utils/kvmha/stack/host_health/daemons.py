"""Examining and restarting the daemons that no part of Pacemaker watches."""

from __future__ import annotations

import logging
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from pathlib import Path

from kvmha.core import files
from kvmha.core.runner import Runner
from kvmha.stack.host import services
from kvmha.stack.host.processes import name, processes
from kvmha.stack.host_health.verdict import HELPERS, Fault, Kind
from kvmha.stack.vms.libvirt import format_conf, rpc
from kvmha.stack.vms.libvirt.daemons import in_use
from kvmha.stack.vms.libvirt.desired import QEMU_CONF

log = logging.getLogger(__name__)

LIBVIRT, RUN = "libvirt", "/run/libvirt"
ANSWER_SECONDS = 5.0
_PROCESSES = (*HELPERS, "libvirtd", "virtqemud")
_MINIONS = ("salt-minion.service", "venv-salt-minion.service")
_TEXTS = {"dead": "is not running", "blocked": "waits for storage"}


def needed(root: Path) -> list[str]:
    """Return the daemons without which no VM starts on this host."""
    settings = format_conf.parse(files.read(files.below(root, QEMU_CONF)) or "")
    is_used = {
        "virtlockd": settings.get("lock_manager") == "lockd",
        "virtlogd": settings.get("stdio_handler", "logd") == "logd",
    }
    return [*filter(is_used.get, HELPERS), LIBVIRT]


def faults(root: Path, daemons: list[str], seconds: float = ANSWER_SECONDS) -> Iterator[Fault]:
    """Ask ``daemons``, all at once."""
    with ThreadPoolExecutor() as pool:
        kinds = list(pool.map(lambda it: _ask(files.below(root, RUN), it, seconds), daemons))
    excuse = _excuse() if {"hung", "slow"} & {*kinds} else None
    for daemon, found in zip(daemons, kinds, strict=True):
        if found:
            kind = excuse if excuse and found != "dead" else found
            yield Fault(daemon, kind, f"{daemon} {_TEXTS.get(kind, 'does not respond')}")


def _ask(run: Path, daemon: str, seconds: float) -> Kind | None:
    is_modular = daemon == LIBVIRT and (run / "virtqemud-sock").exists()  # as virsh decides
    late: Kind = "hung"
    try:
        with rpc.connected(run / f"{'virtqemud' if is_modular else daemon}-sock", seconds) as peer:
            rpc.ping(peer)
            late = "slow"
            return None if daemon != LIBVIRT or rpc.has_qemu_driver(peer) else "dead"
    except TimeoutError:
        return late
    except (ConnectionResetError, BrokenPipeError):
        # A helper hangs up on a client that SELinux hides from it, and still serves libvirt.
        return None if daemon in HELPERS and process_of(daemon, None) else "dead"
    except (FileNotFoundError, ConnectionError):
        return "dead"


def _excuse() -> Kind | None:
    """Return why a restart may not help. The daemons wait for each other, so any of them counts.

    Shared storage blocks them until a dead host is fenced. In older kernels, DLM's wait is no D.
    """
    states = set()
    for process in (it for it in processes() if name(it) in _PROCESSES):
        with suppress(OSError):  # it has ended
            for thread in process.glob("task/*"):
                states.add("D" if "dlm" in _read(thread / "wchan") else _state(thread))
    if "T" in states or not states & {"D", "R"}:
        return None
    return "blocked" if "D" in states else "slow"


def process_of(daemon: str, last: Path | None) -> Path | None:
    """Return the process of ``daemon``, which most often is still the ``last`` one."""
    if last and name(last) == daemon and _state(last) != "Z":
        return last
    return next((it for it in processes() if name(it) == daemon and _state(it) != "Z"), None)


def restart(runner: Runner, fault: Fault) -> bool:
    """Kill the daemon, and start it with its sockets. Return False for one that is masked."""
    daemon = in_use(runner) if fault.part == LIBVIRT else fault.part
    service, socket = f"{daemon}.service", f"{daemon}.socket"
    units = services.show(runner, [service, socket, f"{daemon}-tcp.socket", f"{daemon}-tls.socket"])
    if units[service][0] != "loaded":
        return False
    log.warning("%s: restarting %s", fault.text, service)
    enabled = [unit for unit, (*_, at_boot) in units.items() if at_boot == "enabled"]
    sockets = sorted({socket, *enabled} - {service})
    for words in (
        ("kill", "--kill-who=main", "--signal=KILL", service),
        ("stop", service),  # systemd starts no socket of a running service
        ("reset-failed", service, *sockets),
        ("start", *sockets),
        ("start", "--no-block", service),
    ):
        runner.run(["systemctl", *words], ok=None, timeout=30)
    return True


def revive_others(runner: Runner) -> None:
    """Start a crashed minion. Continue a frozen minion or pacemakerd, whose work goes on."""
    units = (*_MINIONS, "pacemaker.service")
    found = services.properties(runner, units, "ActiveState,UnitFileState,MainPID")
    for unit, state in zip(units, found, strict=True):
        has_failed = (state.get("ActiveState"), state.get("UnitFileState")) == ("failed", "enabled")
        if has_failed and unit in _MINIONS:
            log.warning("%s has failed: starting it", unit)
            runner.run(["systemctl", "start", "--no-block", unit])
        elif _state(Path("/proc", state.get("MainPID", "0"))) == "T":
            log.warning("%s is frozen: continuing it", unit)
            runner.run(["systemctl", "kill", "--signal=CONT", unit])


def _state(process: Path) -> str:
    return _read(process / "stat").rpartition(") ")[2][:1]


def _read(path: Path) -> str:
    with suppress(OSError):
        return path.read_text(encoding="utf-8", errors="replace")
    return ""

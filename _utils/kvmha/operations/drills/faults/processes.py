"""Daemons and guests of this node that are killed, and libvirt that is restarted."""

from __future__ import annotations

import contextlib
import os
import signal
from collections.abc import Callable, Iterable, Sequence
from functools import partial
from pathlib import Path

from kvmha.core import files
from kvmha.core.errors import KvmhaError
from kvmha.core.names import vm_resource
from kvmha.core.runner import Runner
from kvmha.operations.drills.faults import healing
from kvmha.operations.drills.faults.fault import Facts, Here, Prepared
from kvmha.operations.drills.faults.healing import Piece
from kvmha.operations.drills.faults.kinds import CLUSTER_UNITS, DAEMONS, RESTARTABLE
from kvmha.stack.host import services
from kvmha.stack.host.processes import link, name, processes

_PROC = Path("/proc")
_COMM = 15  # the kernel keeps so many characters of a name
GUESTS = Path("/run/libvirt/qemu")


def prepare_kill(here: Here, arguments: Facts) -> Prepared:
    """Look for the processes of ``daemon``; they are started again where units ran them."""
    name = arguments["daemon"]
    pids = pids_of(name)
    if not pids:
        raise KvmhaError(f"{name} is not running on {here.node}", hint=f"see: pgrep -x {name}")
    units = _active(here.runner, list(dict.fromkeys((*DAEMONS[name], *CLUSTER_UNITS))))
    facts = {"pids": pids, "program": name}
    does = f"send SIGKILL to {name} ({_pids(pids)})"
    return Prepared(facts, (does,), _started(units))


def put_kill(_: Here, facts: Facts) -> None:
    """Kill the processes that were found, if they still are what they were."""
    for pid in facts["pids"]:
        _kill(pid, partial(_executes, _PROC / str(pid), facts["program"]))


def prepare_restart(here: Here, arguments: Facts) -> Prepared:
    """Look at ``unit``, by default the daemon of libvirt that runs domains here."""
    unit = arguments.get("unit")
    active = _active(here.runner, [unit] if unit else [f"{n}.service" for n in RESTARTABLE])
    if not active:
        subject = unit or "no libvirt daemon"
        raise KvmhaError(
            f"{subject} {'is not' if unit else 'is'} running on {here.node}",
            hint="systemctl list-units 'virt*' 'libvirt*'",
        )
    return Prepared({"unit": active[0]}, (f"restart {active[0]}",), _started(active[:1]))


def put_restart(here: Here, facts: Facts) -> None:
    """Restart the unit."""
    here.runner.run(["systemctl", "restart", facts["unit"]], timeout=180)


def prepare_guest(here: Here, arguments: Facts) -> Prepared:
    """Look for the QEMU of ``vm`` on this node."""
    vm = arguments["vm"]
    text = (files.read(GUESTS / f"{vm}.pid") or "").strip()
    if not text.isdigit() or not _is_guest(int(text), vm):
        raise KvmhaError(
            f"{vm} is not running on {here.node}", hint=f"crm_resource -W -r {vm_resource(vm)}"
        )
    does = f"send SIGKILL to the QEMU process of {vm} (pid {text})"
    return Prepared({"pid": int(text), "vm": vm}, (does,))


def put_guest(_: Here, facts: Facts) -> None:
    """Kill QEMU, if it still is that of the VM."""
    _kill(facts["pid"], partial(_is_guest, facts["pid"], facts["vm"]))


def pids_of(program: str, proc: Path = _PROC) -> list[int]:
    """Return the processes whose executable is called ``program``, those of containers excepted.

    The name of a process can be anything; what it executes is the kernel's word.
    """
    own = link(proc / "self/ns/pid")
    return [
        int(process.name)
        for process in processes(proc)
        if _executes(process, program) and link(process / "ns/pid") == own
    ]


def _executes(process: Path, program: str) -> bool:
    if name(process) != program[:_COMM]:
        return False
    return Path(link(process / "exe").removesuffix(" (deleted)")).name == program


def _kill(pid: int, is_the_one: Callable[[], bool]) -> None:
    """Kill ``pid`` through a handle: a pid can be another process a moment later."""
    with contextlib.suppress(ProcessLookupError):
        handle = os.pidfd_open(pid)
        try:
            if is_the_one():
                signal.pidfd_send_signal(handle, signal.SIGKILL)
        finally:
            os.close(handle)


def _is_guest(pid: int, vm: str) -> bool:
    try:
        arguments = (_PROC / str(pid) / "cmdline").read_bytes().split(b"\0")
    except OSError:
        return False
    return any(argument.split(b",")[0] == b"guest=" + vm.encode() for argument in arguments)


def _active(runner: Runner, units: Sequence[str]) -> list[str]:
    states = services.show(runner, units)
    return [unit for unit in units if states[unit][1] in ("active", "reloading", "activating")]


def _started(units: Sequence[str]) -> tuple[Piece, ...]:
    commands = healing.units_started(units)
    return (Piece(f"units {' '.join(units)}", commands),) if commands else ()


def _pids(pids: Iterable[int]) -> str:
    return ", ".join(f"pid {pid}" for pid in pids)

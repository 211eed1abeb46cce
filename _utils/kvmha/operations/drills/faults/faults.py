"""Making a fault: all of it is checked, its healing is written down, then it is made."""

from __future__ import annotations

import time
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from kvmha.core.errors import KvmhaError, Refused
from kvmha.core.runner import Runner
from kvmha.core.wait import eventually, pause
from kvmha.model.cluster import ClusterSpec
from kvmha.model.drills import SUDDEN_DEATHS
from kvmha.operations.drills.faults import cuts, disks, kinds, machine, migration, processes
from kvmha.operations.drills.faults.dead_man import DeadMan, Made, State
from kvmha.operations.drills.faults.fault import AT_ONCE, Here, Kind, Moment
from kvmha.operations.drills.faults.healing import FOLDER

_CUT = Kind(cuts.prepare, cuts.put, cuts.in_force)
KINDS: Mapping[str, Kind] = {
    "cut": _CUT,
    "isolate": _CUT,
    "link_down": _CUT,
    "sbd_disk_loss": Kind(disks.prepare_sbd, disks.put, disks.in_force),
    "san_loss": Kind(disks.prepare_san, disks.put, disks.in_force),
    "san_hang": Kind(disks.prepare_hang, disks.put_hang, disks.hang_in_force),
    "vm_disk_loss": Kind(disks.prepare_vm_disk, disks.put, disks.in_force),
    "kill": Kind(processes.prepare_kill, processes.put_kill),
    "freeze": Kind(machine.prepare_freeze, machine.put_freeze, machine.freeze_in_force),
    "power_off": Kind(machine.prepare_power_off, machine.put_down),
    "crash": Kind(machine.prepare_crash, machine.put_down),
    "fill": Kind(machine.prepare_fill, machine.put_fill, machine.fill_in_force),
    "clock_jump": Kind(machine.prepare_clock, machine.put_clock, machine.clock_in_force),
    "restart": Kind(processes.prepare_restart, processes.put_restart),
    "kill_guest": Kind(processes.prepare_guest, processes.put_guest),
    "abort_migration": Kind(migration.prepare, migration.put),
}


def inject(
    runner: Runner,
    spec: ClusterSpec,
    node: str,
    *,
    drill: str,
    fault: str,
    arguments: Mapping[str, Any],
    moment: Moment = AT_ONCE,
    test: bool = False,
    folder: Path = Path(FOLDER),
) -> dict[str, Any]:
    """Make ``fault`` on this node, which is ``node`` of ``spec``; with ``test`` look only.

    Returns ``fault``, ``does``, ``heals``, ``in_force`` (None for what happens in a moment, and
    with ``test``) and ``fires_in``, the seconds until the timer heals it. A sudden death also has
    ``dies_at``, its earliest time in seconds since 1970. Raises InvalidInput for arguments, Refused
    without a timer, KvmhaError when it is not in force afterwards. What was half made then is
    healed with the rest.
    """
    values = kinds.read(spec, node, fault, arguments)
    kind, dead_man = KINDS[fault], DeadMan(runner, folder)
    if test:
        ready = kind.prepare(_here(dead_man, spec, node, dead_man.state()), values)
        return _result(fault, ready.does, None, 0.0)
    with dead_man.locked():
        state, left = dead_man.armed(drill)
        here = _here(dead_man, spec, node, state, left)
        ready = kind.prepare(here, values)
        dead_man.add(state, Made(fault, dict(values), dict(ready.facts), ready.pieces))
        pause(moment.left(time.time()))
        death = {"dies_at": time.time() + machine.DELAY} if fault in SUDDEN_DEATHS else {}
        kind.put(here, ready.facts)
        in_force = None
        if kind.in_force is not None:
            check = kind.in_force
            eventually(
                lambda: (
                    "" if check(runner, ready.facts) else f"{fault} did not take effect on {node}"
                ),
                timeout=5,
                interval=0.5,
            )
            in_force = True
        left = dead_man.left(state)
    if not left:
        # It fired while the fault was made: heal.sh waited, but it does not wait for ever.
        dead_man.heal(again=True)
        raise Refused(
            f"the timer fired while {fault} was being injected; {node} is healed",
            hint="arm the timer with more seconds",
        )
    return _result(fault, ready.does, in_force, left) | death


def heal(runner: Runner, drill: str = "", folder: Path = Path(FOLDER)) -> dict[str, Any]:
    """Heal this node of the faults of ``drill`` (of any, when empty) and stop the timer.

    Returns ``drill``, the ``faults`` that had been made, and ``said``, the words of heal.sh.
    Nothing to heal, or a timer that has healed, is fine.
    """
    dead_man = DeadMan(runner, folder)
    try:
        state = dead_man.state()
    except KvmhaError as error:  # heal.sh knows the faults, too
        return {"drill": "", "faults": [], "said": f"{error.message}\n{dead_man.heal()}"}
    if state and drill and state.drill != drill:
        return {
            "drill": "",
            "faults": [],
            "said": f"drill {state.drill} is in progress on this node",
        }
    made = [entry.fault for entry in state.made] if state else []
    return {"drill": state.drill if state else "", "faults": made, "said": dead_man.heal()}


def status(runner: Runner, folder: Path = Path(FOLDER)) -> dict[str, Any]:
    """Return what is in force on this node: ``drill``, ``armed``, ``fires_in``, ``faults``.

    Each fault has ``fault``, ``arguments`` and ``in_force``, as the kernel says it now. ``healed``
    names the drill that was healed last, by whomever.
    """
    dead_man = DeadMan(runner, folder)
    state, last = dead_man.state(), dead_man.last_healed()
    left = dead_man.left(state) if state else 0.0
    states = []
    for entry in state.made if state else ():
        check = KINDS[entry.fault].in_force
        in_force = check(runner, entry.facts) if check else None
        states.append({"fault": entry.fault, "arguments": entry.arguments, "in_force": in_force})
    return {
        "drill": state.drill if state else "",
        "armed": left > 0,
        "fires_in": round(left, 1),
        "faults": states,
        "healed": last.drill if last else "",
    }


def arm(runner: Runner, drill: str, seconds: float, folder: Path = Path(FOLDER)) -> dict[str, Any]:
    """Have this node heal itself in ``seconds``; see ``DeadMan.arm``."""
    if not drill or not drill.replace("-", "").replace("_", "").replace(".", "").isalnum():
        raise KvmhaError(
            f"{drill!r} is not a valid drill name", hint="use letters, digits, '-', '_' and '.'"
        )
    if not 10 <= seconds <= 86400:
        raise KvmhaError(f"{seconds:g} s is out of range for the timer", hint="specify 10 to 86400")
    state = DeadMan(runner, folder).arm(drill, seconds)
    return {"drill": state.drill, "fires_in": seconds, "timer": f"{state.timer}.timer"}


def _here(
    dead_man: DeadMan, spec: ClusterSpec, node: str, state: State | None, left: float = 0.0
) -> Here:
    standing = [entry.facts for entry in state.made] if state else []
    return Here(dead_man.runner, spec, node, standing, dead_man.folder, left)


def _result(
    fault: str, does: tuple[str, ...], in_force: bool | None, left: float
) -> dict[str, Any]:
    return {
        "fault": fault,
        "does": list(does),
        "heals": kinds.FAULTS[fault].heals,
        "in_force": in_force,
        "fires_in": round(left, 1),
    }

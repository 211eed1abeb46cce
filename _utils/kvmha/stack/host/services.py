"""systemd units: what they are and what they should be, with one query and few commands."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path

from kvmha.core import values
from kvmha.core.errors import CommandFailed
from kvmha.core.immutable import immutable
from kvmha.core.plan import Action, Change, Disruption, Plan
from kvmha.core.runner import Runner
from kvmha.stack.host.processes import link

_STATES = "Id,LoadState,ActiveState,UnitFileState"
UNIT_FOLDER = "/etc/systemd/system"


@immutable
class Unit:
    """What should be true of one unit: a service, unless its name has another suffix.

    ``enabled`` None leaves that alone; ``masked`` keeps anything from starting it, False undoes
    that, and None leaves it alone.
    """

    name: str
    enabled: bool | None = True
    running: bool = False
    masked: bool | None = None


def plan(runner: Runner, units: Sequence[Unit]) -> Plan:
    """Return what makes every unit of ``units`` match the pillar.

    A unit that does not exist yet is planned as one that is stopped and disabled, except
    where it should be so anyway.
    """
    states = show(runner, [unit.name for unit in units])
    changes = [change for unit in units for change in _changes(unit, states[unit.name])]
    base = " ".join(f"{name}={'/'.join(state)}" for name, state in states.items())
    return Plan(tuple(changes), base)


def apply(runner: Runner, todo: Plan) -> None:
    """Do what ``plan`` found, grouped by verb: few programs, whatever the number of units.

    Starting waits for the units (systemd's own time limits apply).
    """
    for verb in ("mask", "unmask", "disable", "enable", "start"):
        names = [_unit(change) for change in todo.changes if change.new == verb]
        if not names:
            continue
        now = ["--now"] if verb in ("mask", "disable") else []
        try:
            runner.run(["systemctl", verb, *now, *names], timeout=600)
        except CommandFailed as error:
            # Often it is not the unit itself that failed but one that it requires.
            units = " -u ".join(_failed(runner) or names)
            hint = f"see: journalctl -b -u {units}"
            raise CommandFailed(error.argv, error.returncode, error.output, hint=hint) from None


def _failed(runner: Runner) -> list[str]:
    argv = ["systemctl", "list-units", "--failed", "--plain", "--no-legend"]
    return [line.split()[0] for line in runner.run(argv, ok=None).stdout.splitlines() if line]


def started(runner: Runner, names: Sequence[str]) -> None:
    """Enable and start units that are not."""
    apply(runner, plan(runner, [Unit(name, running=True) for name in names]))


def show(runner: Runner, names: Sequence[str]) -> dict[str, tuple[str, str, str]]:
    """Return name -> (load state, active state, unit file state), with one systemctl."""
    return {
        name: (
            unit.get("LoadState", "not-found"),
            unit.get("ActiveState", "inactive"),
            unit.get("UnitFileState", ""),
        )
        for name, unit in zip(names, properties(runner, names, _STATES), strict=True)
    }


def properties(runner: Runner, names: Sequence[str], wanted: str) -> list[dict[str, str]]:
    """Return the properties ``wanted``, a list with commas, of each unit; with one systemctl."""
    units = [_with_suffix(name) for name in names]
    output = runner.run(["systemctl", "show", f"--property={wanted}", *units], ok=None).stdout
    found = [values.pairs(block) for block in output.strip().split("\n\n")]
    return [*found, *({} for _ in units)][: len(units)]


def is_active(runner: Runner, unit: str) -> bool:
    """Tell whether a unit is active."""
    return runner.run(["systemctl", "--quiet", "is-active", unit], ok=None).returncode == 0


def is_masked(unit: str) -> bool:
    """Tell whether a unit is masked; starts no program."""
    return link(Path(UNIT_FOLDER, _with_suffix(unit))) == "/dev/null"


def _with_suffix(unit: str) -> str:
    return unit if "." in unit else f"{unit}.service"


def _changes(unit: Unit, state: tuple[str, str, str]) -> list[Change]:
    load, active, file = state
    exists = load not in ("not-found", "masked")
    changes = []
    if unit.masked:
        return [_change(unit, "mask", file)] if load == "loaded" else []
    if unit.masked is False and load == "masked":
        changes.append(_change(unit, "unmask", file))
    if unit.enabled is False:
        if exists and file in ("enabled", "enabled-runtime"):
            changes.append(_change(unit, "disable", file))
        return changes
    if unit.enabled and file not in ("enabled", "static", "indirect", "alias", "generated"):
        changes.append(_change(unit, "enable", file or "absent"))
    if unit.running and active not in ("active", "reloading"):
        changes.append(_change(unit, "start", active))
    return changes


def _change(unit: Unit, verb: str, old: str) -> Change:
    return Change(Action.RUN, f"service:{unit.name}.{verb}", old, verb, Disruption.NONE)


def _unit(change: Change) -> str:
    return change.address.removeprefix("service:").rpartition(".")[0]

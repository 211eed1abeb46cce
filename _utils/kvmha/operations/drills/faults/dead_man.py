"""The dead man's timer: this node heals itself at a set time, whoever is dead by then.

A transient timer of systemd runs /run/kvmha/drill/heal.sh, which grows by a piece *before* each
fault is made. Neither Salt nor Python nor the network is needed for that. Timers count the
monotonic clock, so a jump of the other one is nothing to them. /run forgets all of it at a reboot,
and so do the faults.
"""

from __future__ import annotations

import contextlib
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path
from typing import Any

from kvmha.core import files, records
from kvmha.core.errors import KvmhaError, Refused
from kvmha.core.immutable import immutable
from kvmha.core.runner import Runner
from kvmha.core.salt_commands import salt_call
from kvmha.operations.drills.faults import healing
from kvmha.operations.drills.faults.healing import FOLDER, UNIT, Piece
from kvmha.stack.disks.blockdev import lock
from kvmha.stack.host import host, services

_TIMERS = f"{UNIT}-heal-*"
# A fault that is made in the last moment would be healed in the middle.
_MARGIN = 5.0  # seconds


@immutable
class Made:
    """A fault that was made: ``facts`` are its kind's, ``pieces`` what heals it."""

    fault: str
    arguments: dict[str, Any]
    facts: dict[str, Any]
    pieces: tuple[Piece, ...] = ()


@immutable
class State:
    """A drill on this node. ``until`` is the uptime in seconds at which ``timer`` fires."""

    drill: str
    until: float
    timer: str
    made: tuple[Made, ...] = ()


class DeadMan:
    """The state of the drill on this node, and its timer."""

    def __init__(self, runner: Runner, folder: Path = Path(FOLDER)) -> None:
        self.runner = runner
        self.folder = folder
        self.script = folder / "heal.sh"
        self._state = folder / "state.json"

    @contextlib.contextmanager
    def locked(self) -> Iterator[None]:
        """Hold the lock for which heal.sh waits: nobody heals what is just being made."""
        files.make_folder(self.folder)
        with files.opened(self.folder / "lock", "append") as stream:
            lock(
                stream.fileno(),
                "another fault is being injected or healed on this node",
                timeout=30,
            )
            yield

    def state(self) -> State | None:
        """Return the drill that is under way here, None when there is none.

        Raises KvmhaError if its file is newer or damaged; ``heal`` does not read it.
        """
        hint = f"heal this node: {salt_call()} kvmha_fault.heal"
        return records.parse(State, files.read(self._state), self._state, hint=hint)

    def last_healed(self) -> State | None:
        """Return the drill that heal.sh ended, since the boot."""
        path = self.folder / "healed.json"
        return records.parse_cache(State, files.read(path), path)

    def arm(self, drill: str, seconds: float) -> State:
        """Have this node healed in ``seconds``, not before; return the state.

        Arming again sets the time anew. The new timer runs before the old one is stopped. Raises
        Refused while another drill is under way.
        """
        with self.locked():
            before = self.state()
            if before and before.drill != drill:
                raise Refused(
                    f"drill {before.drill} is in progress on this node",
                    hint=f"end it first: kvmha_fault.heal drill={before.drill}",
                )
            now = host.uptime()
            timer = f"{UNIT}-heal-{round(now * 100)}"
            state = State(drill, now + seconds, timer, before.made if before else ())
            self._write_script(state)
            self.runner.run(_timer(timer, seconds, self.script))
            self._write_state(state)
            if before:
                self.runner.run(["systemctl", "stop", f"{before.timer}.timer"], ok=None)
        return state

    def left(self, state: State) -> float:
        """Return the seconds until the timer fires; 0 when there is no timer any more."""
        is_armed = services.is_active(self.runner, f"{state.timer}.timer")
        return max(state.until - host.uptime(), 0.0) if is_armed else 0.0

    def armed(self, drill: str) -> tuple[State, float]:
        """Return the state of ``drill`` and the seconds left; raise Refused without a timer."""
        state = self.state()
        command = f"{salt_call()} kvmha_fault.arm {drill} seconds=600 confirm=NAME-OF-THE-CLUSTER"
        hint = f"first: {command}"
        if state is None or state.drill != drill:
            raise Refused(f"no timer is armed for drill {drill} on this node", hint=hint)
        left = self.left(state)
        if left < _MARGIN:
            raise Refused(f"the timer of drill {drill} has only {left:.0f} s left", hint=hint)
        return state, left

    def add(self, state: State, made: Made) -> None:
        """Make heal.sh able to heal ``made``. Hold the lock; call it before the fault is made."""
        state = replace(state, made=(*state.made, made))
        self._write_script(state)
        self._write_state(state)

    def heal(self, *, again: bool = False) -> str:
        """Run heal.sh and stop the timer; return what it said. Raises KvmhaError if it failed.

        In that case the timer runs on, and tries again when its time comes. What was healed is
        healed once more only with ``again``: the clock may have been set since, and rightly so.
        """
        is_due = self.script.exists() and (again or self._state.exists())
        output = self._run_script() if is_due else ""
        # The service, too: it would try for ever what is no longer there.
        units = (f"{_TIMERS}.timer", f"{_TIMERS}.service")
        with self.locked():
            if not self._state.exists():  # nobody has armed it again
                self.runner.run(["systemctl", "stop", *units], ok=None)
                files.remove(self.script)
        return output

    def _run_script(self) -> str:
        log = self.folder / "heal.log"
        files.remove(log)
        result = self.runner.run(["/bin/sh", str(self.script)], ok=None, timeout=300)
        output = (files.read(log) or result.output).strip()
        if result.returncode:
            raise KvmhaError(
                f"this node is not healed: {output}", hint=f"see {log}, then heal again"
            )
        return output

    def _write_script(self, state: State) -> None:
        pieces = [piece for entry in state.made for piece in entry.pieces]
        text = healing.script(state.drill, pieces, str(self.folder))
        files.write(self.script, text, mode=0o700)

    def _write_state(self, state: State) -> None:
        files.write(self._state, records.text_of(state), mode=0o600)


def _timer(name: str, seconds: float, script: Path) -> list[str]:
    """Return the command that has systemd run ``script`` in ``seconds``, until it succeeds."""
    return [
        *("systemd-run", "--quiet", f"--unit={name}", f"--on-active={seconds:g}s"),
        *("--timer-property=AccuracySec=1s", "--property=Restart=on-failure"),
        *("--property=RestartSec=5s", "/bin/sh", str(script)),
    ]
